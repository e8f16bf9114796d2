// SPDX-License-Identifier: BSD-3-Clause
// The settings of TLS for the HTTP server: TLS 1.2 or 1.3, and certificates as browsers use
// them.
#pragma once

#include "messages/types/expected.hpp"

#include <chrono>
#include <functional>
#include <memory>

struct ssl_ctx_st;

namespace troupe::transport {

using https_context = std::shared_ptr<ssl_ctx_st>;

/// A chain of certificates and its key, in two PEM files that may be replaced at any time. One thread may use
/// it.
class server_certificate {
public:
  /// `warn` is told when changed files cannot be used.
  static expected<std::shared_ptr<server_certificate>, explained>
  load(std::string chain_file, std::string key_file, std::function<void(const std::string&)> warn = nullptr);

  /// Reads the files again, at most once a second. The previous pair stays in use until the new files fit
  /// each other, as a renewal cannot replace both at once.
  const https_context& current();

private:
  expected<void, explained> read_if_changed();

  std::string chain_file_;
  std::string key_file_;
  std::function<void(const std::string&)> warn_;
  std::size_t content_hash_ = 0;
  std::chrono::steady_clock::time_point read_at_;
  https_context context_;
};

} // namespace troupe::transport

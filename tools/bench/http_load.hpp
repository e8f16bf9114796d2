// SPDX-License-Identifier: BSD-3-Clause
// Callers that each send a request on a connection of their own, and wait for its answer before the next one.
// One thread serves all of them, so that they take little time from the server.
#pragma once

#include "actors/store/posix_file.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::bench {

enum class post_style : unsigned char {
  plain,
  idempotent, ///< Each request has a new Idempotency-Key.
  async,      ///< Each request only begins a flow, so its status must be 202 instead of 200.
};

/// Sends a POST without a body for each path that `next_path` gives, until that is empty. `answered` gets the
/// body of each answer, and its time. Throws std::runtime_error unless all have the status 200.
/// The callers are spread over the ports. Some servers close connections that seem idle. With `reconnects`,
/// the caller then opens a new one and repeats its request, once.
void post_all(const std::vector<std::uint16_t>& loopback_ports, std::size_t callers,
              const std::function<std::string()>& next_path,
              const std::function<void(std::string_view body, std::chrono::nanoseconds taken)>& answered,
              bool reconnects = false, post_style style = post_style::plain);

/// Returns the first number in the body of an answer. Throws std::runtime_error if there is none.
std::int64_t count_in(std::string_view body);

/// Connections that read server-sent events. The functions throw std::runtime_error if one ends or stays
/// silent.
class event_readers {
public:
  /// Returns once the stream has begun.
  void add(std::uint16_t loopback_port, const std::string& path);
  /// Returns once each reader has got this text.
  void wait_for(std::string_view text) const;

private:
  std::vector<store::unique_fd> sockets_;
};

} // namespace troupe::bench

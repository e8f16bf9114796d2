// SPDX-License-Identifier: BSD-3-Clause
// Fetches the key set of an OpenID provider. One thread uses it, and is blocked meanwhile.
#pragma once

#include "actors/runtime/node_context.hpp"
#include "messages/types/expected.hpp"

#include <stop_token>

namespace troupe {

constexpr std::size_t key_set_bytes_max = 1U << 20U;

/// Returns the URL of the document in which this issuer names its keys (OpenID Connect Discovery, 4).
std::string discovery_url_of(const std::string& issuer);

class key_provider {
public:
  /// `url` is that of the keys, or the discovery_url_of() the issuer.
  key_provider(std::string url, std::string issuer, std::shared_ptr<const node_clock> clock)
    : url_(std::move(url)), issuer_(std::move(issuer)), clock_(std::move(clock)) {}

  /// A start or a caller may wait for a first try, so only a repeat gives a slow provider much time.
  expected<std::string, explained> fetch(bool is_repeat, const std::stop_token& stop);

private:
  expected<std::string, explained> get(const std::string& url, bool is_repeat, const std::stop_token& stop);
  expected<std::string, explained> keys_url_in(const std::string& document) const;

  const std::string url_;
  const std::string issuer_;
  const std::shared_ptr<const node_clock> clock_;
  std::string keys_url_;
  time_point discover_at_ = time_point::min();
  time_point busy_until_ = time_point::min(); // The provider has asked for a pause with Retry-After.
  explained why_busy_;
};

} // namespace troupe

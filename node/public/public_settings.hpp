// SPDX-License-Identifier: BSD-3-Clause
// The section [public] of the settings (docs/guides/public-port.md).
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "node/config/node_config.hpp"
#include "node/public/token_checker.hpp"
#include "transport/address/ip_network.hpp"
#include "transport/http/http_server.hpp"

namespace troupe {

constexpr auto public_section = "public";

struct public_settings {
  explicit public_settings(const section_values& values);

  bool is_on() const { return !listen.empty() && listen != "off"; }
  /// Fails if one of these private files or folders lies within the site.
  expected<void, explained> check_hidden(std::initializer_list<std::string> paths) const;

  std::string listen;
  std::string certificate;
  std::string key;
  std::vector<std::string> origins; ///< As browsers send them: in lower case, and without a default port.
  token_rules tokens;               ///< Those of the first issuer, like `keys`.
  std::string keys;
  std::vector<token_issuer> issuers; ///< Empty if no token is accepted.
  std::string site;
  std::vector<std::string> blocked;
  bool anonymous;
  std::vector<transport::ip_network> proxies;
  bool behind_proxy; ///< Also true with `proxies`.
  bool shares_port;
  std::uint64_t calls_s;
  std::uint64_t connections_s;
  std::uint64_t pages_s;
  std::uint64_t daily_mb;
  std::uint64_t open_calls;
  std::uint64_t streams;
  std::uint64_t body_bytes;
  std::uint64_t hook_bytes;
  std::uint64_t idle_s;
  /// The port writes these, and the service shows them as metrics.
  std::shared_ptr<transport::http_counters> counters = std::make_shared<transport::http_counters>();
};

/// Adds the service that has these settings, unless the program has a section of that name already. The
/// service has no actors. Its handles are the public_settings.
void add_public_section(std::vector<service>& to);
/// Returns nullopt unless that service is among `all`.
std::optional<public_settings> public_settings_in(const node_config& config, const std::vector<service>& all);

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// Checks that go beyond the type and range of a single setting: addresses must parse, and
// values must fit together.
#pragma once

#include "messages/types/multiaddr.hpp"
#include "node/config/config_loader.hpp"
#include "transport/http/http_client.hpp"

#include <string_view>
#include <vector>

namespace troupe {

/// One line for each problem, with the origin of the setting. Empty if there is none.
std::vector<explained> check_config(const loaded_config& loaded);

/// Accepts `ip:port`, `[ip6]:port` and multiaddrs, as the peer command and --peer do.
expected<multiaddr, explained> parse_peer_address(std::string_view text);

/// Reads the value of trace.otlp.
expected<transport::http_address, explained> parse_collector_url(std::string_view text);

struct listening_place {
  const char* key;  ///< of the setting that names it
  std::string host; ///< an IP address or a name
  std::uint16_t port;
  bool is_udp = false;
};
/// Where the node and its API are told to listen. Leaves out what is malformed.
std::vector<listening_place> listening_places(const node_config& config);

/// `node.peers` of settings that have been checked.
std::vector<multiaddr> peer_addresses(const node_config& config);

/// Returns each token or TLS setting of the API that does not fit the others, as its key and the complaint.
std::vector<std::pair<const char*, std::string>> api_access_mistakes(const node_config& config);

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// Turns the settings of a node into the options of its network.
#pragma once

#include "node/config/node_config.hpp"
#include "transport/net/network_options.hpp"

namespace troupe {

constexpr std::size_t announced_max = 16; ///< addresses in node.announce

/// The error names the setting that is wrong.
expected<transport::network_options, explained> network_options_of(const key_pair& key,
                                                                   const node_config& config);
/// Reads the items of the setting `key`. The error names the setting.
expected<std::vector<transport::ip_network>, explained> networks_of(std::string_view key,
                                                                    const std::vector<std::string>& items);

/// Finds addresses in node.announce at which this node will not answer. A node starts in spite of them.
/// `self` is empty if the node has no key yet.
std::vector<explained> check_announced(const node_config& config, const peer_id& self);

/// node.announce, without /p2p. The error names the setting.
expected<std::vector<multiaddr>, explained> announced_addresses(const node_config& config);

} // namespace troupe

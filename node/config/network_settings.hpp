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
/// node.announce, without /p2p. The error names the setting.
expected<std::vector<multiaddr>, explained> announced_addresses(const node_config& config);

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// Collects the data for /metrics and the `peers` command from the subsystems.
#pragma once

#include "node/node.hpp"
#include "transport/net/network_options.hpp"

namespace troupe {

std::vector<metric> metrics_of(const transport::network_counters& network,
                               const std::vector<peer_status>& peers);

/// All known peers and this node, sorted by key.
std::vector<peer_status> peer_lines(const peer::peer_list& known, const node& of);

} // namespace troupe

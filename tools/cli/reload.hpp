// SPDX-License-Identifier: BSD-3-Clause
// Reads the settings of a running node again.
#pragma once

#include "node/api/gateway.hpp"
#include "node/console/console.hpp"
#include "node/node.hpp"
#include "tools/cli/commands.hpp"

namespace troupe::cli {

/// Applies the settings for the log level, the peers, the announced addresses, access, and the gateway.
/// Logs which other settings need a restart. If the settings are invalid, logs why and changes nothing.
/// `current` are those that the node runs with.
void reload_settings(const config_options& options, node_config& current, node& running, const gateway& sites,
                     console& out);

} // namespace troupe::cli

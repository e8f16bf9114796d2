// SPDX-License-Identifier: BSD-3-Clause
// Finds out whether a node can start with its settings: asks each service, and reads the files that the
// settings name. A start and `troupe config check` both run these checks. They change nothing, and also work
// while the node runs. Blocking.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "node/config/node_config.hpp"

#include <optional>
#include <vector>

namespace troupe {

/// Returns one line for each problem. Trying again does not help with any of them.
std::vector<explained> check_start(const node_config& config, const std::vector<service>& services);

/// Returns one line for each address to listen on that this machine lacks, or this user may not use. Unlike
/// the problems of check_start, that may change by itself, when an interface comes up. A port in use is no
/// problem, as the node that is checked may have it. Also returns the lines of check_announced.
std::vector<explained> check_own_addresses(const node_config& config);

/// Reads the key file that the settings name. Nothing if the key is that of the data directory, or a new one.
expected<std::optional<key_pair>, explained> read_configured_key(const node_config& config);

/// Checks that the directory was made for this network, and for these settings of the services.
expected<void, explained> check_purpose(const store::data_directory& data, const node_config& config,
                                        const std::vector<service>& services);

} // namespace troupe

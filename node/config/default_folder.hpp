// SPDX-License-Identifier: BSD-3-Clause
// The data directory of a node that has stored kinds and was given none
// (docs/decisions/0060-safe-defaults.md).
#pragma once

#include "actors/durable/api/kind.hpp"
#include "node/config/node_config.hpp"

#include <algorithm>
#include <cerrno> // for program_invocation_short_name

namespace troupe {

/// For loaded_config::origins.
constexpr auto default_folder_origin = "default for stored kinds";

/// Sets `config.data` to a folder with the program's name in the current folder, if the node would otherwise
/// forget what it has confirmed. Returns whether it did.
inline bool use_default_folder(node_config& config, const std::vector<durable::kind>& kinds) {
  if (!config.data.empty() || config.in_memory || std::ranges::none_of(kinds, &durable::kind::is_stored))
    return false;
  config.data = std::string{program_invocation_short_name} + "-data";
  return true;
}

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// The data directory of a node that has stored kinds and was given none
// (docs/decisions/0060-safe-defaults.md).
#pragma once

#include "actors/durable/api/kind.hpp"
#include "node/config/node_config.hpp"

#include <algorithm>
#include <cerrno> // for program_invocation_short_name
#include <filesystem>

namespace troupe {

/// For loaded_config::origins.
constexpr auto default_folder_origin = "default for stored kinds";

inline std::string default_folder() {
  return std::string{program_invocation_short_name} + "-data";
}

/// Says that the folder is new, as a renamed program or another current folder would go unnoticed otherwise.
inline std::string describe_default_folder() {
  std::error_code ignored;
  return (std::filesystem::exists(default_folder(), ignored) ? "the data is in "
                                                             : "the data is in the new folder ") +
         std::filesystem::absolute(default_folder(), ignored).string();
}

/// Sets `config.data` to default_folder(), if the node would otherwise forget what it has confirmed. Returns
/// whether it did.
inline bool use_default_folder(node_config& config, const std::vector<durable::kind>& kinds) {
  if (!config.data.empty() || config.in_memory || std::ranges::none_of(kinds, &durable::kind::is_stored))
    return false;
  config.data = default_folder();
  return true;
}

} // namespace troupe

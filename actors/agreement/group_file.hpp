// SPDX-License-Identifier: BSD-3-Clause
// Writes the file of a group: the settings that all its nodes need (docs/guides/replicated-data.md). Pure.
#pragma once

#include "actors/agreement/group/view.hpp"
#include "actors/agreement/types/data_types.hpp"

#include <set>

namespace troupe::agreement {

/// Its base64 has to fit into a file of settings.
constexpr std::size_t first_value_max = 1U << 20U;

struct group_rules {
  std::string network;
  known_data_type type{};
  std::size_t members_max = 0;
};

std::string group_file(const group_rules& rules, const std::set<peer_id>& founders,
                       const membership::repair_commands& repairs = {});

} // namespace troupe::agreement

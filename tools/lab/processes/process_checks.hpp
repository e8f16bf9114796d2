// SPDX-License-Identifier: BSD-3-Clause
// What worker processes can play, and what must hold in the end, judged by what users see. Pure.
#pragma once

#include "tools/lab/scenario/scenario.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// Then each node of the scenario is a worker with a store.
bool has_only_calls(const scenario& what);
/// Why worker processes cannot play this scenario, or an empty text.
std::string refused_by_workers(const scenario& what);

/// Numbers that must be in the set, with the node that has acknowledged each. A number is left out if a
/// `remove` may have come after its last `add`.
std::map<std::uint64_t, node_index> surely_present(const std::vector<operation_record>& operations);

/// The numbers in "{1, 3}".
std::set<std::uint64_t> numbers_in(std::string_view text);

/// What each node reads.
using final_values = std::map<node_index, std::string>;
/// Returns what was lost, such as "n2 lacks 17, which n1 has acknowledged", or an empty text.
std::string lost_number(const std::vector<operation_record>& operations, const final_values& values);
/// Returns how the nodes differ, such as "n1 reads {1}, n2 reads {}", or an empty text.
std::string difference(const final_values& values);

} // namespace troupe::lab

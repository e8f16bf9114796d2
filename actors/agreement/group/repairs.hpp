// SPDX-License-Identifier: BSD-3-Clause
// A repair is a `trust` or `untrust` in a group that already runs. No vote records it, so a node that comes
// later learns it from the file of the group. Pure. See docs/protocols/membership.md, Repairs.
#pragma once

#include "actors/agreement/group/view.hpp"

namespace troupe::membership {

/// With more repairs in one generation, former_members() leaves out the steps between them.
constexpr std::size_t repair_steps_max = 4;

/// Nothing if there are no repairs.
std::optional<digest> digest_of(const repair_list& all);

/// The other sets of members that a generation may have had, as the order of its repairs is not known.
std::vector<std::set<peer_id>> former_members(const view& now, generation gen);

/// The commands that give another node the same repairs, the undone ones included.
repair_commands commands_of(const view& now);
/// One line for each command, such as "3 untrust 12D3KooW..".
std::vector<std::string> lines_of(const repair_commands& all);
std::optional<std::pair<generation, reconfig>> parse_repair(std::string_view line);

} // namespace troupe::membership

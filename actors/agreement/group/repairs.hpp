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

/// The `listed` commands that a node with this log has not had. They are counted for each generation and
/// peer, so an old list brings nothing back that the operator has undone since.
repair_commands missing_from(repair_commands log, const repair_commands& listed);
/// One line for each command, such as "3 untrust 12D3KooW..".
std::vector<std::string> lines_of(const repair_commands& all);
std::optional<std::pair<generation, reconfig>> parse_repair(std::string_view line);

} // namespace troupe::membership

// SPDX-License-Identifier: BSD-3-Clause
// Decides whether a change of the group has enough approvals. Their signatures are verified before. Pure. See
// docs/protocols/membership.md, "Approvals".
#pragma once

#include "actors/agreement/group/view.hpp"

namespace troupe::membership {

/// An approval holds for at most this many generations, so that a forgotten request ends one day.
constexpr std::uint64_t approval_window = 16;

/// More than a third of the members, so that a correct member is among them.
inline std::size_t approvals_needed(std::size_t members) {
  return members / 3 + 1;
}

/// Whether the approval counts in the vote on the next generation.
bool counts_now(const approval& given, const view& now);

/// Returns as few of these approvals of one change as are enough for it, or none if they are not enough.
std::vector<approval> sufficient_approvals(const std::vector<approval>& given, const view& now);

/// How many more members must approve a requested change; 0 if nobody has asked for it.
std::size_t approvals_missing(const reconfig& change, const view& now);

/// Returns what an operator types to approve the change, such as "join 12D3KooW..".
std::string command_for(const reconfig& change);
/// Whether the vote and all votes that it nests only propose what the group's rule allows.
bool is_approved(const signed_vote& vote, const view& now);

/// A change for which `vote` nests the prevotes of more than a third of the members. A correct member has
/// then checked the approvals, which a member that was cut off cannot do after `untrust` has removed an
/// approver.
std::optional<reconfig> prevoted_in(const signed_vote& vote, const view& now);

} // namespace troupe::membership

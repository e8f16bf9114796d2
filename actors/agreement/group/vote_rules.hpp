// SPDX-License-Identifier: BSD-3-Clause
// Checks what a vote means. Its signatures are verified before. Pure. See docs/protocols/membership.md.
#pragma once

#include "actors/agreement/group/membership_errc.hpp"
#include "actors/agreement/group/view.hpp"

namespace troupe::membership {

/// The error if this change may not be proposed. `members_max` is the soft limit of the group.
std::optional<membership_errc> check_change(const reconfig& change, const view& now, std::size_t members_max);

/// The error if this node may not ask for the change.
std::optional<membership_errc> check_sponsor(const peer_id& self, const reconfig& change, const view& now,
                                             std::size_t members_max);

/// The first error in a vote for the next generation, or in the votes that it nests.
std::optional<membership_errc> check_vote(const signed_vote& vote, const view& now, std::size_t members_max);

/// The vote, or a nested one, if it proves by itself how the next generation was decided. Otherwise null.
signed_vote_ptr decision_in(const signed_vote_ptr& vote, const view& now);

/// Whether the vote is for changes that were decided already.
bool agrees_with_history(const signed_vote& vote, const view& now);

} // namespace troupe::membership

// SPDX-License-Identifier: BSD-3-Clause
// The group id and the members of each generation. They follow from decided votes and from the user's
// `trust` and `untrust`. Pure; part of the replica's memory. See docs/protocols/membership.md.
#pragma once

#include "actors/agreement/group/view.hpp"

namespace troupe::membership {

constexpr std::size_t forced_max = 256; ///< forced changes over the life of the group
constexpr std::size_t repair_log_max = 4 * forced_max; ///< An undone change counts here, too.

class member_history {
public:
  explicit member_history(std::string network) : network_(std::move(network)) {}

  /// Whether there is room for this change in the current generation.
  bool may_force(const reconfig& change) const;
  /// Changes a generation without a vote. In generation 0 it also changes the group id, until freeze().
  void force(generation gen, const reconfig& change);
  /// This node has voted on `gen`.
  void voted(generation gen) { is_voting_ = is_voting_ || gen == view.gen.next(); }
  /// The members before each forced change since this node first voted on the next generation. Earlier sets
  /// are left out, or a lone founder could still pass for a quorum after it had trusted others.
  const std::set<std::set<peer_id>>& former_voters() const { return former_voters_; }
  /// Begins the generation that this vote has decided. Ignores votes of known generations.
  void decide(const signed_vote_ptr& vote);
  /// Fixes the group id for good, as a vote or an operation has used it. Only the first call counts.
  void freeze(const group_id& group);
  bool is_frozen() const { return frozen_; }

  membership::view view;

private:
  void note_repair(generation gen, const reconfig& change, const reconfig& opposite);
  void update_members_from(generation first);

  std::string network_;
  bool frozen_ = false;
  bool is_voting_ = false;
  std::set<std::set<peer_id>> former_voters_;
  std::map<generation, std::set<reconfig>> forced_;
};

} // namespace troupe::membership

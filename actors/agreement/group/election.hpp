// SPDX-License-Identifier: BSD-3-Clause
// The rules by which members arrive at the next generation. An election counts verified votes, and says which
// vote this node casts next. Its owner, `voting`, signs, stores and sends that vote. Pure.
#pragma once

#include "actors/agreement/group/ballot.hpp"
#include "actors/agreement/replica_part.hpp"

namespace troupe::membership {

class election {
public:
  /// An unsigned vote. The owner signs the vote and passes it to add(), unless the vote is a decision.
  using next_vote = std::optional<signed_vote>;

  virtual ~election() = default;

  /// Counts a valid vote and its nested votes. Returns the voters that these votes prove faulty.
  virtual std::vector<peer_id> add(const peer_id& from, const signed_vote_ptr& vote) = 0;
  /// Forgets all votes, as their generation is decided.
  virtual void reset() = 0;

  /// The latest vote of each voter that is not proven faulty.
  virtual const votes_by_voter& votes() const = 0;
  virtual const std::map<peer_id, fault>& faults() const = 0;
  /// A vote that others need in order to follow this node's vote, or null.
  virtual signed_vote_ptr justification() const { return nullptr; }

  /// The operator accepts that this change may cost the quorum, also together with others.
  virtual void accept_risk(const reconfig&) {}

  // The following functions are only called while this node may vote, and is not signing.
  virtual bool may_propose(const reconfig&) const { return true; }
  virtual next_vote propose(signed_vote proposal) { return proposal; }
  virtual next_vote respond_to(const signed_vote& latest) = 0;
  /// This node has sent its vote again, `pause` after the last time.
  virtual next_vote on_resend(duration /*pause*/) { return std::nullopt; }
};

} // namespace troupe::membership

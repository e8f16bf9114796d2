// SPDX-License-Identifier: BSD-3-Clause
// The election of a group whose changes need approval. Members vote on one change at a time, in rounds with
// the locking rule of Tendermint, so faulty members can only delay a decision. A proposal is a prevote, and a
// super-majority ballot is a precommit. See docs/protocols/membership.md, "Rounds".
//
// Invariant: once a quorum has precommitted a change, no later round has a quorum of prevotes for another
// change. Each such quorum would need a correct member that is locked, and only a later quorum unlocks it.
#pragma once

#include "actors/agreement/group/election.hpp"

namespace troupe::membership {

class rounds final : public election, brb::replica_part {
public:
  /// `wake` is called when time has passed, so that respond_to() may have a new answer.
  rounds(const replica_part& shared, brb::outbox::task wake)
    : replica_part(shared), timer_(out_, std::move(wake)) {}

  std::vector<peer_id> add(const peer_id& from, const signed_vote_ptr& vote) override;
  void reset() override;
  const votes_by_voter& votes() const override { return latest_; }
  const std::map<peer_id, fault>& faults() const override { return faults_; }
  /// The precommit of the highest round, by any member. It unlocks those that are locked on earlier ones.
  signed_vote_ptr justification() const override;
  next_vote propose(signed_vote proposal) override;
  next_vote respond_to(const signed_vote&) override { return advance(); }

private:
  struct round_state {
    std::uint32_t number = 0;
    votes_by_voter prevotes = {};
    votes_by_voter precommits = {};
    std::optional<time_point> began = {}; ///< when a quorum had reached this round
  };
  /// A change that is known to be approved. Faulty members cannot make these up, which limits their number.
  struct candidate {
    signed_vote_ptr prevote;   ///< has the approvals and the consent
    signed_vote_ptr precommit; ///< the one of the highest round, or null
  };

  void count_one(const signed_vote_ptr& vote);
  next_vote advance();
  next_vote sum_up(const votes_by_voter& step) const;
  next_vote prevote(const reconfig& change) const;
  next_vote change_round(std::uint32_t number) const;
  bool is_locked_against(const signed_vote_ptr& precommit) const;
  bool have_all_same_members() const;
  std::optional<reconfig> own_choice() const;
  std::optional<std::uint32_t> round_reached_by(std::size_t members) const;
  bool counts(const peer_id& voter) const { return view_.is_member(voter) && !faults_.contains(voter); }

  round_state round_; ///< the round of this node's latest vote
  votes_by_voter latest_;
  votes_by_voter round_changes_; ///< the latest one of each voter
  std::map<peer_id, fault> faults_;
  std::map<reconfig, candidate> candidates_;
  brb::timer timer_;
};

} // namespace troupe::membership

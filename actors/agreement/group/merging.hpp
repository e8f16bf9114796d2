// SPDX-License-Identifier: BSD-3-Clause
// The election of a group whose changes need no approval, as in MaidSafe's brb_membership: when the votes are
// split, the voters merge their proposals. See docs/protocols/membership.md, "Merging".
#pragma once

#include "actors/agreement/group/election.hpp"

namespace troupe::membership {

constexpr duration stall_after = std::chrono::seconds{16}; ///< much longer than messages take

class merging final : public election, brb::replica_part {
public:
  explicit merging(const replica_part& shared) : replica_part(shared) {}

  std::vector<peer_id> add(const peer_id& from, const signed_vote_ptr& vote) override;
  void reset() override;
  const votes_by_voter& votes() const override { return box_.votes(); }
  const std::map<peer_id, fault>& faults() const override { return box_.faults(); }
  void accept_risk(const reconfig& change) override { confirmed_.insert(change); }
  bool may_propose(const reconfig& change) const override;
  next_vote respond_to(const signed_vote& latest) override;
  next_vote on_resend(duration pause) override;

private:
  next_vote on_split();
  next_vote on_super_majority();
  bool is_held_back(const std::set<reconfig>& winner) const;
  next_vote cast(ballot_kind ballot, const std::vector<signed_vote_ptr>& nested);
  electorate voters() const { return box_.electorate_of(view_.voters()); }

  ballot_box box_;
  std::set<reconfig> confirmed_; ///< by the operator, in this generation
  votes_by_voter votes_at_resend_;
  std::set<peer_id>
    renewed_; ///< other voters that are not bound, and have sent their votes since the last resend
};

} // namespace troupe::membership

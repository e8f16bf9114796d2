// SPDX-License-Identifier: BSD-3-Clause
// Changes the members of the group by voting. It verifies and counts the votes for the next generation, and
// casts ours. Voters that contradict themselves are proven faulty, and no longer counted. Pure; owned by the
// replica. The rules are in docs/protocols/membership.md.
#pragma once

#include "actors/agreement/group/ballot.hpp"
#include "actors/agreement/group/consents.hpp"
#include "actors/crypto/seen_cache.hpp"

namespace troupe::membership {

constexpr std::size_t waiting_votes_max = 64;    ///< for each queue: unchecked, and too early
constexpr std::size_t verified_cache_max = 4096; ///< signatures; ballots repeat the votes that they nest
constexpr duration stall_after = std::chrono::seconds{16}; ///< much longer than messages take

class voting : brb::replica_part {
public:
  voting(const replica_part& shared, consents& joiners);

  /// `trust` and `untrust`. Errors: not_an_actor, overloaded.
  std::optional<membership_errc> force(const reconfig& change);
  /// `join` and `leave`. `done` is called when the journal has our vote, or with the reason why there is
  /// none.
  void propose(const reconfig& change, const completion& done);

  void on_vote(const peer_id& from, const signed_vote_ptr& vote);
  /// Sends our pending vote and the known faults again, to one member or to all.
  void resend_to(const peer_id& member);
  void resend();
  void on_connected(const peer_id& peer);

private:
  struct received {
    peer_id from;
    signed_vote_ptr vote;
  };

  std::optional<membership_errc> check_proposal(const reconfig& change) const;
  signed_vote proposal_for(const reconfig& change, const std::optional<join_consent>& consent,
                           const std::vector<approval>& given) const;
  void process_inbox();
  void process(const received& input);
  bool hold_for_later(const received& input);
  bool count_in(const signed_vote_ptr& vote);
  void publish_votes();
  void respond_to(const signed_vote& latest);
  void on_split();
  void on_super_majority();
  void cast(ballot_kind ballot, const std::vector<signed_vote_ptr>& nested, bool decides = false);
  void sign_vote(signed_vote vote, bool decides);
  void on_own_vote(const signed_vote_ptr& vote);
  void decide(const signed_vote_ptr& vote);
  void tell_decision(const peer_id& who, const signed_vote& late);
  void on_resend_timer();
  bool may_vote() const;
  electorate voters() const { return box_.electorate_of(view_.voters()); }

  consents& consents_;
  ballot_box box_;       ///< for the next generation
  bool signing_ = false; ///< our next vote; others are not counted meanwhile
  std::size_t verifying_ = 0;
  crypto::seen_cache verified_{verified_cache_max};
  std::deque<received> inbox_;  ///< verified, not counted yet
  std::vector<received> later_; ///< verified, of later generations
  votes_by_voter votes_at_resend_;
  std::set<peer_id> renewed_;                   ///< voters that are not bound, and have resent since then
  std::map<peer_id, generation> told_decision_; ///< the last one sent in answer to a member's late vote
  duration resend_after_;
  brb::timer resend_timer_;
};

} // namespace troupe::membership

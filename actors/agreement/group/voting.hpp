// SPDX-License-Identifier: BSD-3-Clause
// Changes the members of the group by voting. This class verifies the votes for the next generation, and
// signs, stores and repeats this node's vote. An `election` counts the votes, and chooses what this node
// votes for. Pure; owned by the replica. The rules are in docs/protocols/membership.md.
#pragma once

#include "actors/agreement/group/consents.hpp"
#include "actors/agreement/group/merging.hpp"
#include "actors/crypto/seen_cache.hpp"

namespace troupe::membership {

constexpr std::size_t waiting_votes_max = 64;    ///< for each queue: unchecked, and too early
constexpr std::size_t verified_cache_max = 4096; ///< signatures; ballots repeat the votes that they nest

class voting : brb::replica_part {
public:
  voting(const replica_part& shared, consents& joiners);

  /// `trust` and `untrust`. Errors: not_an_actor, key_replaced, too_late_to_trust, overloaded.
  std::optional<membership_errc> force(const reconfig& change);
  /// Stores such a change of any generation, without checks.
  void write_forced(generation gen, const reconfig& change);
  /// `join` and `leave`. `done` is called when the journal has our vote, or with the reason why there is
  /// none. In rounds, success may also mean that the change waits for its turn.
  void propose(const reconfig& change, const completion& done);
  /// The same, but the change may cost the quorum, also together with others.
  void propose_confirmed(const reconfig& change, const completion& done);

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
  bool was_valid_lock(const signed_vote& vote) const;
  void process_inbox();
  void process(const received& input);
  bool hold_for_later(const received& input);
  bool count_in(const peer_id& from, const signed_vote_ptr& vote);
  void publish_votes();
  void respond_to(const signed_vote_ptr& latest);
  void cast(election::next_vote vote);
  void send_vote(const peer_id& member, const signed_vote_ptr& vote);
  void on_own_vote(const signed_vote_ptr& vote);
  void decide(const signed_vote_ptr& vote);
  void tell_decision(const peer_id& who, const signed_vote& late);
  void on_resend_timer();
  bool may_vote() const;
  signed_vote_ptr vote_of(const peer_id& voter) const;

  consents& consents_;
  std::unique_ptr<election> election_; ///< counts the votes for the next generation
  bool signing_ = false;               ///< our next vote; others are not counted meanwhile
  std::size_t verifying_ = 0;
  crypto::seen_cache verified_{verified_cache_max};
  std::deque<received> inbox_;  ///< verified, not counted yet
  std::vector<received> later_; ///< verified, of later generations
  std::map<peer_id, generation> told_decision_; ///< the last one sent in answer to a member's late vote
  duration resend_after_;
  brb::timer resend_timer_;
};

} // namespace troupe::membership

// SPDX-License-Identifier: BSD-3-Clause
// Votes made by hand. They have the stub signature of the named voter.
#pragma once

#include "actors/agreement/group/consents.hpp"
#include "tests/support/machine_driver.hpp"

namespace troupe::test {

/// The consent of `joiner` to be proposed to the group, for `count` generations starting with `first`.
inline membership::join_consent consent_by(const peer_id& joiner, const group_id& group,
                                           generation first = generation{1},
                                           std::uint64_t count = membership::consent_window) {
  const generation last{first.value() + count - 1};
  return {first, last,
          stub_sign(joiner, membership::consent_digest(cluster_network, group, joiner, first, last))};
}

/// By default for generation 1 of the group whose first members are the actors 0 to `members` - 1.
struct crafted_votes {
  std::size_t members = 4;
  std::uint64_t gen = 1;

  group_id group() const { return *view_of(members).group; }
  static membership::signed_vote_ptr sealed(membership::signed_vote vote) {
    vote.seal = stub_sign(vote.voter, vote.id);
    return std::make_shared<const membership::signed_vote>(std::move(vote));
  }
  membership::signed_vote_ptr proposal(std::size_t voter, const membership::reconfig& change,
                                       const std::optional<membership::join_consent>& consent) const {
    return sealed(membership::make_proposal(cluster_network, group(), generation{gen}, actor_number(voter),
                                            change, consent));
  }
  membership::signed_vote_ptr join(std::size_t voter, std::size_t who) const {
    return proposal(voter, {membership::change_kind::join, actor_number(who)},
                    consent_by(actor_number(who), group(), generation{gen}));
  }
  membership::signed_vote_ptr leave(std::size_t voter, std::size_t who) const {
    return proposal(voter, {membership::change_kind::leave, actor_number(who)}, std::nullopt);
  }
  membership::signed_vote_ptr ballot(std::size_t voter, membership::ballot_kind kind,
                                     std::vector<membership::signed_vote_ptr> nested,
                                     std::vector<membership::fault> faults = {}) const {
    return sealed(*membership::make_ballot(cluster_network, group(), generation{gen}, actor_number(voter),
                                           kind, std::move(nested), std::move(faults)));
  }
  membership::signed_vote_ptr merge(std::size_t voter,
                                    std::vector<membership::signed_vote_ptr> nested) const {
    return ballot(voter, membership::ballot_kind::merge, std::move(nested));
  }
  membership::signed_vote_ptr majority(std::size_t voter, std::vector<membership::signed_vote_ptr> nested,
                                       std::vector<membership::fault> faults = {}) const {
    return ballot(voter, membership::ballot_kind::super_majority, std::move(nested), std::move(faults));
  }
  /// The proof that these voters have decided to let `who` join. The first one sums it up.
  membership::signed_vote_ptr decision(const std::vector<std::size_t>& voters, std::size_t who) const {
    std::vector<membership::signed_vote_ptr> proposals;
    std::vector<membership::signed_vote_ptr> majorities;
    for (const auto voter : voters)
      proposals.push_back(join(voter, who));
    for (const auto voter : voters)
      majorities.push_back(majority(voter, proposals));
    return majority(voters.front(), majorities);
  }
  /// The same vote with an invalid signature.
  static membership::signed_vote_ptr forged(const membership::signed_vote_ptr& vote) {
    auto copy = std::make_shared<membership::signed_vote>(*vote);
    copy->seal[5] ^= 1;
    return copy;
  }
  static membership::fault fault(membership::signed_vote_ptr a, membership::signed_vote_ptr b) {
    return a->id < b->id ? membership::fault{a, b} : membership::fault{b, a};
  }
};

} // namespace troupe::test

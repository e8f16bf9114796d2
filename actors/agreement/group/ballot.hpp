// SPDX-License-Identifier: BSD-3-Clause
// Counts verified votes: which set of changes leads, whether it has won, and whether any set still can. Pure.
#pragma once

#include "messages/codec/membership_codec.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace troupe::membership {

/// The latest valid vote of each voter.
using votes_by_voter = std::map<peer_id, signed_vote_ptr>;

/// Whether `newer` may replace `older`. It may if it is the same, nests it, or proposes the same; also if the
/// same voter now supports more changes, or the same ones with a higher ballot. The last case keeps bundles
/// shallow, as a merge nests proposals only.
bool supersedes(const signed_vote& newer, const signed_vote& older);
/// Whether it is a super-majority ballot. It binds its voter until the set cannot win: see is_dead.
bool is_binding(const signed_vote& vote);

/// A super-majority ballot over super-majority ballots. It sums up a decision and promises nothing.
bool is_summary(const signed_vote& vote);
/// Proves that a voter broke the rules: both votes are for one generation, and neither may replace the other.
bool contradict(const signed_vote& a, const signed_vote& b);

/// The voters, and how many of them are proven to contradict themselves. Votes of faulty ones are not
/// counted. They may have told others anything, so each set needs one vote less for each of them, up to 2q -
/// n - 1: with more, two sets could both win.
struct electorate {
  std::size_t members = 0;
  std::size_t faulty = 0;
};
bool reaches_quorum(std::size_t votes, const electorate& of);

struct tally {
  std::set<reconfig> winner; ///< the set with the most votes; the greatest one if equal
  std::size_t votes = 0;     ///< for it
};
tally count(const votes_by_voter& votes);

/// Whether the same voters support the same sets with ballots of the same kind.
bool same_positions(const votes_by_voter& a, const votes_by_voter& b);
/// Whether no set can reach a super majority any more.
bool is_split(const votes_by_voter& votes, const electorate& of);
/// Whether `set` cannot have won at any node, even if n - quorum voters lie. That is so if at least
/// 2(n - quorum) + 1 voters, with the faulty ones, support a change outside of it, or if a quorum was seen to
/// support a set that is not a subset of it.
bool is_dead(const std::set<reconfig>& set, const votes_by_voter& votes, const electorate& of);
bool is_super_majority(const votes_by_voter& votes, const electorate& of);
/// Whether a super majority of members has cast super-majority ballots for the most voted set.
bool is_decided(const votes_by_voter& votes, const electorate& of);

/// Whether the votes that a ballot nests are a super majority for exactly its set. Each voter counts once,
/// and voters that the ballot proves to be faulty are taken into account.
bool shows_super_majority(const signed_vote& ballot, const std::set<peer_id>& members);
/// The same for its super-majority ballots. Such a ballot proves a decision by itself.
bool shows_decision(const signed_vote& ballot, const std::set<peer_id>& members);

/// All proposals in `votes` and below: what a merge nests.
std::vector<signed_vote_ptr> proposals_of(const votes_by_voter& votes);
/// The latest vote of each voter for exactly `winner`, without super-majority ballots: what a super-majority
/// ballot nests.
std::vector<signed_vote_ptr> grounds_for(const std::set<reconfig>& winner, const votes_by_voter& votes);
/// The super-majority ballots for exactly `winner`: what a deciding vote nests.
std::vector<signed_vote_ptr> super_majorities_for(const std::set<reconfig>& winner,
                                                  const votes_by_voter& votes);

/// The votes for one generation: the latest of each voter, and the proofs against faulty voters.
class ballot_box {
public:
  /// Adds a valid vote and those that it nests. Returns the voters that this has proven faulty.
  std::vector<peer_id> add(const signed_vote_ptr& vote);

  /// Without the votes of faulty voters.
  const votes_by_voter& votes() const { return votes_; }
  /// Null if the voter has none, or is faulty.
  signed_vote_ptr vote_of(const peer_id& voter) const;
  const std::map<peer_id, fault>& faults() const { return faults_; }
  /// As many of the faults as a ballot can carry.
  std::vector<fault> provable_faults() const;
  electorate electorate_of(const std::set<peer_id>& members) const;

private:
  votes_by_voter votes_;
  std::map<peer_id, fault> faults_;
};

} // namespace troupe::membership

// SPDX-License-Identifier: BSD-3-Clause
// Counting votes: quorums with faulty voters, contradictions, and the ballot box.
#include "actors/agreement/group/ballot.hpp"

#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace ballot_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::membership;

namespace {

const crafted_votes of_four{4};

} // namespace

TEST_CASE("ballots: how many votes are needed with equivocators", "[unit][membership]") {
  // With n = 4 and quorum 3, one faulty voter counts for every set. With two, two sets could win.
  CHECK_FALSE(reaches_quorum(2, {4, 0}));
  CHECK(reaches_quorum(2, {4, 1}));
  CHECK_FALSE(reaches_quorum(1, {4, 2}));
  // n = 7, quorum 5
  CHECK(reaches_quorum(3, {7, 2}));
  CHECK_FALSE(reaches_quorum(2, {7, 3}));
  CHECK_FALSE(reaches_quorum(0, {0, 0}));
  // Two disjoint halves can never both win.
  for (std::size_t n = 1; n <= 32; ++n)
    for (std::size_t faulty = 0; faulty <= n; ++faulty)
      for (std::size_t votes = 0; 2 * votes <= n - faulty; ++votes)
        CHECK_FALSE(reaches_quorum(votes, {n, faulty}));
}

TEST_CASE("ballots: successive votes of an honest voter never contradict each other", "[unit][membership]") {
  const auto first = of_four.join(0, 5);
  const auto merged = of_four.merge(0, {first, of_four.join(1, 6)});
  const auto majority = of_four.majority(0, {merged, of_four.merge(1, {first, of_four.join(1, 6)})});
  const auto wider = of_four.merge(0, {first, of_four.join(1, 6), of_four.join(2, 4)});
  const auto sum = of_four.majority(0, {majority});
  const auto again =
    of_four.proposal(0, first->change, consent_by(actor_number(5), of_four.group(), generation{0}));
  const std::vector<signed_vote_ptr> all{first, again, merged, majority, wider, sum};
  for (const auto& a : all)
    for (const auto& b : all)
      CHECK_FALSE(contradict(*a, *b));
  CHECK(contradict(*first, *of_four.join(0, 6)));
  CHECK(contradict(*merged, *of_four.merge(0, {first, of_four.join(1, 4)})));
  CHECK_FALSE(contradict(*first, *of_four.join(1, 6))); // of two different voters
}

TEST_CASE("consensus suite: the candidate is chosen by count", "[unit][membership]") {
  votes_by_voter votes;
  for (std::size_t voter = 0; voter < 3; ++voter)
    votes[actor_number(voter)] = of_four.join(voter, voter == 0 ? 6 : 5);
  REQUIRE(count(votes).votes == 2);
  REQUIRE(count(votes).winner == std::set<reconfig>{{change_kind::join, actor_number(5)}});
  votes.erase(actor_number(2));
  REQUIRE(count(votes).votes == 1);
  // Of equal ones, the greatest wins.
  REQUIRE(count(votes).winner == std::set<reconfig>{{change_kind::join, actor_number(6)}});
}

TEST_CASE("ballots: the box counts no more faulty voters than a ballot can prove", "[unit][membership]") {
  const crafted_votes by{32};
  ballot_box box;
  for (std::size_t voter = 0; voter <= vote_faults_max; ++voter) {
    CHECK(box.add(by.leave(voter, 1)).empty());
    CHECK(box.add(by.leave(voter, 2)) == std::vector{actor_number(voter)});
    CHECK(box.add(by.leave(voter, 3)).empty());
  }
  CHECK(box.votes().empty());
  CHECK(box.faults().size() == vote_faults_max + 1);
  CHECK(box.provable_faults().size() == vote_faults_max);
  CHECK(box.electorate_of(view_of(32).voters()).faulty == vote_faults_max);
}

} // namespace ballot_test

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/quorum.hpp"
#include "tests/support/agreement_cluster.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

#include <bit>

namespace rounds_test {

using namespace troupe;
using namespace troupe::membership;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using votes = std::vector<signed_vote_ptr>;

known_data_type with_approval() {
  auto type = **find_data_type(default_data_type);
  type.needs_approval = true;
  return type;
}

/// Each change is the wish of a member to leave. The test votes for the members that are not alive.
struct group {
  explicit group(std::size_t members = 4, std::uint64_t seed = 1)
    : cluster{members, members, seed, with_approval()} {
    cluster.lose = [this](auto&, auto&, const brb::packet& what) {
      if (const auto* vote = std::get_if<signed_vote_ptr>(&what); vote && (*vote)->gen == generation{1})
        note(*vote);
      return false;
    };
  }
  signed_vote_ptr note(const signed_vote_ptr& vote) {
    if (vote->depth < 3 && !vote->changes.empty())
      seen[{vote->round, vote->depth, vote->changes.begin()->who}][vote->voter] = vote;
    return vote;
  }
  signed_vote_ptr prevote(std::size_t voter, std::uint32_t round, std::size_t leaver,
                          std::uint64_t variant = 0) {
    approval wish{{change_kind::leave, actor_number(leaver)},
                  actor_number(leaver),
                  generation{1},
                  generation{1 + variant}};
    wish.seal = stub_sign(wish.member, approval_digest(cluster_network, id, wish));
    return note(crafted_votes::sealed(make_proposal(cluster_network, id, generation{1}, actor_number(voter),
                                                    wish.change, {}, {wish}, round)));
  }
  /// Without nested votes, this is a round change.
  signed_vote_ptr ballot(std::size_t voter, std::uint32_t round, const votes& nested = {}) {
    const auto kind = nested.empty() ? ballot_kind::round_change : ballot_kind::super_majority;
    return note(crafted_votes::sealed(
      make_ballot(cluster_network, id, generation{1}, actor_number(voter), kind, nested, {}, round, voters)
        .value()));
  }
  signed_vote_ptr precommit(std::size_t voter, std::uint32_t round, std::size_t leaver) {
    return ballot(voter, round,
                  {prevote(1, round, leaver), prevote(2, round, leaver), prevote(3, round, leaver)});
  }
  void give(const votes& all, std::size_t to = 0) {
    for (const auto& vote : all)
      cluster[to].receive(vote->voter, vote);
  }
  std::size_t leader_of(std::uint32_t round) {
    const auto leader = *std::next(cluster[0].members().begin(), (1 + round) % 4);
    std::size_t number = 0;
    while (actor_number(number) != leader)
      ++number;
    return number;
  }
  const signed_vote& own() { return *cluster[0].memory().own_vote; }

  agreement_cluster cluster;
  group_id id = *cluster[0].view().group;
  digest voters = id; ///< What the ballots of the test say about their members.
  std::map<std::tuple<std::uint32_t, std::size_t, peer_id>, votes_by_voter>
    seen; ///< by round, depth and leaver
};

/// Fewer than a third of the members see all votes, and show single members whatever they can make of them.
struct hostile_group : group {
  hostile_group(std::size_t members, std::uint64_t seed)
    : group{members, seed}, correct(brb::quorum(members)) {
    for (auto liar = correct; liar < members; ++liar)
      cluster[liar].alive = false;
  }
  void lie() {
    auto& rng = cluster.rng;
    const auto to = rng.below(correct);
    const auto liar = correct + rng.below(cluster.size() - correct);
    const auto& last = cluster[to].memory().own_vote;
    const auto now = last ? last->round : 0;
    const auto round = rng.below(4) > 0 ? now : static_cast<std::uint32_t>(rng.below(now + 2));
    // Most lies cannot be proven, as a proof would end them.
    const auto leaver =
      rng.below(20) == 0 ? rng.below(3) : told.try_emplace({liar, round}, rng.below(3)).first->second;
    auto vote = prevote(liar, round, leaver);
    for (std::size_t depth = 1; depth < 3 && rng.below(4) > 0; ++depth) {
      votes nested;
      for (const auto& [voter, one] : seen[{round, depth, actor_number(leaver)}])
        nested.push_back(one);
      if (nested.size() >= correct)
        vote = ballot(liar, round, nested);
    }
    give({rng.below(3) == 0 ? ballot(liar, round + 1) : vote}, to);
  }
  /// Each change that a quorum could have precommitted, if the liars had helped.
  std::set<peer_id> decidable() {
    std::set<peer_id> all;
    for (const auto& [key, cast] : seen) {
      const auto honest =
        std::ranges::count_if(cast, [&](auto& one) { return cluster.find(one.first)->alive; });
      if (std::get<1>(key) == 2 && std::cmp_greater_equal(honest, 2 * correct - cluster.size()))
        all.insert(std::get<2>(key));
    }
    return all;
  }
  bool has_decided() {
    return std::ranges::all_of(cluster.nodes,
                               [](auto& one) { return !one->alive || !one->view().history.empty(); });
  }

  std::size_t correct;
  std::map<std::pair<std::size_t, std::uint32_t>, std::uint64_t> told;
};

} // namespace

TEST_CASE("rounds: faulty members neither split nor stall a race of changes", "[unit][membership]") {
  const auto seed = GENERATE(range<std::uint64_t>(1, 301));
  CAPTURE(seed);
  hostile_group all{seed % 5 == 0 ? 7U : 4U, seed};
  auto& cluster = all.cluster;
  for (std::size_t member = 0; member < 3; ++member)
    cluster[member].leave(member);
  for (auto steps = cluster.rng.below(600); steps > 0 && !all.has_decided(); --steps) {
    const auto dice = cluster.rng.below(100);
    if (dice < 70)
      cluster.deliver_random();
    else if (dice < 92)
      all.lie();
    else if (dice < 97)
      cluster.pass(3s);
    else
      cluster.restart(cluster.rng.below(all.correct));
  }
  // Operators may give up on a member at any moment, as long as no correct member has decided.
  const bool is_repaired = seed % 3 == 0 && std::ranges::all_of(cluster.nodes, [](auto& one) {
                             return one->view().history.empty();
                           });
  if (is_repaired) {
    cluster.links.clear();
    for (std::size_t member = 0; member < all.correct; ++member)
      cluster[member].untrust(cluster.size() - 1);
    cluster.restart(cluster.rng.below(all.correct));
  }
  for (int step = 0; step < 400 && !all.has_decided(); ++step) { // the network is now on time
    if (seed % 2 == 0 && !is_repaired)
      all.lie();
    cluster.run();
    cluster.pass(500ms);
  }
  REQUIRE(all.has_decided());
  for (std::size_t member = 0; member < all.correct; ++member)
    REQUIRE(all.decidable() ==
            std::set{cluster[member].view().history.begin()->second->changes.begin()->who});
}

TEST_CASE_METHOD(group, "rounds: a lock outlives a restart, and only gives way to a later quorum",
                 "[unit][membership]") {
  give({ballot(1, 1), ballot(2, 1), precommit(1, 1, 1)});
  REQUIRE(is_binding(own()));
  const std::uint32_t round = leader_of(3) == 0 ? 4 : 3;
  give({ballot(1, round), ballot(2, round)});
  cluster.restart(0);
  give({prevote(leader_of(round), round, 2), precommit(2, 0, 2)});
  CHECK(own().ballot == ballot_kind::round_change);
  give({precommit(2, 2, 2)});
  CHECK(own().change.who == actor_number(2));
}

TEST_CASE_METHOD(group, "rounds: neither one member nor time alone ends a round", "[unit][membership]") {
  give({prevote(3, 0, 3), ballot(3, 1000)});
  cluster.pass(60s);
  CHECK(own().round == 0);
  give({prevote(2, 0, 2)});
  cluster.pass(60s);
  CHECK(own().round == 1);
}

TEST_CASE_METHOD(group, "rounds: votes of different rounds make no quorum", "[unit][membership]") {
  give({ballot(3, 1, {prevote(1, 0, 1), prevote(2, 1, 1), prevote(3, 1, 1)}),
        ballot(3, 1, {precommit(1, 0, 1), precommit(2, 1, 1), precommit(3, 1, 1)})});
  CHECK(cluster[0].refused() == reasons(membership_errc::invalid_ballot, membership_errc::invalid_ballot));
  CHECK(cluster[0].members().size() == 4);

  agreement_cluster open{4, 4};
  open[0].receive(actor_number(3), ballot(3, 1));
  CHECK(open[0].refused() == reasons(membership_errc::invalid_ballot));
}

TEST_CASE_METHOD(group, "rounds: two prevotes in one round make all approve the leave",
                 "[unit][membership]") {
  cluster[3].alive = false;
  give({prevote(3, 0, 2, 0), prevote(3, 0, 2, 1)});
  cluster.run();
  CHECK(approvals_missing({change_kind::leave, actor_number(3)}, cluster[1].view()) == 0);
  CHECK(cluster[1].view().requests.contains({change_kind::leave, actor_number(3)}));
}

TEST_CASE("rounds: ten of 32 members cannot make the decision too large", "[unit][membership]") {
  group all{32};
  votes honest;
  for (std::size_t voter = 0; voter < 22; ++voter)
    honest.push_back(all.prevote(voter, 0, 31));
  all.give(honest);
  for (std::size_t liar = 22; liar < 32; ++liar) {
    auto padded = honest;
    for (std::size_t accomplice = 27; accomplice < 32; ++accomplice)
      padded.push_back(all.prevote(accomplice, 0, 31, liar - 22));
    all.give({all.ballot(liar, 0, padded)});
  }
  for (std::size_t voter = 1; voter < 22; ++voter)
    all.give({all.ballot(voter, 0, honest)});
  CHECK(all.cluster[0].members().size() == 31);
}

TEST_CASE_METHOD(group, "rounds: a locked change is decided although untrust has already made it",
                 "[unit][membership]") {
  cluster[0].execute("add", 1); // fixes the id of the group
  cluster.run();
  cluster[3].alive = false;
  give({prevote(3, 0, 3)}, 0);
  give({prevote(3, 0, 3)}, 1);
  const bool was_cut_off = GENERATE(false, true);
  if (!was_cut_off)
    cluster[2].leave(2);
  give({cluster[1].memory().own_vote});
  REQUIRE(is_binding(own()));
  cluster.links.clear();
  for (std::size_t member = 0; member < 3; ++member) {
    cluster[member].untrust(3);
    cluster.restart(member);
  }
  for (int step = 0; step < 100; ++step) {
    cluster.pass(500ms);
    cluster.run();
  }
  CHECK(cluster[0].view().history.at(generation{1})->changes.begin()->who == actor_number(3));
  CHECK(cluster[0].members().size() == (was_cut_off ? 3 : 2));
}

TEST_CASE_METHOD(group, "rounds: a precommit from before untrust still counts after a restart",
                 "[unit][membership]") {
  give({prevote(1, 0, 1)});
  cluster[0].untrust(3);
  cluster.restart(0);
  give({precommit(2, 0, 2)});
  CHECK(cluster[0].refused().empty());
  CHECK(cluster[0].view().is_voted_on({change_kind::leave, actor_number(2)}));
}

TEST_CASE_METHOD(group, "rounds: a member that untrusts itself for a while does not prevote twice",
                 "[unit][membership]") {
  give({prevote(1, 0, 1)});
  const auto first = own().id;
  cluster[0].untrust(0);
  cluster.restart(0);
  cluster[0].trust(0);
  give({prevote(2, 0, 2), prevote(3, 0, 3)});
  CHECK(own().id == first);
}

TEST_CASE_METHOD(group, "rounds: they go on for a member that is ahead", "[unit][membership]") {
  give({ballot(1, 1), ballot(2, 1)});
  cluster.pass(60s);
  CHECK(own().round == 1);
  give({ballot(1, 2)});
  cluster.pass(60s);
  CHECK(own().round == 2);
}

TEST_CASE("rounds: former voters are only kept during a vote, and up to a limit", "[unit][membership]") {
  member_history members{"network"};
  members.view.needs_approval = true;
  members.force({}, {change_kind::join, actor_number(20)});
  CHECK(members.former_voters().empty());
  members.voted(generation{1});
  for (std::size_t step = 1; step <= forced_max + 1; ++step) { // a Gray code, so each set is new
    const auto who = actor_number(static_cast<std::size_t>(std::countr_zero(step)));
    const reconfig change{members.view.is_member(who) ? change_kind::leave : change_kind::join, who};
    REQUIRE(members.may_force(change) == (step <= forced_max));
    members.force({}, change);
  }
}

TEST_CASE_METHOD(group, "rounds: a quorum of former members releases no lock of today's members",
                 "[unit][membership]") {
  give({prevote(1, 0, 1)});
  cluster[0].untrust(2);
  cluster[0].trust(4);
  give({prevote(4, 0, 1)});
  REQUIRE(is_binding(own()));
  give({precommit(3, 1, 3)});
  REQUIRE(cluster[0].refused().empty());
  const std::uint32_t round = leader_of(3) == 0 ? 4 : 3;
  give({ballot(1, round), ballot(3, round), prevote(leader_of(round), round, 3)});
  CHECK((own().ballot == ballot_kind::round_change && own().round == round));
}

TEST_CASE_METHOD(group, "rounds: untrust is no approval", "[unit][membership]") {
  cluster[0].execute("add", 1); // fixes the id of the group
  cluster.run();
  cluster[0].untrust(2);
  give({crafted_votes::sealed(make_proposal(cluster_network, id, generation{1}, actor_number(3),
                                            {change_kind::leave, actor_number(2)}))});
  CHECK(cluster[0].refused() == reasons(membership_errc::not_approved));
}

TEST_CASE_METHOD(group, "rounds: a lock of former members gives way once no member can have decided",
                 "[unit][membership]") {
  give({ballot(2, 1), ballot(3, 1), precommit(2, 1, 3)});
  REQUIRE(is_binding(own()));
  cluster[0].untrust(2);
  cluster[0].untrust(3);
  cluster[0].trust(4);
  cluster[0].trust(5);
  give({ballot(4, 0, {prevote(1, 0, 1), prevote(4, 0, 1), prevote(5, 0, 1)})});
  std::uint32_t round = 2;
  while (leader_of(round) != 4)
    ++round;
  voters = make_group_id(cluster_network, cluster[0].members());
  give({ballot(4, round), ballot(5, round), prevote(4, round, 1)});
  CHECK(own().ballot == ballot_kind::round_change);
  const bool has_commands = GENERATE(false, true);
  voters = has_commands ? voters : id;
  give({ballot(1, round)});
  CHECK((own().change.who == actor_number(1)) == has_commands);
}

TEST_CASE_METHOD(group, "rounds: a member that was cut off accepts a locked change whose approver is gone",
                 "[unit][membership]") {
  cluster[0].execute("add", 1); // fixes the id of the group
  cluster.run();
  cluster[3].alive = false;
  const reconfig change{change_kind::leave, actor_number(1)};
  std::vector<approval> given;
  for (const auto member : {0U, 3U}) {
    auto& one = given.emplace_back(approval{change, actor_number(member), generation{1}, generation{1}});
    one.seal = stub_sign(one.member, approval_digest(cluster_network, id, one));
  }
  const auto first = crafted_votes::sealed(
    make_proposal(cluster_network, id, generation{1}, actor_number(3), change, {}, given));
  give({first}, 1);
  give({first, cluster[1].memory().own_vote});
  REQUIRE(is_binding(own()));
  cluster.links.clear();
  for (std::size_t member = 0; member < 3; ++member)
    cluster[member].untrust(3);
  CHECK_FALSE(prevoted_in(*ballot(1, 0, {first, prevote(1, 0, 1), prevote(1, 0, 1, 1)}), cluster[2].view()));
  for (int step = 0; step < 100; ++step) {
    cluster.pass(500ms);
    cluster.run();
  }
  CHECK(cluster[2].members() == std::set{actor_number(0), actor_number(2)});
}

} // namespace rounds_test

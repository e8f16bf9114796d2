// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/approval_rules.hpp"
#include "tests/support/agreement_cluster.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace approvals_test {

using namespace troupe;
using namespace troupe::membership;
using namespace troupe::test;

namespace {

known_data_type type_with(bool needs_approval) {
  auto type = **find_data_type(default_data_type);
  type.needs_approval = needs_approval;
  return type;
}

reconfig leave_of(std::size_t who) {
  return {change_kind::leave, actor_number(who)};
}

/// Nodes 0 to 3 are members, and node 4 is none.
struct group_of_four {
  agreement_cluster cluster{5, 4, 1, type_with(true)};

  std::size_t size_after_a_while() {
    for (int round = 0; round < 3; ++round) {
      cluster.run();
      cluster.expire_all();
    }
    drain(cluster);
    return cluster[0].members().size();
  }
  approval signed_by(std::size_t member, const reconfig& change, std::uint64_t first = 1,
                     std::uint64_t count = approval_window) {
    approval made{change, actor_number(member), generation{first}, generation{first + count - 1}};
    made.seal = stub_sign(made.member, approval_digest(cluster_network, *cluster[0].view().group, made));
    return made;
  }
  /// The proposal of member 3.
  signed_vote_ptr proposal(const reconfig& change, std::vector<approval> given) {
    const auto& now = cluster[0].view();
    return crafted_votes::sealed(make_proposal(cluster_network, *now.group, now.gen.next(), actor_number(3),
                                               change, std::nullopt, std::move(given)));
  }
  auto refusals_of(const brb::packet& what, std::size_t from = 3) {
    cluster[0].refused();
    cluster[0].receive(actor_number(from), what);
    return cluster[0].refused();
  }
};

} // namespace

TEST_CASE("approvals: more than a third of the members are needed", "[unit][membership]") {
  const auto [members, needed] =
    GENERATE(table<std::size_t, std::size_t>({{1, 1}, {2, 1}, {3, 2}, {5, 2}, {6, 3}}));
  agreement_cluster cluster{members + 1, members, 1, type_with(true)};
  for (std::size_t sponsor = 0; sponsor < needed; ++sponsor) {
    REQUIRE(cluster[0].members().size() == members);
    REQUIRE(cluster[sponsor].join(members).empty());
    cluster.run();
  }
  CHECK(cluster[0].members().size() == members + 1);
  CHECK(cluster[0].view().requests.empty());
}

TEST_CASE_METHOD(group_of_four, "approvals: one member can only remove itself", "[unit][membership]") {
  for (const std::size_t victim : {0U, 1U, 2U, 2U})
    REQUIRE(cluster[3].leave(victim).empty());
  REQUIRE(size_after_a_while() == 4);
  CHECK(cluster[0].view().requests.size() == 3);
  cluster[3].leave(3);
  CHECK(size_after_a_while() == 3);
  CHECK(cluster[0].view().requests.empty());
}

TEST_CASE_METHOD(group_of_four, "approvals: a voter counts only those that hold", "[unit][membership]") {
  const auto change = leave_of(2);
  const auto with = [&](const approval& second) {
    return refusals_of(proposal(change, {signed_by(3, change), second}));
  };
  const auto too_few = reasons(membership_errc::not_approved);
  CHECK(refusals_of(proposal(change, {})) == too_few);
  CHECK(with(signed_by(3, change, 1, 2)) == too_few);
  CHECK(with(signed_by(4, change)) == too_few);
  CHECK(with(signed_by(1, change, 2)) == too_few);
  CHECK(with(signed_by(1, change, 0, 1)) == too_few);
  CHECK(with(signed_by(1, change, 1, approval_window + 1)) == too_few);
  CHECK(with(signed_by(1, leave_of(0))) == reasons(membership_errc::signature));
  CHECK(with(signed_by(1, {change_kind::join, change.who})) == reasons(membership_errc::signature));
  auto in_other_name = signed_by(3, change);
  in_other_name.member = actor_number(1);
  CHECK(with(in_other_name) == reasons(membership_errc::signature));
  auto of_other_group = signed_by(1, change);
  of_other_group.seal =
    stub_sign(actor_number(1), approval_digest(cluster_network, group_id{}, of_other_group));
  CHECK(with(of_other_group) == reasons(membership_errc::signature));
  CHECK(refusals_of(crafted_votes{}.merge(3, {proposal(change, {signed_by(3, change)})})) ==
        reasons(membership_errc::invalid_ballot));
  REQUIRE(size_after_a_while() == 4);
  CHECK(with(signed_by(1, change)).empty());
  CHECK(size_after_a_while() == 3);
}

TEST_CASE_METHOD(group_of_four, "approvals: a change uses them up", "[unit][membership]") {
  cluster[2].leave(2);
  REQUIRE(size_after_a_while() == 3);
  cluster[0].join(2);
  cluster[1].join(2);
  REQUIRE(size_after_a_while() == 4);
  CHECK(refusals_of(proposal(leave_of(2), {signed_by(2, leave_of(2))})) ==
        reasons(membership_errc::not_approved));
}

TEST_CASE_METHOD(group_of_four, "approvals: a request outlives lost packets and restarts",
                 "[unit][membership]") {
  cluster.lose = all_of_kind<open_approvals>;
  cluster[0].leave(3);
  cluster[1].leave(3);
  for (std::size_t node = 0; node < 4; ++node)
    cluster.restart(node);
  REQUIRE(size_after_a_while() == 4);
  cluster.lose = nullptr;
  CHECK(size_after_a_while() == 3);
}

TEST_CASE_METHOD(group_of_four, "approvals: a list answers a request, but brings nobody back",
                 "[unit][membership]") {
  cluster.configure(
    [](auto& options) { options.approved_in_advance = {{change_kind::join, actor_number(4)}}; });
  REQUIRE(size_after_a_while() == 4);
  cluster[3].join(4);
  REQUIRE(size_after_a_while() == 5);
  const bool by_vote = GENERATE(true, false);
  for (std::size_t node = 0; node < 4; ++node)
    by_vote ? cluster[node].leave(4) : cluster[node].untrust(4);
  REQUIRE(size_after_a_while() == 4);
  cluster[3].join(4);
  CHECK(size_after_a_while() == 4);
}

TEST_CASE_METHOD(group_of_four, "approvals: a list waits for a joiner that can vote, and for the new quorum",
                 "[unit][membership]") {
  cluster[0].driver().options.approved_in_advance = {{change_kind::join, actor_number(4)}};
  REQUIRE(cluster[3].join(4).empty());
  const bool lacks_trust = GENERATE(true, false);
  if (lacks_trust)
    cluster[4].untrust(1);
  else
    for (const std::size_t away : {1U, 2U})
      cluster[0].disconnect(away);
  CHECK(size_after_a_while() == 4);
  CHECK(cluster[0].memory().own_approvals.empty());
  cluster[4].trust(1);
  cluster.restart(0);
  CHECK(size_after_a_while() == 5);
}

TEST_CASE_METHOD(group_of_four, "approvals: a change that costs the quorum is refused",
                 "[unit][membership]") {
  cluster[0].disconnect(1);
  CHECK(cluster[0].change_carefully(change_kind::leave, 2) == "QuorumAtRisk");
  CHECK(cluster[0].change_carefully(change_kind::leave, 1).empty());
  cluster[0].disconnect(2);
  CHECK(cluster[0].change_carefully(change_kind::join, 4) == "QuorumAtRisk");
  CHECK(cluster[0].change_carefully(change_kind::leave, 3) == "QuorumAtRisk");
  agreement_cluster alone{1, 1, 1, type_with(true)};
  CHECK(alone[0].change_carefully(change_kind::leave, 0) == "QuorumAtRisk");
  CHECK(alone[0].members().size() == 1);
}

TEST_CASE_METHOD(group_of_four, "approvals: a proof of a fault needs no operator", "[unit][membership]") {
  const auto one = request_of(cluster[0].view(), 3, 1, 7);
  const auto other = request_of(cluster[0].view(), 3, 1, 8);
  cluster[3].alive = false;
  cluster[0].receive(actor_number(4), brb::equivocation{one->header, one->seal, other->header, other->seal});
  CHECK(size_after_a_while() == 3);
}

TEST_CASE_METHOD(group_of_four, "approvals: the lists of others are checked and limited",
                 "[unit][membership]") {
  const auto group = *cluster[0].view().group;
  auto own = signed_by(3, leave_of(2));
  CHECK(refusals_of(open_approvals{group, {signed_by(4, leave_of(2))}}, 4) ==
        reasons(membership_errc::non_member));
  CHECK(refusals_of(open_approvals{group, {signed_by(1, leave_of(2))}}) ==
        reasons(membership_errc::signature));
  CHECK(refusals_of(open_approvals{group, std::vector(approvals_max + 1, own)}) ==
        reasons(agreement_codec_errc::too_many));
  CHECK(refusals_of(proposal(leave_of(2), std::vector(approvals_max + 1, own))) ==
        reasons(agreement_codec_errc::too_many));
  CHECK(refusals_of(open_approvals{group, std::vector(approvals_max, own)}).empty());
  CHECK(cluster[0].view().requests.at(leave_of(2)).size() == 1);
  own.seal[0] ^= 1;
  CHECK(refusals_of(open_approvals{group, {own}}) == reasons(membership_errc::signature));
  cluster[0].driver().holds_jobs = true;
  for (std::size_t waiting = 0; waiting < approval_checks_max; ++waiting)
    CHECK(refusals_of(open_approvals{group, {own}}).empty());
  CHECK(refusals_of(open_approvals{group, {own}}) == reasons(membership_errc::overloaded));
}

TEST_CASE("approvals: the oldest of too many requests is dropped", "[unit][membership]") {
  agreement_cluster cluster{11 + approvals_max, 4, 1, type_with(true)};
  for (std::size_t joiner = 10; joiner < cluster.size(); ++joiner)
    REQUIRE(cluster[0].join(joiner).empty());
  CHECK(cluster[0].memory().own_approvals.size() == approvals_max);
  CHECK(cluster[0].memory().own_approvals.front().change.who == actor_number(11));
}

TEST_CASE("approvals: under both rules, a change that cannot be stored fails", "[unit][membership]") {
  agreement_cluster cluster{5, 4, 1, type_with(GENERATE(true, false))};
  cluster[0].driver().store_fails = true;
  CHECK((GENERATE(true, false) ? cluster[0].leave(0) : cluster[0].join(4)) == "StoreFailed");
  CHECK(cluster.queued() == 0);
}

TEST_CASE_METHOD(group_of_four, "approvals: a member cannot block the vote with a padded ballot",
                 "[unit][membership]") {
  const crafted_votes by;
  const auto wish = [&](std::uint64_t window) {
    return proposal(leave_of(3), {signed_by(3, leave_of(3), 1, window)});
  };
  const auto padded = reasons(membership_errc::invalid_ballot);
  CHECK(refusals_of(by.merge(3, {by.merge(3, {by.merge(3, {wish(1)})})})) == padded);
  CHECK(refusals_of(by.merge(3, {wish(1), wish(2)})) == padded);
  CHECK(refusals_of(by.ballot(3, ballot_kind::merge, {wish(1)},
                              {crafted_votes::fault(by.merge(3, {wish(1)}), by.merge(3, {wish(2)}))})) ==
        padded);
  cluster[3].alive = false;
  cluster[0].join(4);
  cluster[1].join(4);
  CHECK(size_after_a_while() == 5);
}

TEST_CASE_METHOD(group_of_four, "approvals: a request that trust has settled stays closed",
                 "[unit][membership]") {
  cluster[0].join(4);
  cluster.run();
  for (std::size_t node = 0; node < 4; ++node) {
    cluster[node].trust(4);
    cluster[node].untrust(4);
  }
  cluster.restart(0);
  cluster[3].join(4);
  CHECK(size_after_a_while() == 4);
}

TEST_CASE_METHOD(group_of_four, "approvals: untrust ends a vote that waits for a lost approver",
                 "[unit][membership]") {
  cluster[3].join(4);
  cluster.run();
  cluster[2].alive = cluster[3].alive = false;
  cluster[0].join(4);
  REQUIRE(size_after_a_while() == 4);
  for (const std::size_t node : {0U, 1U})
    for (const std::size_t lost : {2U, 3U})
      cluster[node].untrust(lost);
  CHECK(size_after_a_while() == 3);
}

} // namespace approvals_test

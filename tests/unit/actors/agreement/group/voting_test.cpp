// SPDX-License-Identifier: BSD-3-Clause
// One voter: its commands, every error of a vote, faulty and silent voters, and its limits. Cases with
// underscores in their names are those of brb_membership and sn_consensus.
#include "actors/agreement/group/voting.hpp"

#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace voting_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::membership;
using namespace std::chrono_literals;
using enum membership_errc;

namespace {

const crafted_votes of_three{3};
const crafted_votes of_four{4};
const crafted_votes of_six{6};
const std::set only_three{actor_number(3)};
constexpr auto too_few = super_majority_ballot_is_not_super_majority;
constexpr auto incompatible = existing_vote_incompatible_with_new_vote;
using outcome = std::optional<membership_errc>;

struct voter {
  /// Continues from `records`.
  explicit voter(std::size_t members, std::size_t self = 0, const std::vector<bytes>& records = {})
    : node(self, view_of(members)) {
    for (const auto& record : records)
      node.memory->remember(*decode_promise(record, cluster_network));
    machine.emplace(node.shared(), joiners);
  }

  /// If the joiner is asked, it agrees.
  outcome propose(const reconfig& change) {
    std::vector<outcome> results;
    machine->propose(change, [&](outcome wrong) { results.push_back(wrong); });
    for (const auto& [to, request] : node.sent<consent_request>()) {
      ++consents_asked;
      joiners.on_answer(to, {request.group, consent_by(to, request.group, request.first)});
    }
    node.settle();
    REQUIRE(results.size() == 1);
    return results[0];
  }
  outcome join(std::size_t who) { return propose({change_kind::join, actor_number(who)}); }
  outcome leave(std::size_t who) { return propose({change_kind::leave, actor_number(who)}); }

  /// Returns why it was refused. By default it comes from its voter.
  outcome give(const signed_vote_ptr& vote, std::optional<std::size_t> from = {}) {
    machine->on_vote(from ? actor_number(*from) : vote->voter, vote);
    const auto refused = node.refused();
    REQUIRE(refused.size() <= 1);
    return refused.empty() ? outcome{} : std::get<membership_errc>(refused[0]);
  }
  signed_vote_ptr vote_of(std::size_t who) const {
    const auto found = std::ranges::find(node.view.in_progress, actor_number(who), &signed_vote::voter);
    REQUIRE(found != node.view.in_progress.end());
    return *found;
  }
  std::size_t votes_sent() { return node.sent<signed_vote_ptr>().size(); }

  machine_driver node;
  consents joiners{node.shared()};
  std::optional<voting> machine;
  std::size_t consents_asked = 0;
};

/// Node 0 and three others support one leave, 4 supports another, and 5 is silent.
struct stalled : voter {
  stalled() : voter(6) { renew({1, 2, 3, 4}); }

  void renew(std::initializer_list<std::size_t> voters) {
    for (const auto one : voters)
      give(of_six.leave(one, one == 4 ? 4 : 3));
  }
  /// These voters repeat their first votes, and then node 0 resends its own.
  void resend(std::initializer_list<std::size_t> renewing, int times = 1) {
    for (; times > 0; --times) {
      renew(renewing);
      node.pass(interval);
      interval = std::min(2 * interval, node.options.resend_max);
    }
  }
  bool has_merged() const { return vote_of(0)->changes.size() == 2; }

  duration interval = node.options.vote_resend_first;
};

} // namespace

// ---- commands

TEST_CASE("voting group: proposals are refused by name", "[unit][membership]") {
  CHECK(voter{3, 5}.join(5) == non_member);
  CHECK(voter{0}.join(0) == no_members);
  voter full{7};
  CHECK(full.join(8) == members_at_capacity);
  CHECK_FALSE(full.leave(2));
  CHECK(full.join(8) == members_at_capacity);
}

TEST_CASE("voting group: a peer whose identity is not Ed25519 cannot vote", "[unit][membership]") {
  bytes hash(34, 1); // of a longer key, such as RSA
  hash[0] = 0x12;
  hash[1] = 0x20;
  const reconfig change{change_kind::join, *peer_id::from_multihash(hash)};
  voter at{1};
  CHECK(at.machine->force(change) == not_an_actor);
  CHECK(at.propose(change) == not_an_actor);
}

TEST_CASE("voting group: reject_changing_reconfig_when_one_is_in_progress", "[unit][membership]") {
  voter at{3};
  CHECK_FALSE(at.join(3));
  CHECK(at.join(4) == incompatible);
}

TEST_CASE("membership suite: reject_new_join_if_we_are_at_capacity", "[unit][membership]") {
  voter at{8};
  CHECK(at.join(8) == members_at_capacity);
  CHECK(at.give(crafted_votes{8}.join(1, 8)) == members_at_capacity);
  CHECK_FALSE(at.leave(7));
}

TEST_CASE("membership suite: the limit of members can be set per group", "[unit][membership]") {
  for (const std::size_t limit : {3u, 5u})
    for (const auto members : {limit - 1, limit}) {
      voter at{members};
      at.node.options.members_soft_max = limit;
      CHECK(at.join(20) == (members < limit ? outcome{} : members_at_capacity));
    }
}

TEST_CASE("membership suite: reject_join_if_actor_is_already_a_member", "[unit][membership]") {
  voter at{3};
  CHECK(at.join(1) == join_request_for_existing_member);
  CHECK(at.give(of_three.join(1, 2)) == join_request_for_existing_member);
}

TEST_CASE("membership suite: reject_leave_if_actor_is_not_a_member", "[unit][membership]") {
  voter at{3};
  CHECK(at.leave(3) == leave_request_for_non_member);
  CHECK(at.give(of_three.leave(1, 3)) == leave_request_for_non_member);
}

TEST_CASE("voting group: a join without an answer casts no vote and blocks no other command",
          "[unit][membership]") {
  voter at{3};
  outcome result;
  at.machine->propose({change_kind::join, actor_number(4)}, [&](outcome wrong) { result = wrong; });
  CHECK(at.node.sent<consent_request>().size() == 1);
  at.node.pass(consent_timeout);
  CHECK(result == join_without_consent);
  CHECK(at.node.signatures_made == 0);
  CHECK_FALSE(at.leave(2));
}

TEST_CASE("voting group: a consent is used again if the proposal did not win", "[unit][membership]") {
  voter at{4};
  CHECK_FALSE(at.join(6));
  CHECK_FALSE(at.give(of_four.decision({1, 2, 3}, 5)));
  CHECK_FALSE(at.join(6));
  CHECK(at.consents_asked == 1);
  CHECK_FALSE(at.give(crafted_votes{4, 2}.decision({1, 2, 3, 5}, 6)));
  CHECK_FALSE(at.joiners.held(actor_number(6))); // it is good for one join
}

TEST_CASE("voting group: a vote is sent only after it is signed and stored", "[unit][membership]") {
  voter at{3};
  at.node.holds_jobs = at.node.holds_writes = true;
  bool is_cast = false;
  at.machine->propose({change_kind::leave, actor_number(2)}, [&](outcome wrong) { is_cast = !wrong; });
  CHECK(at.join(3) == vote_in_progress);
  CHECK(at.node.writes.empty());
  CHECK_FALSE(is_cast);
  at.node.answer_job();
  CHECK(is_cast);
  at.machine->resend();
  CHECK(at.votes_sent() == 0);
  SECTION("stored") {
    at.node.answer_write();
  }
  SECTION("refused by the log, it still binds") {
    at.node.answer_write(false);
    CHECK(at.leave(1) == incompatible);
    CHECK(at.votes_sent() == 0);
    at.node.pass(brb::write_retry);
    at.node.answer_write();
  }
  CHECK(at.votes_sent() >= 2);
  CHECK(at.node.records.size() == 1);
  CHECK(at.node.view.in_progress.size() == 1);
}

TEST_CASE("voting group: a vote is resent at growing intervals and to a member that connects",
          "[unit][membership]") {
  voter at{3};
  CHECK_FALSE(at.leave(2));
  CHECK(at.votes_sent() == 2);
  for (const auto interval : {1s, 2s, 4s, 8s, 16s, 30s, 30s}) {
    at.node.pass(interval - 1ms);
    CHECK(at.votes_sent() == 0);
    at.node.pass(1ms);
    CHECK(at.votes_sent() == 2);
    CHECK(at.node.take<brb::behind>().size() == 1);
  }
  at.machine->on_connected(actor_number(1));
  at.machine->on_connected(actor_number(9));
  CHECK(at.votes_sent() == 1);
  voter restarted{3, 0, at.node.records};
  restarted.node.pass(1s);
  CHECK(restarted.votes_sent() == 2);
  CHECK(restarted.leave(1) == incompatible);
}

// ---- votes of others

TEST_CASE("voting group: votes of others are refused by name", "[unit][membership]") {
  voter at{3};
  CHECK(at.give(crafted_votes{3, 0}.join(1, 5)) == vote_not_for_next_generation);
  CHECK(at.give(crafted_votes{1}.join(1, 5)) == foreign_group);
  CHECK(at.give(of_three.merge(1, {crafted_votes{2}.join(2, 4)})) == foreign_group);
  CHECK(at.give(of_three.merge(1, {crafted_votes{3, 2}.join(2, 4)})) == merged_votes_must_be_from_same_gen);
  CHECK(at.give(of_three.majority(1, {of_three.join(1, 5), of_three.join(2, 5)})) == too_few);
  CHECK(at.node.view.in_progress.empty());
  CHECK(voter{0}.give(of_three.join(1, 5)) == no_members);
}

TEST_CASE("membership suite: reject_vote_from_non_member", "[unit][membership]") {
  CHECK(voter{3}.give(of_three.join(4, 5)) == non_member);
}

TEST_CASE("membership suite: handle_vote_rejects_packet_from_previous_gen", "[unit][membership]") {
  voter at{3};
  CHECK_FALSE(at.give(of_three.decision({1, 2, 0}, 3)));
  CHECK(at.give(of_three.join(1, 4)) == vote_not_for_next_generation);
  CHECK(at.node.view.in_progress.empty());
}

TEST_CASE("membership suite: reject_votes_with_invalid_signatures", "[unit][membership]") {
  voter at{3};
  const auto forged = crafted_votes::forged(of_three.join(1, 4));
  CHECK(at.give(forged) == membership_errc::signature);
  CHECK(at.give(of_three.majority(2, {forged, of_three.join(2, 4), of_three.join(0, 4)})) ==
        membership_errc::signature);
  CHECK(at.node.view.in_progress.empty());
}

TEST_CASE("voting group: a known vote with another signature is checked again", "[unit][membership]") {
  voter at{4};
  const auto honest = of_four.join(1, 5);
  CHECK_FALSE(at.give(honest));
  CHECK(at.give(of_four.merge(3, {crafted_votes::forged(honest), of_four.join(3, 6)})) ==
        membership_errc::signature);
  for (const auto& vote : at.node.view.in_progress)
    CHECK(vote->seal == stub_sign(vote->voter, vote->id));
}

TEST_CASE("voting group: a join without a valid consent is refused by name", "[unit][membership]") {
  voter at{3};
  const auto joiner = actor_number(4);
  const auto with = [&](const std::optional<join_consent>& consent) {
    return at.give(of_three.proposal(1, {change_kind::join, joiner}, consent));
  };
  const auto group = of_three.group();
  CHECK(with(std::nullopt) == join_without_consent);
  CHECK(with(consent_by(joiner, group, generation{2})) == join_without_consent);
  CHECK(with(consent_by(joiner, group, generation{1}, consent_window_max + 1)) == join_without_consent);
  auto stretched = consent_by(joiner, group);
  stretched.last = stretched.last.next();
  CHECK(with(stretched) == membership_errc::signature);
  CHECK(with(consent_by(joiner, of_four.group())) == membership_errc::signature);
  CHECK(at.node.view.in_progress.empty());
  CHECK_FALSE(with(consent_by(joiner, group, generation{1}, consent_window_max)));
  CHECK_FALSE(at.node.view.in_progress.empty());
}

TEST_CASE("consensus suite: filter to the latest vote of each voter", "[unit][membership]") {
  voter at{4};
  const auto early = of_four.join(1, 5);
  const auto late = of_four.merge(1, {early, of_four.join(2, 6)});
  at.give(late);
  at.give(early);
  CHECK(std::ranges::count(at.node.view.in_progress, actor_number(1), &signed_vote::voter) == 1);
  CHECK(at.vote_of(1)->id == late->id);
}

TEST_CASE("consensus suite: validate super majority proposals", "[unit][membership]") {
  voter at{4};
  const std::vector three{of_four.join(1, 5), of_four.join(2, 5), of_four.join(3, 5)};
  CHECK(at.give(of_four.majority(1, {three[0], three[1]})) == too_few);
  CHECK(at.give(of_four.majority(1, {three[0], three[1], of_four.join(3, 6)})) == too_few);
  CHECK(at.give(of_four.majority(1, {of_four.majority(1, three)})) == too_few);
  CHECK_FALSE(at.give(of_four.majority(1, three)));
}

TEST_CASE("voting group: B11 a ballot that counts one voter twice is no super majority",
          "[unit][membership]") {
  const auto once = of_three.join(1, 4);
  CHECK(voter{3}.give(of_three.majority(1, {once, of_three.merge(1, {once}), of_three.join(2, 4)})) ==
        too_few);
}

// ---- decisions

TEST_CASE("voting group: a ballot that shows a decision of too few or of another generation decides nothing",
          "[unit][membership]") {
  voter at{3};
  const auto all = of_three.decision({1, 2, 0}, 4)->nested;
  CHECK(at.give(of_three.majority(1, {all[0], all[1]})) == too_few);
  CHECK(at.give(of_three.majority(1, crafted_votes{3, 2}.decision({1, 2, 0}, 4)->nested)) ==
        merged_votes_must_be_from_same_gen);
  CHECK(at.node.view.gen == generation{0});
}

TEST_CASE("voting group: B12 a proven decision stands against an equivocating voter's other vote",
          "[unit][membership]") {
  voter at{3};
  at.give(of_three.join(2, 3)); // the third voter tells node 0 3, and the others 4
  CHECK_FALSE(at.give(of_three.decision({1, 2, 0}, 4)));
  CHECK(at.node.view.is_member(actor_number(4)));
  CHECK_FALSE(at.node.view.is_member(actor_number(3)));
}

TEST_CASE("consensus suite: a decision of the network stands against our own other vote",
          "[unit][membership]") {
  voter at{4};
  CHECK_FALSE(at.join(6));
  CHECK_FALSE(at.give(of_four.decision({1, 2, 3}, 5)));
  CHECK(at.node.view.is_member(actor_number(5)));
  CHECK_FALSE(at.node.view.is_member(actor_number(6)));
}

TEST_CASE("voting group: a member that lags is told a decision once", "[unit][membership]") {
  voter at{4};
  at.give(of_four.decision({1, 2, 3}, 4));
  for (int i = 0; i < 5; ++i)
    at.give(of_four.join(3, 4));
  CHECK(at.votes_sent() == 1);
  at.give(of_four.join(3, 4), 4); // not a member at that time
  CHECK(at.votes_sent() == 0);
  at.machine->on_connected(actor_number(3));
  at.give(of_four.join(3, 4));
  CHECK(at.votes_sent() == 1);
}

TEST_CASE("voting group: a decision that comes too early waits for the one before it", "[unit][membership]") {
  voter at{1, 2};
  CHECK_FALSE(at.give(crafted_votes{1, 2}.decision({0, 1}, 2)));
  CHECK(at.node.take<brb::behind>().size() == 1);
  CHECK_FALSE(at.give(crafted_votes{1}.decision({0}, 1)));
  CHECK(at.node.view.voters() == view_of(3).voters());
}

// ---- voters that contradict themselves (defect B12)

TEST_CASE("voting group: a faulty voter is reported and its later votes are refused", "[unit][membership]") {
  voter at{4};
  CHECK_FALSE(at.give(of_four.join(3, 5)));
  CHECK(at.give(of_four.join(3, 6)) == incompatible);
  CHECK(at.give(of_four.leave(3, 1)) == voter_changed_mind);
}

TEST_CASE("voting group: a ballot that nests two proposals of its own voter is refused",
          "[unit][membership]") {
  CHECK(voter{3}.give(of_three.merge(2, {of_three.join(1, 5), of_three.join(2, 4), of_three.join(2, 5)})) ==
        voter_changed_mind);
}

TEST_CASE("voting group: faulty_votes_do_not_count for either of the sets", "[unit][membership]") {
  voter at{4};
  at.give(of_four.join(3, 5)); // 0 adopts it
  at.give(of_four.join(3, 6));
  CHECK(at.node.view.faulty == only_three);
  at.give(of_four.join(1, 6));
  CHECK_FALSE(is_binding(*at.vote_of(0)));
  CHECK(at.node.view.gen == generation{0});
}

TEST_CASE("voting group: a faulty node that deceives an honest one is exposed by that one's ballot",
          "[unit][membership]") {
  voter at{4};
  at.give(of_four.join(3, 5));
  // The deceived voter is not blamed.
  CHECK_FALSE(at.give(of_four.merge(1, {of_four.join(1, 6), of_four.join(3, 6)})));
  CHECK(at.node.view.faulty == only_three);
}

TEST_CASE("voting group: a ballot that accuses an honest voter is refused", "[unit][membership]") {
  voter at{4};
  const auto first = of_four.join(2, 5);
  const auto accusation = crafted_votes::fault(first, of_four.merge(2, {first, of_four.join(1, 6)}));
  CHECK(at.give(of_four.ballot(3, ballot_kind::merge, {of_four.join(3, 5)}, {accusation})) == invalid_fault);
  CHECK(at.node.view.faulty.empty());
}

TEST_CASE("voting group: with a proven equivocator a super majority needs one honest vote less",
          "[unit][membership]") {
  const auto proof = crafted_votes::fault(of_four.join(3, 5), of_four.join(3, 6));
  const std::vector two{of_four.join(1, 5), of_four.join(2, 5)};
  voter at{4};
  CHECK(at.give(of_four.majority(1, two)) == too_few);
  // The equivocator's own vote does not count beside the proof.
  CHECK(at.give(of_four.majority(1, {two[0], of_four.join(3, 5)}, {proof})) == too_few);
  CHECK_FALSE(at.give(of_four.majority(1, two, {proof})));
  CHECK(at.node.view.gen == generation{1}); // together with 0's own ballot it is decided
}

TEST_CASE("voting group: after a restart the own vote still has the proof", "[unit][membership]") {
  voter at{4};
  at.give(of_four.join(3, 5));
  at.give(of_four.join(3, 6));
  at.give(of_four.join(1, 5)); // with 0's own vote it is a super majority, sent with the proof
  CHECK(voter{4, 0, at.node.records}.node.view.faulty == only_three);
}

// ---- silent voters

TEST_CASE("voting group: a race that only a silent member could end is merged once a quorum waits",
          "[unit][membership]") {
  stalled at;
  at.resend({1, 2, 3, 4}, 4); // 15 s
  CHECK_FALSE(at.has_merged());
  at.resend({1, 2, 3, 4});
  CHECK(at.has_merged());
}

TEST_CASE("voting group: proposing the same again and again does not wait for a silent member",
          "[unit][membership]") {
  stalled at;
  for (int i = 0; i < 5; ++i) {
    CHECK_FALSE(at.leave(3));
    at.resend({1, 2, 3, 4});
  }
  CHECK(at.has_merged());
}

TEST_CASE("voting group: nothing is merged without a quorum that repeats its votes", "[unit][membership]") {
  stalled at;
  at.resend({1, 2, 3}, 8); // the others may be bound by now, and unreachable
  CHECK_FALSE(at.has_merged());
  at.resend({1, 2, 3, 4});
  CHECK(at.has_merged());
}

TEST_CASE("voting group: a vote that changes between two resends delays the merge", "[unit][membership]") {
  stalled at;
  at.resend({1, 2, 3, 4}, 4);
  for (const bool unchanged : {false, true}) {
    at.give(of_six.merge(4, {of_six.leave(4, 4), of_six.leave(1, 3)}));
    at.resend({1, 2, 3});
    CHECK(at.has_merged() == unchanged);
  }
}

TEST_CASE("voting group: a voter bound by a super-majority ballot does not merge while it waits",
          "[unit][membership]") {
  stalled at;
  at.give(of_six.leave(5, 3));
  REQUIRE(is_binding(*at.vote_of(0)));
  for (int i = 0; i < 7; ++i) {
    // Four now support the first set, which is no quorum, but can still win.
    at.give(of_six.merge(1, {of_six.leave(1, 3), of_six.leave(4, 4)}));
    at.resend({2, 3, 4});
  }
  CHECK_FALSE(at.has_merged());
}

// ---- limits

TEST_CASE("voting group: votes of later generations wait up to a limit and are then refused",
          "[unit][membership]") {
  voter at{3};
  for (std::size_t i = 0; i < waiting_votes_max; ++i)
    CHECK_FALSE(at.give(crafted_votes{3, 2 + i}.join(1, 5)));
  CHECK(at.give(crafted_votes{3, 2 + waiting_votes_max}.join(1, 5)) == vote_not_for_next_generation);
  CHECK_FALSE(at.give(crafted_votes{3, 2}.join(1, 5))); // it replaces the farthest
}

TEST_CASE("voting group: at most 64 votes wait for their signatures", "[unit][membership]") {
  voter at{3};
  at.node.holds_jobs = true;
  for (std::size_t i = 0; i < waiting_votes_max; ++i)
    CHECK_FALSE(at.give(of_three.join(1, 10 + i)));
  CHECK(at.give(of_three.join(1, 99)) == membership_errc::overloaded);
  at.node.holds_jobs = false;
  at.node.settle();
  CHECK(at.node.signatures_checked == 2 * waiting_votes_max); // each also contains the joiner's consent
}

TEST_CASE("voting group: each distinct vote is verified once", "[unit][membership]") {
  voter at{3};
  const std::vector two{of_three.join(1, 5), of_three.join(2, 4)};
  at.give(two[0]);
  at.give(two[1]);
  CHECK(at.node.signatures_checked == 4); // two votes and two consents
  at.give(of_three.merge(1, two));
  CHECK(at.node.signatures_checked == 5);
}

TEST_CASE("voting group: the last 4096 valid signatures are remembered", "[unit][membership]") {
  voter at{3};
  for (std::size_t i = 0; i <= verified_cache_max; ++i)
    at.give(of_three.leave(1, 10 + i));
  at.give(of_three.leave(1, 11));
  CHECK(at.node.signatures_checked == verified_cache_max + 1);
  at.give(of_three.leave(1, 10));
  CHECK(at.node.signatures_checked == verified_cache_max + 2);
}

TEST_CASE("voting group: nothing changes the members while the journal is full", "[unit][membership]") {
  voter at{1, 5};
  at.node.holds_writes = true;
  const reconfig change{change_kind::leave, actor_number(7)};
  for (std::size_t i = 0; i < brb::unsynced_max; ++i)
    CHECK_FALSE(at.machine->force(change));
  CHECK(at.machine->force(change) == membership_errc::overloaded);
  CHECK(at.join(1) == membership_errc::overloaded);
  const auto decision = crafted_votes{1}.decision({0}, 1);
  CHECK(at.give(decision) == membership_errc::overloaded);
  CHECK(at.node.view.gen == generation{0});
  at.node.answer_write();
  CHECK_FALSE(at.give(decision));
  CHECK(at.node.view.gen == generation{1});
}

TEST_CASE("voting group: trust is refused after 256 forced changes", "[unit][membership]") {
  voter at{forced_max};
  CHECK(at.machine->force({change_kind::join, actor_number(forced_max)}) == membership_errc::overloaded);
  CHECK_FALSE(at.machine->force({change_kind::join, actor_number(3)}));
}

TEST_CASE("voting group: a lone member finishes its vote after a restart", "[unit][membership]") {
  voter before{1};
  before.join(1);
  auto records = before.node.records;
  records.resize(GENERATE(1u, 2u)); // the proposal and the super majority, but not the decision
  voter restarted{1, 0, records};
  CHECK(restarted.node.view.voters().size() == 1);
  restarted.node.pass(1s);
  CHECK(restarted.node.view.voters().size() == 2);
}

TEST_CASE("voting group: a vote ends when the silent member is untrusted", "[unit][membership]") {
  voter at{2};
  at.join(5);
  at.machine->force({change_kind::leave, actor_number(1)});
  at.node.pass(1s);
  CHECK(at.node.view.voters() == std::set{actor_number(0), actor_number(5)});
}

} // namespace voting_test

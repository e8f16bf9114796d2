// SPDX-License-Identifier: BSD-3-Clause
// Evidence against a source that signed two headers: how it is verified, stored, passed on and acted on.
#include "actors/agreement/group/accusations.hpp"

#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace accusations_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using peers = std::vector<peer_id>;

const auto other = actor_number(1);
const auto liar = actor_number(2);

/// Member 0.
struct member : machine_driver {
  explicit member(std::size_t members = 4) : machine_driver(0, view_of(members)) {}

  equivocation proof(std::size_t source = 2, std::uint64_t sequence = 1) const {
    const auto first = request_of(view, source, sequence, 1);
    const auto second = request_of(view, source, sequence, 2);
    return {first->header, first->seal, second->header, second->seal};
  }
  void sees(const equivocation& what, const peer_id& from = other) {
    machine.on_evidence(from, what);
    settle();
  }
  void moves_to(std::initializer_list<std::size_t> members) {
    view = next_generation(view, members);
    machine.on_members_changed();
  }
  peers told() {
    peers all;
    for (const auto& one : sent<equivocation>())
      all.push_back(one.to);
    return all;
  }
  peers expelled() {
    peers all;
    for (const auto& one : take<expel>())
      all.push_back(one.who);
    return all;
  }

  accusations machine{shared()};
};

} // namespace

TEST_CASE("accusations: a proof is checked, stored and forwarded, and the leave is proposed", "[unit][brb]") {
  member one;
  one.sees(one.proof());
  CHECK(one.signatures_checked == 2);
  CHECK(one.records == std::vector<bytes>{encode(promise{equivocation_promise{one.proof()}})});
  CHECK(one.told() == peers{other, actor_number(3)});
  CHECK(one.expelled() == peers{liar});
  CHECK(one.memory->evidence.contains(liar));
}

TEST_CASE("accusations: one invalid signature is charged to the sender of the proof", "[unit][brb]") {
  member one;
  auto forged = one.proof();
  (GENERATE(true, false) ? forged.first_seal : forged.second_seal)[0] ^= 1;
  one.sees(forged);
  const auto refusals = one.take<refusal>();
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].from == other);
  CHECK(refusals[0].why == refusal::reason{brb_errc::signature});
  CHECK(one.records.empty());
  CHECK(one.told().empty());
  CHECK(one.expelled().empty());
  one.sees(one.proof());
  CHECK(one.expelled() == peers{liar});
}

TEST_CASE("accusations: a proof is not sent before it is verified and stored", "[unit][brb]") {
  member one;
  one.holds_jobs = one.holds_writes = true;
  one.sees(one.proof());
  CHECK(one.writes.empty());
  CHECK(one.expelled().empty());
  one.answer_job();
  CHECK(one.told().empty());
  one.answer_write(false);
  one.pass(write_retry);
  CHECK(one.told().empty());
  one.answer_write();
  CHECK(one.records.size() == 1);
  CHECK(one.told().size() == 2);
}

TEST_CASE("accusations: one proof per source is enough", "[unit][brb]") {
  member one;
  one.machine.on_evidence(other, one.proof()); // both are verified at the same time
  one.sees(one.proof());
  one.sees(one.proof(2, 2), one.options.self);
  CHECK(one.signatures_checked == 4);
  CHECK(one.records.size() == 1);
  CHECK(one.expelled().size() == 1);
}

TEST_CASE("accusations: a leave with a vote under way is not proposed again", "[unit][brb]") {
  member one;
  one.view.in_progress = {crafted_votes{}.leave(1, 2)};
  one.sees(one.proof());
  CHECK(one.told().size() == 2);
  CHECK(one.expelled().empty());
  one.view.in_progress.clear();
  one.pass(expel_again_first);
  CHECK(one.expelled() == peers{liar});
}

TEST_CASE("accusations: the leave is proposed whenever the source is a member", "[unit][brb]") {
  member one;
  one.sees(one.proof());
  CHECK(one.expelled() == peers{liar});
  for (const duration wait :
       std::initializer_list<duration>{1s, 2s, 4s, 8s, 16s, expel_again_max, expel_again_max}) {
    one.pass(wait - 1ms);
    CHECK(one.expelled().empty());
    one.pass(1ms);
    CHECK(one.expelled() == peers{liar});
  }
  one.moves_to({0, 1, 3});
  one.pass(10min);
  CHECK(one.expelled().empty());
  one.moves_to({0, 1, 2, 3});
  CHECK(one.expelled() == peers{liar});
  one.pass(expel_again_first);
  CHECK(one.expelled() == peers{liar});
}

TEST_CASE("accusations: a node that has left proposes nothing", "[unit][brb]") {
  member one;
  const auto proof = one.proof();
  one.moves_to({1, 2, 3});
  one.sees(proof);
  CHECK(one.told().size() == 2);
  CHECK(one.expelled().empty());
}

TEST_CASE("accusations: the proof survives a restart", "[unit][brb]") {
  member one;
  one.sees(one.proof());
  machine_driver again{0, one.memory};
  accusations machine{again.shared()};
  machine.on_members_changed();
  CHECK(again.take<expel>().at(0).who == liar);
}

TEST_CASE("accusations: a returning peer is told about a source that is still a member", "[unit][brb]") {
  member one;
  one.sees(one.proof());
  one.told();
  for (const auto& peer : {other, liar, actor_number(7)})
    one.machine.on_connected(peer);
  CHECK(one.told() == peers{other});
  one.moves_to({0, 1, 3});
  one.machine.on_connected(other);
  CHECK(one.told().empty());
}

TEST_CASE("accusations: proofs about outsiders and other groups are refused by name", "[unit][brb]") {
  member one;
  one.sees(one.proof(9));
  one.sees(member{5}.proof());
  CHECK(one.signatures_checked == 0);
  CHECK(one.refused() == reasons(brb_errc::source_is_not_voting_member, brb_errc::foreign_group));
  member alone{0};
  alone.sees(one.proof());
  CHECK(alone.refused() == reasons(brb_errc::no_group));
}

TEST_CASE("accusations: at most 16 proofs are checked at once and 64 sources accused", "[unit][brb]") {
  member one{accused_max + 2};
  for (std::size_t source = 1; source <= evidence_checks_max + 1; ++source)
    one.machine.on_evidence(other, one.proof(source));
  CHECK(one.refused() == reasons(brb_errc::overloaded));
  CHECK(one.memory->evidence.size() == evidence_checks_max);
  for (std::size_t source = evidence_checks_max + 1; source <= accused_max + 1; ++source)
    one.sees(one.proof(source));
  CHECK(one.refused() == reasons(brb_errc::overloaded));
  CHECK(one.memory->evidence.size() == accused_max);
}

} // namespace accusations_test

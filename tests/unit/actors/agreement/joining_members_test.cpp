// SPDX-License-Identifier: BSD-3-Clause
// One whole replica while members come and go. It must not add locks that contradict what it has told a
// joiner, and it asks the others when somebody has left.
#include "actors/agreement/replica.hpp"
#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace joining_members_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto source = actor_number(0);
const auto founded = view_of(4);
const auto grown = next_generation(founded, {0, 1, 2, 3, 4});
const auto shrunk = next_generation(founded, {0, 1, 2});
constexpr std::size_t joiner = 4;

sealed_header lock(std::uint64_t sequence, std::uint64_t value) {
  const auto request = request_of(founded, 0, sequence, value);
  return {request->header, request->seal};
}

/// All slots are of actor 0, and were first signed in generation 0.
struct member {
  explicit member(std::size_t self, const membership::view& in = founded,
                  const std::vector<bytes>& records = {})
    : node(self, in) {
    for (const auto& record : records)
      node.memory->remember(*decode_promise(record, cluster_network));
    node.on_effect = [this](const effect& next) { whole->on_event(next); };
    node.on_flush = [this] { whole->flush(); };
    whole.emplace(node.shared());
    node.settle();
  }

  void take(std::size_t from, const packet& what) {
    whole->on_packet(actor_number(from), what);
    node.settle();
  }
  void move_to(const membership::view& next) {
    node.view = next;
    node.out.push(members_changed{});
    node.settle();
  }
  void request(std::uint64_t sequence, std::uint64_t value, const membership::view& under) {
    auto what = *request_of(founded, 0, sequence, value);
    what.gen = under.gen;
    take(0, std::make_shared<const send_message>(what));
  }
  void asked(std::size_t by, std::uint64_t gen = 1) {
    node.pass(lock_answers_apart);
    take(by, lock_query{*founded.group, source, generation{gen}});
  }
  void told(std::size_t by, std::vector<sealed_header> locks = {}) {
    take(by, std::make_shared<const lock_answer>(
               lock_answer{*founded.group, source, generation{1}, 0, std::move(locks), {}, {}}));
  }
  std::size_t echoes() { return node.sent<echo_message>().size(); }
  auto answers() { return node.sent<lock_answer_ptr>(); }

  machine_driver node;
  std::optional<replica> whole;
};

} // namespace

TEST_CASE("joining: a member tells its locks and then adds none for older generations", "[unit][brb]") {
  member at{1};
  at.request(1, 1, founded);
  at.request(2, 2, founded);
  at.take(0, certificate_packet{certificate_of(founded, request_of(founded, 0, 1, 1), {1, 2, 3})});
  REQUIRE(at.echoes() == 2);
  at.move_to(grown);
  at.asked(joiner);
  const auto answers = at.answers();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].to == actor_number(joiner));
  CHECK(answers[0].what->delivered == 1);
  CHECK(answers[0].what->proof->header == lock(1, 1).header);
  CHECK(answers[0].what->locks == std::vector{lock(2, 2)});
  at.request(3, 3, founded);
  CHECK(at.echoes() == 0);
  CHECK(at.node.refused() == reasons(brb_errc::message_from_different_generation));
  at.request(2, 2, founded); // a lock that the joiner was told
  CHECK(at.echoes() == 1);
  at.request(3, 3, grown);
  CHECK(at.echoes() == 1);

  member restarted{1, grown, at.node.records};
  restarted.request(4, 4, founded);
  CHECK(restarted.echoes() == 0);
  CHECK(restarted.node.refused() == reasons(brb_errc::message_from_different_generation));
}

TEST_CASE("joining: a lock that the joiner was not told is never echoed under an older generation",
          "[unit][brb]") {
  member at{1, grown};
  at.asked(joiner);
  at.request(1, 1, grown);
  REQUIRE(at.echoes() == 1);
  member restarted{1, grown, at.node.records};
  for (auto* one : {&at, &restarted}) {
    one->request(1, 1, founded);
    CHECK(one->echoes() == 0);
    CHECK(one->node.refused() == reasons(brb_errc::message_from_different_generation));
  }
}

TEST_CASE("joining: a slot that is being locked is either told or not locked", "[unit][brb]") {
  member at{1};
  at.node.holds_jobs = true;
  at.request(1, 1, founded); // the header is being checked
  at.move_to(grown);
  at.asked(joiner);
  CHECK(at.answers().at(0).what->locks.empty());
  at.node.holds_jobs = false;
  CHECK(at.echoes() == 0);
  CHECK(at.node.memory->of(source).locks.empty());
}

TEST_CASE("joining: only members of known generations are answered, and not too often", "[unit][brb]") {
  member at{1};
  at.asked(joiner); // it is in a later generation than we are
  CHECK(at.answers().empty());
  at.move_to(grown);
  at.asked(9);
  CHECK(at.answers().empty());
  CHECK(at.node.refused() == reasons(brb_errc::not_invited));
  at.asked(joiner);
  at.asked(joiner);
  CHECK(at.answers().size() == 2);
  at.take(joiner, lock_query{*founded.group, source, grown.gen});
  CHECK(at.answers().empty());
}

TEST_CASE("joining: locks are told only when the promise to the joiner is stored", "[unit][brb]") {
  member at{1, grown};
  at.node.store_fails = true;
  at.asked(joiner);
  CHECK(at.answers().empty());
  at.node.store_fails = false;
  at.node.pass(write_retry);
  CHECK(at.answers().size() == 1);
}

TEST_CASE("joining: when a member has left the others ask each other", "[unit][brb]") {
  member at{1};
  at.move_to(shrunk);
  CHECK(std::ranges::count(at.node.sent<lock_query>(), source, [](auto& one) { return one.what.source; }) ==
        3);
  at.request(1, 2, shrunk);
  at.told(0);
  CHECK(at.echoes() == 0);
  at.told(2, {lock(1, 1)}); // together with itself, these are three of the four members
  CHECK(at.echoes() == 0);
  CHECK(at.node.take<suspected>().size() == 1);
  CHECK(at.node.refused() == reasons(brb_errc::source_already_has_pending_msg));
  at.request(1, 1, shrunk);
  CHECK(at.echoes() == 1);
  at.request(2, 2, founded);
  CHECK(at.echoes() == 0);
  CHECK(at.node.refused() == reasons(brb_errc::message_from_different_generation));
}

TEST_CASE("joining: locks of others prove that a source contradicts our own lock", "[unit][brb]") {
  member at{1};
  at.request(1, 1, founded);
  REQUIRE(at.echoes() == 1);
  at.move_to(shrunk);
  at.told(0);
  at.told(2, {lock(1, 2)});
  CHECK(at.node.memory->evidence.contains(source));
  at.request(1, 1, shrunk);
  CHECK(at.echoes() == 0);
}

TEST_CASE("joining: answers from before a restart are not enough after a later change", "[unit][brb]") {
  member at{1, shrunk};
  at.told(0);
  at.told(2);
  REQUIRE(at.node.records.size() == 1);
  const auto second = next_generation(shrunk, {0, 1});
  member again{1, second, at.node.records};
  // With three members before, its own knowledge is enough.
  CHECK(again.node.memory->of(source).imported->gen == second.gen);
  auto records = at.node.records;
  records.insert(records.end(), again.node.records.begin(), again.node.records.end());
  const auto fourth = next_generation(next_generation(second, {0, 1, 2, 3}), {0, 1, 2});
  member last{1, fourth, records};
  last.request(1, 1, fourth);
  CHECK(last.echoes() == 0); // three of four must answer
}

TEST_CASE("joining: remaining members answer while they ask others", "[unit][brb]") {
  member at{1};
  at.request(1, 1, founded);
  at.move_to(shrunk);
  at.asked(2);
  CHECK(at.answers().at(0).what->locks == std::vector{lock(1, 1)});
}

TEST_CASE("joining: a former member echoes nothing", "[unit][brb]") {
  member at{3, shrunk};
  at.request(1, 1, founded);
  CHECK(at.echoes() == 0);
  CHECK(at.node.refused() == reasons(brb_errc::we_are_not_voting_member));
}

TEST_CASE("joining: a source only tells its own slots that are stored", "[unit][brb]") {
  member at{0};
  at.node.holds_writes = true;
  at.whole->execute(request_id{1}, {{"add", {"1"}}}, answer_when::promised);
  at.node.settle();
  at.move_to(grown);
  at.asked(joiner);
  CHECK(at.answers().empty());
  at.node.holds_writes = false;
  CHECK(at.answers().at(0).what->locks == std::vector{lock(1, 1)});
}

} // namespace joining_members_test

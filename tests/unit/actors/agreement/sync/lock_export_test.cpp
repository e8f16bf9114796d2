// SPDX-License-Identifier: BSD-3-Clause
// A member that is asked for its locks: whom it answers and when, and what it promises with the answer.
#include "actors/agreement/sync/lock_export.hpp"

#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace lock_export_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

const auto source = actor_number(0);
const auto four = view_of(4);
const auto five = next_generation(four, {0, 1, 2, 3, 4});
const auto six = next_generation(five, {0, 1, 2, 3, 4, 5});

send_ptr request(std::uint64_t sequence) {
  return request_of(four, 0, sequence, sequence);
}
certificate_ptr proof(std::uint64_t sequence) {
  return certificate_of(four, request(sequence), {0, 2, 3});
}
std::vector<sealed_header> lock(std::uint64_t sequence) {
  return {{request(sequence)->header, request(sequence)->seal}};
}
lock_query query(std::uint64_t gen) {
  return {*four.group, source, generation{gen}};
}

/// The only answer that was sent since the last call.
lock_answer told_to(std::size_t member, machine_driver& by) {
  const auto answers = by.sent<lock_answer_ptr>();
  REQUIRE(receivers_of(answers) == actor_numbers({member}));
  return *answers[0].what;
}

} // namespace

TEST_CASE("lock export: a member tells its locks and then adds none for older generations", "[unit][brb]") {
  replica_driver node{1, four};
  node.receive(0, request(1));
  node.receive(0, request(2));
  node.receive(0, proof(1));
  node.change_view(five);
  node.receive(4, query(1));
  const auto told = told_to(4, node);
  CHECK(told.gen == five.gen);
  CHECK(told.delivered == 1);
  CHECK(told.proof->header == request(1)->header);
  CHECK(told.locks == lock(2));
  node.effects.clear();
  node.receive(0, request(3));
  CHECK(node.refused() == reasons(brb_errc::message_from_different_generation));
  node.receive(0, request(2));
  node.receive(0, asked_under(1, request(3)));
  CHECK(node.sent<echo_message>().size() == 2);
  replica_driver restarted{1, node.memory_from_log(four)}; // even without the vote about the joiner
  restarted.receive(0, request(4));
  CHECK(restarted.refused() == reasons(brb_errc::message_from_different_generation));
  CHECK(restarted.sent<echo_message>().empty());
}

TEST_CASE("lock export: a slot that was not told because it was being verified is not locked",
          "[unit][brb]") {
  replica_driver node{1, four};
  node.holds_jobs = true;
  node.receive(0, request(1));
  node.change_view(five);
  node.receive(4, query(1));
  CHECK(told_to(4, node).locks.empty());
  node.answer_job();
  CHECK(node.refused() == reasons(brb_errc::message_from_different_generation));
  CHECK(node.sent<echo_message>().empty());
  CHECK(node.memory->of(source).locks.empty());
}

TEST_CASE("lock export: the answer leaves only when its promise and its locks are stored", "[unit][brb]") {
  const std::size_t self = GENERATE(0u, 1u);
  replica_driver node{self, five};
  node.store_fails = true;
  if (self == 0)
    node.replica.execute(request_id{1}, {{"add", {"1"}}}, answer_when::promised);
  else
    node.receive(0, request(1));
  node.settle();
  node.receive(4, query(1));
  CHECK(node.sent<lock_answer_ptr>().empty());
  node.store_fails = false;
  node.pass(write_retry);
  CHECK(told_to(4, node).locks.size() == 1);
  REQUIRE(node.records.size() == 2);
  CHECK(node.records[1] == encode(answered_promise{query(1)}));
}

TEST_CASE("lock export: only members are answered and only about what we know", "[unit][brb]") {
  replica_driver node{1, four};
  node.receive(4, query(1));
  CHECK(node.take<behind>().at(0).peer == actor_number(4));
  node.change_view(five);
  node.receive(9, query(1));
  node.receive(4, lock_query{group_id{9}, source, five.gen});
  node.receive(4, lock_query{*four.group, actor_number(9), five.gen});
  node.receive(4, query(0)); // nobody was a member before that
  CHECK(node.refused() ==
        reasons(brb_errc::not_invited, brb_errc::foreign_group, brb_errc::source_is_not_voting_member));
  CHECK(node.sent<lock_answer_ptr>().empty());
  CHECK(node.records.empty());
}

TEST_CASE("lock export: a member gets one answer in 100 ms and the promise is stored once", "[unit][brb]") {
  replica_driver node{1, five};
  node.receive(4, query(1));
  node.pass(lock_answers_apart - 1ms);
  node.receive(4, query(1));
  node.receive(2, query(1));
  CHECK(receivers_of(node.sent<lock_answer_ptr>()) == actor_numbers({4, 2}));
  node.pass(1ms);
  node.receive(4, query(1));
  CHECK(receivers_of(node.sent<lock_answer_ptr>()) == actor_numbers({4}));
  CHECK(node.records.size() == 1);
}

TEST_CASE("lock export: a joiner imports and catches up first and then passes the locks on", "[unit][brb]") {
  const std::uint64_t delivered = GENERATE(0u, 1u);
  const lock_answer earlier{*four.group, source, five.gen, delivered, lock(2), delivered ? proof(1) : nullptr,
                            {}};
  replica_driver node{4, six};
  node.receive(5, query(2));
  for (const auto from : {1u, 2u, 3u}) {
    CHECK(node.sent<lock_answer_ptr>().empty());
    node.receive(from, std::make_shared<const lock_answer>(earlier));
  }
  if (delivered > 0) {
    CHECK(node.sent<lock_answer_ptr>().empty());
    node.receive(0, proof(1));
  }
  const auto told = told_to(5, node);
  CHECK(told.locks == lock(2));
  CHECK(told.delivered == delivered);
  node.receive(0, proof(1));
  node.receive(0, proof(2));
  node.receive(3, query(2));
  CHECK(told_to(3, node).locks.empty());
}

TEST_CASE("lock export: after a leave all earlier members answer while they ask others", "[unit][brb]") {
  replica_driver node{GENERATE(1u, 3u), four};
  node.receive(0, request(1));
  node.change_view(next_generation(four, {0, 1, 2}));
  node.receive(2, query(1));
  CHECK(told_to(2, node).locks == lock(1));
}

TEST_CASE("lock export: the checkpoint stands in for a certificate that is gone", "[unit][brb]") {
  replica_driver node{1, five};
  const auto base = checkpoint_of(four, 0, 6, {0, 2, 3});
  node.memory->rebase(base);
  node.receive(4, query(1));
  const auto told = told_to(4, node);
  CHECK(told.delivered == 6);
  CHECK_FALSE(told.proof);
  CHECK(told.base == base.proof);
}

} // namespace lock_export_test

// SPDX-License-Identifier: BSD-3-Clause
// The journal: when records go to the log, what waits for them, and what happens if the log refuses them.
#include "actors/agreement/journal.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace journal_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

const auto four = view_of(4);

promise lock(std::uint64_t sequence) {
  return lock_promise{*request_of(four, 0, sequence, sequence)};
}
promise delivery(std::uint64_t sequence) {
  return delivered_promise{certificate_of(four, request_of(four, 0, sequence, sequence), {0, 2, 3})};
}
stable_checkpoint checkpoint_at(std::uint64_t sequence) {
  return checkpoint_of(four, 0, sequence, {0, 2, 3});
}

/// The test answers each write.
struct writer : machine_driver {
  template <class Start = membership::view>
  explicit writer(Start from = four) : machine_driver(1, std::move(from)) {
    holds_writes = true;
  }

  /// The records of the only write that is under way.
  std::vector<bytes> writing() {
    settle();
    REQUIRE(writes.size() <= 1);
    return writes.empty() ? std::vector<bytes>{} : std::get<persist>(writes.front()).records;
  }
  void send(std::uint64_t mark) { journal.send_when_synced(actor_number(0), state_request{{}, mark}); }
  std::vector<std::uint64_t> left() {
    std::vector<std::uint64_t> marks;
    for (const auto& one : sent<state_request>())
      marks.push_back(one.what.offset);
    return marks;
  }
};

using marks = std::vector<std::uint64_t>;

} // namespace

TEST_CASE("journal: a promise binds at once and nothing leaves before its sync", "[unit][brb]") {
  writer node;
  node.journal.write(lock(1));
  CHECK(node.memory->of(actor_number(0)).locks.contains(1));
  node.send(1);
  node.pass(1h);
  CHECK(node.left().empty());
  CHECK(node.memory->counters.unsynced == 1);
  node.answer_write();
  CHECK(node.left() == marks{1});
  CHECK(node.records == std::vector<bytes>{encode(lock(1))});
  CHECK(node.memory->counters.unsynced == 0);
}

TEST_CASE("journal: one write is under way at a time and later promises share the next", "[unit][brb]") {
  writer node;
  for (std::uint64_t sequence = 1; sequence <= 3; ++sequence) {
    node.journal.write(lock(sequence));
    node.send(sequence);
    CHECK(node.writing() == std::vector<bytes>{encode(lock(1))});
  }
  node.answer_write();
  CHECK(node.left() == marks{1});
  CHECK(node.writing() == std::vector<bytes>{encode(lock(2)), encode(lock(3))});
  node.answer_write();
  CHECK(node.left() == marks{2, 3});
  CHECK(node.writing().empty());
}

TEST_CASE("journal: a task runs later and with its own cause even if all is synced", "[unit][brb]") {
  writer node;
  std::optional<peer_id> ran_for;
  node.out.run_for({actor_number(3)},
                   [&] { node.journal.when_synced([&] { ran_for = node.out.current().peer; }); });
  CHECK_FALSE(ran_for);
  CHECK(node.writing().empty());
  CHECK(ran_for == actor_number(3));
}

TEST_CASE("journal: a write is a step in the trace of the first task that waits for it", "[unit][brb]") {
  writer node;
  const trace_context trace{1, 2, 3};
  cause of_write;
  node.on_effect = [&](const effect&) { of_write = node.out.current(); };
  node.journal.write(lock(1));
  node.out.run_for({actor_number(3), trace}, [&] { node.send(1); });
  node.settle();
  CHECK(of_write.trace == trace);
  CHECK(of_write.peer.empty());
}

TEST_CASE("journal: a repeated answer of the store confirms no other write", "[unit][brb]") {
  writer node;
  node.journal.write(lock(1));
  node.settle();
  const auto first = std::get<persist>(node.writes.at(0)).id;
  node.journal.write(lock(2));
  node.send(2);
  node.answer_write();
  node.out.on_result(persisted{first, true});
  node.out.on_result(persisted{first, false});
  CHECK(node.left().empty());
  CHECK_FALSE(node.journal.is_failing());
  node.answer_write();
  CHECK(node.left() == marks{2});
}

TEST_CASE("journal: a refused write is repeated each second and leaves no gap", "[unit][brb]") {
  writer node;
  node.journal.write(lock(1));
  node.send(1);
  node.answer_write(false);
  node.journal.write(lock(2));
  for (const bool stored : {false, true}) {
    CHECK(node.journal.is_failing());
    CHECK(node.memory->of(actor_number(0)).locks.size() == 2);
    node.pass(write_retry - 1ms);
    CHECK(node.writing().empty());
    node.pass(1ms);
    CHECK(node.writing() == std::vector<bytes>{encode(lock(1)), encode(lock(2))});
    CHECK(node.left().empty());
    node.answer_write(stored);
  }
  CHECK_FALSE(node.journal.is_failing());
  CHECK(node.left() == marks{1});
  CHECK(node.take<log_failed>().size() == 1); // not for each try
  node.journal.write(lock(3));
  node.answer_write(false);
  CHECK(node.take<log_failed>().size() == 1);
}

TEST_CASE("journal: the record of a delivery lingers until something needs a sync", "[unit][brb]") {
  writer node;
  node.journal.write(delivery(1));
  CHECK(node.memory->of(actor_number(0)).delivered() == 1);
  node.pass(delivery_linger - 1ms);
  node.journal.write(delivery(2));
  CHECK(node.writing().empty());
  SECTION("the time of the first is up") {
    node.pass(1ms);
    CHECK(node.writing().size() == 2);
  }
  SECTION("a promise") {
    node.journal.write(lock(3));
    CHECK(node.writing().size() == 3);
    node.pass(1ms);
    CHECK(node.writing().size() == 3);
  }
  SECTION("a packet") {
    node.send(1);
    CHECK(node.writing().size() == 2);
    CHECK(node.left().empty());
  }
}

TEST_CASE("journal: a delivery whose time ran out during another write is written after it", "[unit][brb]") {
  writer node;
  node.journal.write(delivery(1));
  node.settle();
  node.journal.write(lock(2));
  node.settle();
  node.journal.write(delivery(2));
  node.pass(delivery_linger);
  node.answer_write();
  node.pass(delivery_linger);
  CHECK(node.writing() == std::vector<bytes>{encode(delivery(2))});
}

TEST_CASE("journal: records that a crashed replica left unconfirmed are written again", "[unit][brb]") {
  writer crashed;
  crashed.journal.write(lock(1));
  crashed.answer_write();
  crashed.journal.write(delivery(1));
  crashed.journal.write(lock(2));
  crashed.settle();
  writer node{crashed.memory};
  CHECK(node.writing() == std::vector<bytes>{encode(delivery(1)), encode(lock(2))});
  node.send(1);
  CHECK(node.left().empty());
  node.answer_write();
  CHECK(node.left() == marks{1});
  CHECK(node.memory->unsynced.empty());
}

TEST_CASE("journal: it is full at 256 records and writes 64 at once without lingering", "[unit][brb]") {
  writer node;
  for (std::uint64_t sequence = 1; sequence <= unsynced_max; ++sequence) {
    REQUIRE_FALSE(node.journal.is_full());
    node.journal.write(delivery(sequence));
    REQUIRE(node.writing().size() == (sequence < write_records_max ? 0 : write_records_max));
  }
  CHECK(node.journal.is_full());
  node.send(1);
  for (std::size_t written = 0; written < unsynced_max; written += write_records_max) {
    CHECK(node.left().empty());
    CHECK(node.writing().size() == write_records_max);
    node.answer_write();
    CHECK_FALSE(node.journal.is_full());
  }
  CHECK(node.left() == marks{1});
}

TEST_CASE("journal: at most 4096 packets wait for a sync", "[unit][brb]") {
  writer node;
  node.journal.write(lock(1));
  for (std::uint64_t mark = 1; mark <= held_packets_max + 1; ++mark)
    node.send(mark);
  bool ran = false;
  node.journal.when_synced([&] { ran = true; }); // tasks are never dropped
  node.answer_write();
  const auto left = node.left();
  REQUIRE(left.size() == held_packets_max);
  CHECK(left.back() == held_packets_max);
  CHECK(node.memory->counters.overloaded == 1);
  CHECK(ran);
}

TEST_CASE("journal: a checkpoint is stored after the log and counts once it is stored", "[unit][brb]") {
  const std::uint64_t covered = GENERATE(1u, 5u);
  const bool stored = GENERATE(true, false);
  writer node;
  std::optional<bool> result;
  node.journal.write(delivery(1));
  node.journal.save(checkpoint_at(covered), [&](bool done) { result = done; });
  CHECK(node.writing().size() == 1);
  node.answer_write();
  CHECK(std::holds_alternative<save_checkpoint>(node.writes.at(0)));
  CHECK_FALSE(node.memory->checkpoint.proof);
  node.answer_write(stored);
  CHECK(result == stored);
  CHECK(at(node.memory->checkpoint.delivered(), actor_number(0)) == (stored ? covered : 0));
  CHECK(node.memory->of(actor_number(0)).delivered() == (stored ? covered : 1));
  const auto events = node.take<checkpointed>();
  REQUIRE(events.size() == (stored ? 1 : 0));
  if (stored)
    CHECK(events[0].fetched == (covered > 1));
}

TEST_CASE("journal: an older checkpoint never follows a newer one to the store", "[unit][brb]") {
  writer crashed;
  crashed.journal.save(checkpoint_at(5), [](bool) {});
  crashed.settle();
  writer node{crashed.memory};
  std::optional<bool> result;
  node.journal.save(checkpoint_at(4), [&](bool done) { result = done; });
  node.settle();
  CHECK(result == false);
  CHECK(node.writes.empty());
}

} // namespace journal_test

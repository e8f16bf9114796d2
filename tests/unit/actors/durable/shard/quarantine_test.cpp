// SPDX-License-Identifier: BSD-3-Clause
// Letters that are under way while processes end: which of them wait, and which become dead letters.
#include "tests/unit/actors/durable/shard/running_shard.hpp"

namespace quarantine_test {

using namespace shard_fixture;
using std::chrono::milliseconds;
using keys = std::vector<std::string>;

/// One process after the other on the same shard.
struct restarts {
  stored_shard disk;
  std::optional<running_shard> one{std::in_place, disk};
  std::uint64_t session = 1;
  std::uint64_t calls = 0;

  /// The handlers of the actors in `blocking` do not return.
  void start(std::set<std::string> blocking = {}, duration quarantine = 0s, bool has_crashed = true) {
    const auto wall_ms = one->wall_ms;
    one.emplace(disk, ++session, quarantine, kinds<adder, careful_adder>, wall_ms, std::move(blocking),
                has_crashed);
  }
  void feed(auto input) {
    one->feed(std::move(input));
    one->settle();
  }
  void pass(milliseconds time) {
    one->pass(time);
    one->settle();
    feed(lease_renewed{one->epoch, one->now + 3s});
  }
  void request(call_request what) {
    auto call = attempt_of(++calls, {});
    call.request = std::make_shared<const call_request>(std::move(what));
    one->call(std::move(call));
    one->settle();
  }
  auto suspects() const { return decode<head_record>(disk.records.at({head_prefix}))->suspects; }
  /// How long the suspect with the latest time still waits.
  milliseconds wait() const {
    auto due_ms = one->wall_ms;
    for (const auto& [id, suspect] : suspects())
      due_ms = std::max(due_ms, suspect.due_ms);
    return milliseconds{due_ms - one->wall_ms};
  }
  /// Lets three processes die while each tries the first letter of "a" alone.
  void die_three_times(const transfer& messages = from_neighbour({1})) {
    for (int ends = 0; ends < 3; ++ends) {
      start({"a"}, 10s);
      if (!messages.letters.empty())
        feed(messages);
      feed(retry_permit_given{});
      REQUIRE(one->blocked.size() == 1);
    }
  }
};

bool is_wait_after(int ends, milliseconds wait) {
  const milliseconds longest = ends >= 3 ? 1min * (1 << 2 * (ends - 3)) : 0min;
  return wait >= longest / 4 && wait <= longest;
}

TEST_CASE("quarantine: a message or timer that ends each process waits longer and longer",
          "[unit][durable]") {
  restarts all;
  const bool is_timer = GENERATE(false, true);
  if (is_timer) {
    all.request({letter_with(NoteT{"timer", 0})});
    all.one->wall_ms += 2'000;
  }
  all.die_three_times(is_timer ? transfer{} : from_neighbour({1}));
  for (int ends = 3; ends <= 5; ++ends) {
    all.start({"a"}, ends == 3 ? 10s : 0s);
    const auto wait = all.wait();
    CHECK(is_wait_after(ends, wait));
    CHECK_THAT(all.one->only<note>().text, Catch::Contains("Note of adder a waits for"));
    all.start({"a"}); // A restart neither ends the wait, nor makes it longer.
    all.pass(wait - 1ms);
    CHECK(all.one->turns == 0);
    all.pass(1ms);
    CHECK(all.one->turns == 1);
  }
  all.start();
  all.pass(all.wait());
  CHECK(all.disk.sum() == (is_timer ? 100 : 1));
  CHECK(all.disk.letters(dead_prefix).empty());
  CHECK(all.suspects().empty());
}

TEST_CASE("quarantine: a waiting message holds up only the later messages of its actor", "[unit][durable]") {
  restarts all;
  if (GENERATE(false, true)) { // The messages then share the mailbox of their kind.
    all.request({.message = {.to = {"adder", ""}}, .asks = call_request::action::pause});
    all.feed(from_neighbour({1, 2}));
    all.one->blocking = {"a"};
    all.request({.message = {.to = {"adder", ""}}, .asks = call_request::action::resume});
  }
  all.die_three_times();
  all.start();
  all.feed(from_neighbour({1, 2}));
  all.feed(from_neighbour({3}, {"adder", "b"}));
  all.request({letter_with(NoteT{"", 10})});
  CHECK(all.one->order == keys{"b", "a"});
  CHECK(all.disk.sum() == 10);
  SECTION("until an operator resumes the actor or its kind") {
    all.request({.message = {.to = {"adder", GENERATE("a", "")}}, .asks = call_request::action::resume});
    all.pass(1s);
    CHECK(all.disk.sum() == 13);
  }
  SECTION("until an operator removes it") {
    const auto key = all.disk.scan(range_of({parked_prefix}, SIZE_MAX)).records.at(0).first;
    all.request({.message = {.to = {"adder", "a"}, .tag = key}, .asks = call_request::action::remove_letter});
    all.pass(1s);
    CHECK(all.disk.sum() == 12);
  }
}

TEST_CASE("quarantine: a message that was never parked keeps its count", "[unit][durable]") {
  restarts all;
  for (int ends = 0; ends < 3; ++ends) {
    all.start({}, 10s);
    all.feed(from_neighbour({1}));
    all.one->feed(retry_permit_given{});
    all.one->end_job(); // The process dies before the turn is committed.
    REQUIRE(all.one->turns == 1);
  }
  all.start({}, 10s);
  all.feed(from_neighbour({1}));
  CHECK((all.one->turns == 0 && all.one->only<receipt>().serial == 1));
  all.pass(1min);
  CHECK(all.disk.sum() == 1);
}

TEST_CASE("quarantine: a handler that runs for 5 s is a suspect, unless its process stops in order",
          "[unit][durable]") {
  const auto runs_for = GENERATE(4s, 5s);
  const bool has_crashed = GENERATE(true, false);
  restarts all;
  for (int ends = 0; ends < 3; ++ends) {
    all.start({"a"}, 0s, has_crashed);
    all.feed(from_neighbour({1}));
    REQUIRE(all.one->blocked.size() == 1);
    all.pass(runs_for);
  }
  all.start({}, 0s, has_crashed);
  CHECK(all.disk.sum() == (runs_for == 5s && has_crashed ? 0 : 1));
  all.pass(1min);
  CHECK(all.disk.sum() == 1);
}

TEST_CASE("quarantine: only three crashes that name a message make it a dead letter", "[unit][durable]") {
  restarts all;
  all.die_three_times();
  for (int crashes = 0; crashes < 3; ++crashes) {
    all.start({"a"});
    all.pass(all.wait());
    REQUIRE(all.one->blocked.size() == 1);
    all.feed(process_crashed{all.one->blocked.front().message.get(), nullptr});
  }
  all.start();
  REQUIRE(all.disk.letters(dead_prefix).size() == 1);
  CHECK(all.disk.letters(dead_prefix).front().reason == "it has crashed the process 3 times");
  CHECK(all.suspects().empty());
}

TEST_CASE("quarantine: a long task waits longer and longer if processes keep ending while it runs",
          "[unit][durable]") {
  restarts all;
  all.request({letter_with(NoteT{"task", 0})});
  const bool has_crashed = GENERATE(true, false);
  std::string key;
  for (int ends = 0; ends <= 5; ++ends) {
    all.start({}, 0s, has_crashed);
    const auto wait = all.wait();
    CHECK(is_wait_after(has_crashed ? ends : 0, wait));
    if (wait > 0s) {
      all.pass(wait - 1ms);
      CHECK(all.one->take<task_due>().empty());
      all.pass(1ms);
    }
    key = all.one->only<task_due>().key;
    all.pass(5s);
  }
  all.feed(task_ran{key, codec<NoteT>::pack({})});
  CHECK(all.disk.letters(dead_prefix).empty());
  CHECK(all.suspects().empty());
}

TEST_CASE("quarantine: a task that ends three processes without a signal is found beside one that hangs",
          "[unit][durable]") {
  restarts all;
  all.request({letter_with(NoteT{"task", 0})});
  all.request({letter_with(NoteT{"task", 0}, {"careful", "poison"})});
  for (int starts = 0; starts < 4; ++starts) {
    all.start({}, 10s);
    REQUIRE(all.one->take<task_due>().empty());
    all.feed(retry_permit_given{});
    CHECK(all.one->only<task_due>().work->to.key == (starts == 0 ? "a" : "poison"));
    if (starts == 0)
      all.pass(10s); // The first task is cleared, as the process has survived it.
  }
  all.start();
  CHECK(all.one->only<task_due>().work->to.key == "a");
  CHECK(all.disk.letters(dead_prefix).empty());
  all.pass(1min);
  CHECK(all.one->only<task_due>().work->to.key == "poison");
}

TEST_CASE("quarantine: a task that was cleared by mistake waits, too", "[unit][durable]") {
  restarts all;
  all.request({letter_with(NoteT{"task", 0})});
  const letter other;
  all.feed(process_crashed{&other, nullptr});
  for (int ends = 0; ends <= 3; ++ends) {
    all.start();
    CHECK(all.one->take<task_due>().size() == (ends < 3 ? 1U : 0U));
  }
}

} // namespace quarantine_test

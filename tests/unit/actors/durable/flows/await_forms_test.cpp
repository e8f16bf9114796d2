// SPDX-License-Identifier: BSD-3-Clause
// Checks that each temporary object in a statement with co_await is destroyed exactly once.
// tests/durable/flow_mistakes_test.py has the forms that do not compile.
#include "actors/durable/api/test_bed.hpp"
#include "tests/unit/actors/durable/shard/running_shard.hpp"

#include <set>

namespace await_forms_test {

using namespace shard_fixture;

/// Notices a second or a missing destructor, and a copy that was made without a constructor.
struct tracked {
  static inline std::set<const tracked*> alive;
  static inline bool is_misused = false;

  tracked(const char*) { alive.insert(this); } // NOLINT(*-explicit-*): stands for a std::string
  tracked(const tracked& other) : tracked("") { is_misused |= !alive.contains(&other); }
  tracked& operator=(const tracked&) = delete;
  ~tracked() { is_misused |= alive.erase(this) == 0; }
};

struct parcel {
  tracked text;
  int number = 1;
};

parcel made() {
  return {.text = "x"};
}

std::chrono::seconds length_of(const parcel& given) {
  tracked::is_misused |= !tracked::alive.contains(&given.text);
  return std::chrono::seconds{given.number};
}

struct runner : adder {
  using takes = messages<NoteT, JobT>;
  using adder::on;
  static inline waits<> (*script)(flow<runner>&) = nullptr;
  static waits<> on(const JobT&, flow<runner>& own) { return script(own); }
};

/// The test kit replays the flow before each turn, so this also covers frames that are dropped in a wait.
int seconds_taken_by(decltype(runner::script) script) {
  runner::script = script;
  tracked::alive.clear();
  tracked::is_misused = false;
  int seconds = 0;
  {
    troupe::test::actor<runner> one;
    auto running = one.begin(JobT{});
    for (; !running.is_done() && seconds < 100; ++seconds)
      one.pass(1s);
    running.get();
  }
  CHECK(tracked::alive.empty());
  CHECK_FALSE(tracked::is_misused);
  return seconds;
}

waits<> choosing(flow<runner>& own) {
  const auto early = own.sleep(1s);
  const auto late = own.sleep(50s);
  int choices = 0;
  co_await (++choices == 1 ? early : late);
  co_await own.sleep(choices == 1 ? 2s : 50s);
}

TEST_CASE("flows: co_await takes a choice between named steps", "[unit][durable]") {
  CHECK(seconds_taken_by(choosing) == 3);
}

waits<> grouping(flow<runner>& own) {
  const std::vector steps{own.sleep(5s), own.sleep(1s)};
  co_await any(steps);
  const auto further = own.sleep(2s);
  co_await all(steps, further);
}

TEST_CASE("flows: co_await takes all() and any() of vectors", "[unit][durable]") {
  CHECK(seconds_taken_by(grouping) == 5);
}

waits<parcel> doubled(flow<runner>& own, parcel given) {
  co_await own.sleep(length_of(given));
  if (given.number == 1)
    co_return {.text = given.text, .number = 2};
  co_return parcel{.text = "y", .number = 2 * given.number};
}

waits<> nesting(flow<runner>& own) {
  const auto first = doubled(own, parcel{.text = "x"});
  co_await first;
  const auto second = doubled(own, {.text = "x", .number = first.get().number});
  co_await second;
  [[maybe_unused]] const auto unfinished = doubled(own, {.text = "x", .number = 50});
  co_await own.sleep(length_of(second.get()));
}

TEST_CASE("flows: sub-flows take and return aggregates in braces", "[unit][durable]") {
  CHECK(seconds_taken_by(nesting) == 7);
}

waits<> with_temporaries(flow<runner>& own) {
  co_await own.sleep(length_of(made()));
  co_await own.sleep(std::chrono::seconds{made().number});
  if (length_of(parcel{.text = "x"}) == 1s)
    co_await own.sleep(1s);
  for (const auto& each : std::vector{parcel{.text = "x"}, parcel{.text = "y"}})
    co_await own.sleep(length_of(each));
  std::vector<step<>> steps;
  co_await steps.emplace_back(own.sleep(length_of(made())));
  co_await (steps[0] = own.sleep(length_of(made())));
}

TEST_CASE("flows: the temporary objects around a co_await are freed once", "[unit][durable]") {
  CHECK(seconds_taken_by(with_temporaries) == 7);
}

waits<> with_values(flow<runner>& own) {
  const auto first = co_await doubled(own, {.text = "x"});
  co_await own.sleep(length_of(co_await doubled(own, first)));
}

TEST_CASE("flows: co_await has a value and needs no name", "[unit][durable]") {
  CHECK(seconds_taken_by(with_values) == 7);
}

} // namespace await_forms_test

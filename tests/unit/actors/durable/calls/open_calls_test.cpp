// SPDX-License-Identifier: BSD-3-Clause
// How calls wait, are repeated, and end: each caller gets exactly one outcome, and a true one.
#include "actors/durable/calls/open_calls.hpp"

#include "actors/durable/api/limits.hpp"

#include <catch2/catch.hpp>

namespace open_calls_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;

constexpr time_point start{1h};
constexpr channel_id channel = 5;

/// Two shards, whose actors have started.
struct calling {
  calling() {
    run = calls.begin_run(0);
    wakes.clear();
  }

  expected<void, call_error> call(duration timeout = 5s, shard_id shard = 0, std::size_t size = 0) {
    open_calls::callback done = [this](call_outcome outcome) { outcomes.push_back(std::move(outcome)); };
    auto started = calls.start(shard, {{.body = std::string(size, 'x')}}, start, timeout, done);
    if (!started && !done)
      FAIL("a refused call has lost its callback");
    return started;
  }
  void admit(std::uint64_t number) {
    calls.admit(0, channel,
                {.request = std::make_shared<const call_request>(),
                 .session = 99,
                 .number = number,
                 .lowest_open = number,
                 .deadline = start + 5s,
                 .tries = 3});
  }
  std::vector<attempt> take() {
    std::vector<attempt> taken;
    calls.take(0, run, SIZE_MAX, taken);
    return taken;
  }
  attempt hand_over() {
    std::vector<attempt> taken;
    calls.hand_over(0, channel, taken);
    return taken.at(0);
  }
  void end(const attempt& one, std::optional<call_outcome> outcome, bool is_doubtful = false) {
    calls.end(0, {one.entry, one.tries, std::move(outcome), is_doubtful});
  }
  const call_error& only_error() const {
    REQUIRE(outcomes.size() == 1);
    REQUIRE_FALSE(outcomes.front().has_value());
    return outcomes.front().error();
  }

  std::vector<shard_id> wakes;
  std::vector<time_point> alarms;
  std::vector<call_outcome> outcomes;
  std::vector<remote_answer> answers;
  open_calls calls{
    2,
    7,
    {[this](shard_id shard) { wakes.push_back(shard); }, [this](time_point at) { alarms.push_back(at); },
     [](const open_calls::callback& done, call_outcome outcome, auto) { done(std::move(outcome)); },
     [this](remote_answer answer) { answers.push_back(std::move(answer)); }}};
  std::uint64_t run = 0;
};

TEST_CASE("open_calls: one wake-up serves all waiting calls, which come in order", "[unit][durable]") {
  calling on;
  for (int count = 0; count < 3; ++count)
    REQUIRE(on.call());
  CHECK(on.wakes == std::vector<shard_id>{0});
  std::vector<attempt> taken;
  CHECK(on.calls.take(0, on.run, 2, taken));
  CHECK_FALSE(on.calls.take(0, on.run, 2, taken));
  REQUIRE(taken.size() == 3);
  for (std::size_t i = 0; i < taken.size(); ++i)
    CHECK((taken[i].session == 7 && taken[i].number == i + 1 && taken[i].lowest_open == 1));

  on.end(taken[0], "first");
  on.end(taken[0], "again");
  on.end(taken[2], "third");
  CHECK(on.outcomes.size() == 2);
  REQUIRE(on.call());
  CHECK(on.wakes.size() == 2);
  CHECK(on.take().at(0).lowest_open == 2);
}

TEST_CASE("open_calls: a lost call is repeated with its number, and as doubtful", "[unit][durable]") {
  calling on;
  REQUIRE(on.call());
  attempt first{};
  SECTION("its commit has failed") {
    first = on.take().at(0);
    on.end(first, std::nullopt, true);
  }
  SECTION("its shard has restarted") {
    first = on.take().at(0);
    const auto old_run = std::exchange(on.run, on.calls.begin_run(0));
    std::vector<attempt> taken;
    on.calls.take(0, old_run, 1, taken);
    CHECK(taken.empty());
  }
  SECTION("its channel has closed") {
    first = on.hand_over();
    on.calls.recall(channel + 1);
    CHECK(on.take().empty());
    on.calls.recall(channel);
  }
  CHECK(on.wakes.size() > 1);
  const auto second = on.take().at(0);
  CHECK((second.number == first.number && second.is_doubtful && !first.is_doubtful));
  on.end(first, "late");
  CHECK(on.outcomes.empty());
  on.end(second, "answer");
  REQUIRE(on.outcomes.size() == 1);
  CHECK(on.outcomes.front().value() == "answer");
  CHECK(on.calls.waiting_bytes() == 0);
}

TEST_CASE("open_calls: after a doubtful try, no error claims that nothing has happened", "[unit][durable]") {
  calling on;
  REQUIRE(on.call());
  const bool is_doubtful = GENERATE(true, false);
  const auto code = GENERATE(call_errc::overloaded, call_errc::no_space, call_errc::timed_out);
  on.end(on.take().at(0), std::nullopt, is_doubtful);
  on.end(on.take().at(0), unexpected(call_error{code, "no", true}));
  CHECK(on.only_error().may_have_happened() == is_doubtful);
}

TEST_CASE("open_calls: calls time out at their deadlines", "[unit][durable]") {
  calling on;
  for (const auto timeout : {2s, 3s, 1s})
    REQUIRE(on.call(timeout));
  CHECK(on.alarms == std::vector{start + 2s, start + 1s});
  CHECK(on.calls.expire(start + 999ms) == start + 1s);
  CHECK(on.outcomes.empty());
  CHECK(on.calls.expire(start + 1s) == start + 2s);
  CHECK(on.only_error().code == call_errc::timed_out);
  CHECK_FALSE(on.only_error().may_have_happened());
  CHECK_FALSE(on.calls.expire(start + 3s).has_value());
  CHECK(on.outcomes.size() == 3);
  CHECK(on.take().empty());
}

TEST_CASE("open_calls: a call that times out after it was passed on may have happened", "[unit][durable]") {
  calling on;
  REQUIRE(on.call());
  const bool is_here = GENERATE(true, false);
  const auto passed_on = is_here ? on.take().at(0) : on.hand_over();
  on.calls.expire(start + 5s);
  CHECK(on.only_error().may_have_happened());
  CHECK((on.calls.waiting_bytes() > 0) == is_here); // the shard still has the request in memory
  on.end(passed_on, "late");
  CHECK(on.outcomes.size() == 1);
  CHECK(on.calls.waiting_bytes() == 0);
}

TEST_CASE("open_calls: the calls of a shard have a limit", "[unit][durable]") {
  calling on;
  std::size_t accepted = 0;
  while (accepted <= shard_calls_max && on.call())
    ++accepted;
  CHECK(accepted == shard_calls_max);
  CHECK(on.call().error().code == call_errc::overloaded);
  CHECK(on.call(5s, 1));
  on.admit(1);
  CHECK_FALSE(on.answers.at(0).ended.outcome.has_value());
  on.end(on.take().at(0), "answer");
  CHECK(on.call());
}

TEST_CASE("open_calls: the bytes of all calls have a limit, but each shard keeps a share",
          "[unit][durable]") {
  calling on;
  // Calls of other processes can share one request, so the test needs little memory.
  const auto large =
    std::make_shared<const call_request>(call_request{{.body = std::string(message_max, 'x')}});
  for (std::uint64_t number = 1; number <= waiting_bytes_max / message_max; ++number)
    on.calls.admit(0, channel, {large, 99, number, 1, start + 5s});
  CHECK(on.answers.size() == 1);
  CHECK(on.calls.waiting_bytes() <= waiting_bytes_max);
  CHECK_FALSE(on.call(5s, 1, message_max));
  CHECK(on.call(5s, 1));
  on.calls.expire(start + 5s);
  CHECK(on.call(5s, 1, message_max));
}

TEST_CASE("open_calls: the call of another process is answered or returned, never repeated",
          "[unit][durable]") {
  calling on;
  on.admit(42);
  bool is_answered = false;
  SECTION("the shard answers") {
    const auto taken = on.take().at(0);
    CHECK((taken.session == 99 && taken.number == 42 && taken.lowest_open == 42));
    on.end(taken, "answer");
    is_answered = true;
  }
  SECTION("the shard loses it") {
    on.end(on.take().at(0), std::nullopt, true);
    CHECK(on.answers.at(0).ended.is_doubtful);
  }
  SECTION("the shard has moved") {
    on.calls.return_remote_calls(0);
  }
  SECTION("a router with another plan wants to forward it") {
    REQUIRE(on.call());
    CHECK(on.hand_over().session == on.calls.session());
  }
  SECTION("the worker stops") {
    on.calls.set_closed(true);
  }
  REQUIRE(on.answers.size() == 1);
  const auto& [to, shard, ended] = on.answers.front();
  CHECK((to == channel && shard == 0 && ended.entry == 42 && ended.tries == 3));
  CHECK(ended.outcome.has_value() == is_answered);
  CHECK(on.take().empty());
}

TEST_CASE("open_calls: closing ends all calls, and refuses new ones until it opens", "[unit][durable]") {
  calling on;
  REQUIRE(on.call());
  on.calls.set_closed(true);
  CHECK(on.only_error().code == call_errc::unavailable);
  CHECK_FALSE(on.call());
  on.calls.set_closed(false);
  CHECK(on.call());
}

TEST_CASE("open_calls: watches have their own limit, and keep no answer of a call", "[unit][durable]") {
  calling on;
  for (std::size_t count = 0; count <= shard_calls_max; ++count) {
    open_calls::callback done = [](const call_outcome&) {};
    REQUIRE(
      on.calls.start(0, {.message = {}, .asks = call_request::action::watch}, start, 5s, done).has_value() ==
      (count < shard_calls_max));
  }
  on.take();
  REQUIRE(on.call());
  const auto call = on.take().at(0);
  CHECK(call.lowest_open == call.number);
}

} // namespace open_calls_test

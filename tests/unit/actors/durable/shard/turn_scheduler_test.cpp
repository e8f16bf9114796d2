// SPDX-License-Identifier: BSD-3-Clause
// The order of a shard's turns, and what goes on while a handler is slow or blocked.
#include "tests/unit/actors/durable/shard/running_shard.hpp"

namespace turn_scheduler_test {

using namespace shard_fixture;
using keys = std::vector<std::string>;

attempt call_of(std::uint64_t number, const std::string& key, std::int64_t adds = 1) {
  return attempt_of(number, letter_with(NoteT{"", adds}, {"adder", key}));
}

attempt deletion(std::uint64_t number) {
  auto call = attempt_of(number, {});
  call.request = std::make_shared<const call_request>(
    call_request{{.to = {"adder", "a"}}, {}, call_request::action::forget});
  return call;
}

struct blocked_shard : running_shard {
  explicit blocked_shard(stored_shard& records, std::uint64_t session = 1)
    : running_shard(records, session, 0s, kinds<adder, careful_adder>, 1'000'000, {"a"}) {}

  void take_and_settle(auto input) {
    if constexpr (std::is_same_v<decltype(input), attempt>)
      call(std::move(input));
    else
      feed(std::move(input));
    settle();
  }
  void unblock() {
    blocking.clear();
    while (!blocked.empty())
      finish();
    settle();
  }
};

TEST_CASE("turns: a blocked handler holds up only its own actor, which keeps its order", "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  one.take_and_settle(from_neighbour({1, 2}));
  one.take_and_settle(call_of(1, "a", 10));
  one.take_and_settle(call_of(2, "b"));
  one.take_and_settle(from_neighbour({3}, {"adder", "b"}));
  one.take_and_settle(from_neighbour({4}));
  CHECK(one.order == keys{"a", "b", "b"});
  CHECK(number_of(one.answer()) == 1);
  CHECK(one.take<receipt>().back().serial == 4);
  CHECK(one.machine.snapshot().messages == 3);

  one.pass(1s);
  one.pass(1s);
  CHECK_THAT(one.only<handler_blocked>().text, Catch::Contains("adder a for Note"));
  SECTION("the handler returns") {
    one.finish();
    one.settle();
    std::vector<std::int64_t> messages;
    for (; !one.blocked.empty(); one.finish(), one.settle())
      if (const auto number = number_of(one.blocked.front().message->body); number != 10)
        messages.push_back(number);
    CHECK(messages == std::vector<std::int64_t>{2, 4});
    CHECK(disk.sum() == 17);
  }
  SECTION("the process ends") {
    running_shard next{disk, 2};
    next.feed(from_neighbour({1, 2, 4}));
    next.settle();
    CHECK(disk.sum() == 7);
  }
  CHECK(disk.letters(parked_prefix).empty());
  CHECK_FALSE(disk.records.contains({mailboxes_prefix}));
}

TEST_CASE("turns: a handler from before a move of the shard holds up nobody", "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  one.take_and_settle(call_of(1, "a", 10));
  one.blocking.clear();
  one.take_and_settle(lease_renewed{0, {}});
  ++one.epoch; // That of the other worker.
  one.grant();
  one.take_and_settle(call_of(2, "a"));
  CHECK(disk.sum() == 1);
  one.unblock();
  CHECK(disk.sum() == 1);
}

TEST_CASE("turns: the timer of a busy actor waits, and fires once", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(add(1, 0, "timer"));
  one.call(attempt_of(2, letter_with(NoteT{"timer", 0}, {"adder", "b"})));
  one.settle();
  one.blocking = {"a"};
  one.pass(2s);
  one.settle();
  one.pass(2s);
  CHECK((disk.sum() == 0 && disk.sum("b") == 100));
  CHECK(one.blocked.size() == 1);
  one.finish();
  one.settle();
  CHECK((disk.sum() == 100 && one.blocked.empty()));
}

TEST_CASE("turns: calls, messages and timers take turns", "[unit][durable]") {
  stored_shard disk;
  running_shard first{disk};
  for (std::uint64_t number = 1; number <= 100; ++number)
    first.call(
      attempt_of(number, letter_with(NoteT{"timer", 0}, {"adder", "timer " + std::to_string(number)})));
  first.settle();
  first.load();
  // All three are there before the shard is asked for a turn.
  first.now += 2s;
  first.wall_ms += 2'000;
  auto call = call_of(101, "a");
  first.machine.handle(std::span{&call, 1}, first.now);
  first.feed(from_neighbour({1, 2, 3, 4, 5}));
  REQUIRE(first.order.size() == 106);
  CHECK(std::count(first.order.begin(), first.order.begin() + 3, "a") == 2);
  CHECK(std::count(first.order.begin(), first.order.begin() + 11, "a") == 6);
}

TEST_CASE("turns: many calls of a slow actor delay another actor by one turn", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(attempt_of(1, letter_with(PeekT{}, {"adder", "b"})));
  one.settle();
  one.load();
  one.turn_time = turn_scheduler::slow_after;
  std::vector<attempt> calls;
  for (std::uint64_t number = 1; number <= 100; ++number)
    calls.push_back(call_of(number, "a"));
  calls.push_back(call_of(101, "b"));
  one.feed(std::span{calls});
  one.settle();
  CHECK(std::ranges::find(one.order, "b") - one.order.begin() <= 2);
  std::int64_t sum = 0;
  for (const auto& ended : one.take<attempt_ended>())
    if (ended.entry <= 100)
      CHECK(number_of(*ended.outcome) == ++sum);
  CHECK(sum == 100);
}

TEST_CASE("turns: deleting an actor does not wait for its handler, whose turn is undone", "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  one.take_and_settle(call_of(1, "a", 5));
  one.take_and_settle(deletion(2));
  const auto ended = one.take<attempt_ended>();
  REQUIRE(ended.size() == 2);
  CHECK((ended[0].entry == 1 && !ended[0].outcome->error().may_have_happened()));
  CHECK(ended[1].outcome->has_value());

  one.blocking.clear();
  one.take_and_settle(call_of(3, "a", 1));
  CHECK(number_of(one.answer()) == 1);
  one.unblock();
  CHECK(disk.sum() == 1);
  CHECK(one.take<attempt_ended>().empty());
}

TEST_CASE("turns: the message of a deleted actor goes to the new one, unless it is stuck",
          "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  one.take_and_settle(from_neighbour({7}));
  const bool is_stuck = GENERATE(false, true);
  one.pass(is_stuck ? 5s : 1s);
  one.blocking.clear();
  one.take_and_settle(deletion(1));
  one.unblock();
  CHECK(disk.sum() == (is_stuck ? 0 : 7));
  CHECK(disk.letters(dead_prefix).size() == (is_stuck ? 1U : 0U));
  CHECK(disk.letters(parked_prefix).empty());
}

TEST_CASE("turns: a turn that outlives its epoch has no effect, and is not begun twice at once",
          "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  one.take_and_settle(call_of(1, "a", 5));
  one.grant();
  const auto returned = one.only<attempt_ended>();
  CHECK((!returned.outcome && !returned.is_doubtful));
  one.take_and_settle(call_of(1, "a", 5));
  CHECK(one.blocked.size() == 1);
  one.unblock();
  CHECK(number_of(one.answer()) == 5);
  CHECK(disk.sum() == 5);
}

TEST_CASE("turns: the large timer of a blocked actor holds up no later timer", "[unit][durable]") {
  stored_shard disk;
  running_shard before{disk};
  before.call(add(1, 0, "timer"));
  before.call(attempt_of(2, letter_with(NoteT{"timer", 0}, {"adder", "b"})));
  before.settle();
  auto& first = disk.records.lower_bound({agenda_prefix})->second;
  auto large = decode<letter>(first).value();
  large.body = codec<NoteT>::pack({std::string(2 * letter_queue::window_bytes, 'x'), 100});
  first = encode(large);

  blocked_shard one{disk, 2};
  for (const auto time : {2s, 1s}) {
    one.pass(time);
    one.settle();
  }
  CHECK((disk.sum() == 0 && disk.sum("b") == 100));
  one.unblock();
  CHECK(disk.sum() == 100);
}

TEST_CASE("turns: the calls of a blocked kind load no states, and have a limit together", "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  std::uint64_t number = 1;
  for (; number <= shard_turns_max; ++number) {
    one.blocking.insert(std::to_string(number));
    one.take_and_settle(call_of(number, std::to_string(number)));
  }
  one.pass(1s);
  for (; number <= shard_turns_max + 2 * blocked_calls_max + 1; ++number)
    one.take_and_settle(call_of(number, std::to_string(number)));
  CHECK(error_of(one.answer()) == call_errc::overloaded);
  CHECK(one.machine.snapshot().loaded == shard_turns_max);
}

TEST_CASE("turns: a kind can block only so many threads of a shard", "[unit][durable]") {
  stored_shard disk;
  blocked_shard one{disk};
  for (std::uint64_t number = 1; number <= shard_turns_max + 1; ++number) {
    one.blocking.insert(std::to_string(number));
    one.take_and_settle(call_of(number, std::to_string(number)));
  }
  CHECK(one.blocked.size() == shard_turns_max);
  one.take_and_settle(attempt_of(9, letter_with(NoteT{"", 3}, {"careful", "c"})));
  CHECK(number_of(one.answer()) == 3);

  // Each of these actors gets a mailbox, until the rest have to share one.
  for (std::uint64_t serial = 1; serial <= shard_mailboxes_max + 10; ++serial)
    one.take_and_settle(from_neighbour({serial}, {"adder", "m" + std::to_string(serial)}));
  CHECK(decode<mailboxes_record>(disk.records.at({mailboxes_prefix}))->by_owner.size() ==
        shard_mailboxes_max + 1);
  one.unblock();
  CHECK(one.turns == shard_turns_max + 2 + shard_mailboxes_max + 10);
  CHECK_FALSE(disk.records.contains({mailboxes_prefix}));
}

TEST_CASE("turns: the calls that wait for a blocked handler have limits and deadlines", "[unit][durable]") {
  const auto [size, accepted] =
    GENERATE(table<std::size_t, std::size_t>({{0, blocked_calls_max}, {1'000'000, 17}}));
  stored_shard disk;
  blocked_shard one{disk};
  one.take_and_settle(call_of(1, "a"));
  one.pass(1s);
  for (std::uint64_t number = 0; number <= accepted; ++number) {
    auto call = attempt_of(2 + number, letter_with(NoteT{std::string(size, 'x'), 1}));
    call.deadline = one.now + 1s;
    one.call(call);
  }
  CHECK(error_of(one.answer()) == call_errc::overloaded);
  one.pass(1s);
  CHECK(one.take<attempt_ended>().size() == accepted);
}

TEST_CASE("turns: a full mailbox stops only the shard that sends to it", "[unit][durable]") {
  stored_shard disk;
  disk.records[{mailboxes_prefix}] = encode(mailboxes_record{{{{"gone", ""}, {1, mailbox_max - 1}}}});
  disk.records[{head_prefix}] = encode(head_record{.serial = 1});
  running_shard one{disk};
  one.feed(from_neighbour({1, 2}, {"gone", "g"}));
  auto other = from_neighbour({1});
  other.from = 2;
  one.feed(other);
  one.settle();
  CHECK(disk.letters(parked_prefix).size() == 1);
  CHECK(disk.sum() == 1);
  one.out.clear();
  one.feed(transfer{1, 0, {}, 9, 2});
  one.settle();
  const auto answer = one.only<receipt>();
  CHECK((answer.serial == 1 && answer.lost_transfer == 9));
}

TEST_CASE("turns: transfers are dropped while 16 MiB of messages wait", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  for (std::uint64_t serial = 1; serial <= 18; ++serial) // They all wait for their actor to be loaded.
    one.feed(transfer{
      1, 0, {{serial, std::make_shared<const letter>(letter_with(NoteT{std::string(1'000'000, 'x'), 1}))}}});
  one.feed(transfer{1, 0, {}, 9, 18});
  one.settle();
  CHECK(disk.sum() == 17);
  CHECK(one.take<receipt>().front().lost_transfer == 9);
}

} // namespace turn_scheduler_test

// SPDX-License-Identifier: BSD-3-Clause
// What calls, stored letters and the ends of tasks do to the records of a shard.
#include "actors/durable/shard/dispatcher.hpp"

#include "actors/durable/shard/operator_requests.hpp"
#include "actors/durable/shard/quarantine.hpp"
#include "actors/durable/shard/task_starter.hpp"
#include "actors/durable/shard/turn_scheduler.hpp"
#include "tests/unit/actors/durable/shard/shard_fixture.hpp"

namespace durable_dispatcher_test {

using namespace shard_fixture;

/// Each step loads what it needs before, and commits afterwards.
struct dispatching {
  dispatching() { restart(); }

  dispatcher::call_result call(const attempt& one, bool has_room = true) {
    if (one.request->asks != call_request::action::handle)
      return operate(one);
    while (!rules.can_answer(data, one, now))
      disk.settle(data);
    std::optional<turn_job> job;
    auto result = rules.begin_call(data, one, has_room, now, job);
    if (job)
      result = rules.end_call(data, one, run(*job), now);
    disk.settle(data);
    return *result;
  }
  dispatcher::call_result operate(const attempt& one) {
    output_gate out;
    quarantine suspects{0, 1};
    task_starter starter{0};
    turn_scheduler scheduler{0};
    const shard_moment at{data, rules, out, suspects, starter, now, true, true, false};
    while (!can_answer_operator(at, one))
      disk.settle(data);
    auto result = answer_operator(at, scheduler, one);
    disk.settle(data);
    return result;
  }
  call_outcome request(std::uint64_t number, call_request what) {
    auto one = attempt_of(number, {});
    one.request = std::make_shared<const call_request>(std::move(what));
    return call(one).outcome;
  }
  call_outcome add(std::uint64_t number, const NoteT& note, const std::string& idempotency_key = {}) {
    return call(attempt_of(number, letter_with(note), idempotency_key)).outcome;
  }
  void deliver(const letter& stored, const std::string& key = {}, const std::string& reason = {}) {
    if (!rules.can_deliver(data, stored, now))
      disk.settle(data);
    std::optional<turn_job> job;
    rules.begin_letter(data, key, std::make_shared<const letter>(stored), reason, now, job);
    if (job)
      rules.end_letter(data, key, run(*job), now);
    disk.settle(data);
  }
  turn_job& run(turn_job& job) {
    run_turn(program, job);
    turns += job.tries;
    return job;
  }
  void pass(std::chrono::milliseconds time) {
    now += time;
    now_ms += static_cast<std::uint64_t>(time.count());
    data.advance_clock(now, now_ms);
  }
  void restart() {
    data = shard_data{};
    disk.settle(data);
    pass(0s);
  }
  /// The key of the only dead letter.
  std::string dead_key() const { return disk.scan(range_of({dead_prefix}, SIZE_MAX)).records.at(0).first; }

  std::vector<kind> program = kinds<adder, careful_adder, memory_adder>;
  dispatcher rules{program, 3h, random_stream{1}};
  stored_shard disk;
  shard_data data;
  time_point now{1h};
  std::uint64_t now_ms = 1'000'000;
  std::size_t turns = 0;
};

TEST_CASE("dispatcher: a repeated call gets its first answer, also after a restart", "[unit][durable]") {
  dispatching on;
  CHECK(number_of(on.add(1, {"", 5})) == 5);
  CHECK(error_of(on.add(2, {"refuse", 1})) == call_errc::refused);
  CHECK(number_of(on.add(3, {"", 5})) == 10); // the refused turn was undone
  on.restart();
  CHECK(number_of(on.add(1, {"", 5})) == 5);
  CHECK(error_of(on.add(2, {"refuse", 1})) == call_errc::refused);
  CHECK(on.turns == 3);
}

TEST_CASE("dispatcher: a delayed try of a call that has ended runs no turn", "[unit][durable]") {
  dispatching on;
  on.add(1, {"", 5});
  auto next = attempt_of(2, letter_with(NoteT{"", 1}));
  next.lowest_open = 2;
  on.call(next);
  CHECK(error_of(on.add(1, {"", 5})) == call_errc::timed_out);
  CHECK(on.disk.sum() == 6);
}

TEST_CASE("dispatcher: an idempotency key counts for one message to one actor", "[unit][durable]") {
  dispatching on;
  on.add(1, {"", 5}, "key");
  auto other_session = attempt_of(9, letter_with(NoteT{"", 5}), "key");
  other_session.session = 8;
  CHECK(number_of(on.call(other_session).outcome) == 5);
  CHECK(error_of(on.add(2, {"", 6}, "key")) == call_errc::key_reused);
  CHECK(on.turns == 1);
  CHECK(number_of(on.call(attempt_of(3, letter_with(NoteT{"", 6}, {"adder", "b"}), "key")).outcome) == 6);
}

TEST_CASE("dispatcher: an idempotency key is forgotten after the time that is set", "[unit][durable]") {
  dispatching on;
  on.add(1, {"", 5}, "key");
  CHECK(on.data.agenda().window().empty());
  on.pass(3h - 1ms);
  CHECK(number_of(on.add(2, {"", 5}, "key")) == 5);
  on.pass(1ms);
  CHECK(number_of(on.add(3, {"", 6}, "key")) == 11);
  CHECK(on.data.head()->keys == 1);
}

TEST_CASE("dispatcher: a sweep erases the keys that have expired, and no other", "[unit][durable]") {
  dispatching on;
  const auto stored_keys = [&] { return on.disk.scan(range_of({answers_prefix}, SIZE_MAX)).records.size(); };
  for (std::uint64_t i = 0; i < 1'000; ++i) // several pages
    on.add(i + 1, {"", 1}, std::to_string(i));
  on.pass(2h);
  on.add(1'001, {"refuse", 1}, "young");
  on.add(1'002, {"", 1}); // the record of a session
  on.pass(1h);
  on.data.begin_sweep(20min);
  on.disk.settle(on.data);
  on.restart();
  CHECK((stored_keys() == 2 && on.data.head()->keys == 1));
  CHECK(std::chrono::milliseconds{on.data.head()->sweep_at_ms - on.now_ms} == 2h);
  CHECK(on.add(1'003, {"refuse", 1}, "young").error().text == "no");
  CHECK(on.turns == 1'002);
}

TEST_CASE("dispatcher: after a sweep, new keys need no load, and all repeats are still known",
          "[unit][durable]") {
  dispatching on;
  std::int64_t made = 0;
  const auto add_keys = [&](std::int64_t until) {
    while (++made < until)
      REQUIRE(number_of(on.add(1, {"", 1}, std::to_string(made))) == made);
    --made;
  };
  add_keys(500);
  CHECK(on.data.wants_key_filter());
  for (int sweep = 0; sweep < 5; ++sweep) {
    on.data.begin_sweep(20min);
    on.data.take_result(on.disk.run(on.data.take_job()));
    REQUIRE(on.data.is_sweeping());
    add_keys(made + 10); // The first of these may lie in the page that has been read.
    on.data.forget_wants();
    on.data.drop_unused(time_point::max());
    for (std::int64_t key = 1; key <= made; ++key)
      REQUIRE(number_of(on.add(1, {"", 1}, std::to_string(key))) == key);
  }
  CHECK_FALSE(on.data.wants_key_filter());
  CHECK(on.rules.can_answer(on.data, attempt_of(1, letter_with(NoteT{"", 1}), "new"), on.now));
}

TEST_CASE("key filter: at its largest size, it knows each key, and takes few others for known",
          "[unit][durable]") {
  key_filter filter{100 * key_filter::keys_max};
  std::array<std::uint64_t, 2> found{};
  for (std::uint64_t key = 0; key < key_filter::keys_max; ++key)
    filter.add(std::to_string(key));
  for (std::uint64_t key = 0; key < 2 * key_filter::keys_max; ++key)
    found.at(key / key_filter::keys_max) += filter.may_contain(std::to_string(key)) ? 1U : 0U;
  CHECK(found[0] == key_filter::keys_max);
  CHECK((found[1] > found[0] / 50 && found[1] < found[0] / 25));
}

TEST_CASE("dispatcher: a key that is used again while its page is read stays", "[unit][durable]") {
  dispatching on;
  on.add(1, {"", 1}, "key");
  on.pass(3h);
  on.data.begin_sweep(20min);
  const auto page = on.disk.run(on.data.take_job());
  const auto again = attempt_of(2, letter_with(NoteT{"", 1}), "key");
  std::optional<turn_job> job;
  on.rules.begin_call(on.data, again, true, on.now, job);
  on.rules.end_call(on.data, again, on.run(job.value()), on.now);
  on.data.take_result(page);
  on.disk.settle(on.data);
  on.restart();
  CHECK(number_of(on.add(3, {"", 1}, "key")) == 2);
  CHECK(on.data.head()->keys == 1);
}

TEST_CASE("dispatcher: a read writes nothing, unless it has an idempotency key", "[unit][durable]") {
  dispatching on;
  const auto read = on.call(attempt_of(1, letter_with(PeekT{})), false);
  CHECK((read.outcome && !read.is_change));
  CHECK(on.disk.records.empty());
  const auto keyed = attempt_of(2, letter_with(PeekT{}), "key");
  CHECK(error_of(on.call(keyed, false).outcome) == call_errc::no_space);
  CHECK(on.call(keyed).is_change);
  on.add(3, {"", 5});
  CHECK(number_of(on.call(keyed).outcome) == 0);
}

TEST_CASE("dispatcher: a backlog refuses calls that add to it, and no stored letter", "[unit][durable]") {
  dispatching on;
  on.data.change_head().messages = backlog_max;
  CHECK(error_of(on.add(1, {"send", 5}, "key")) == call_errc::overloaded);
  CHECK(number_of(on.add(2, {"", 1})) == 1);
  on.deliver(letter_with(NoteT{"send", 2}));
  CHECK(on.disk.letters(outbox_prefix).size() == 1);
  on.data.change_head().messages = 1;
  CHECK(number_of(on.add(3, {"send", 5}, "key")) == 8); // the overload was not recorded
}

TEST_CASE("dispatcher: a backlog refuses the calls of an actor in memory before their turns",
          "[unit][durable]") {
  dispatching on;
  auto& backlog = GENERATE(false, true) ? on.data.change_head().tasks : on.data.change_head().messages;
  const auto call = [&] {
    return on.call(attempt_of(1, letter_with(NoteT{"", 1}, {"memory", "m"}))).outcome;
  };
  backlog = backlog_max;
  CHECK(error_of(call()) == call_errc::overloaded);
  backlog = backlog_max - 1;
  CHECK(number_of(call()) == 1);
}

TEST_CASE("dispatcher: the answers that it keeps for a session have a limit", "[unit][durable]") {
  dispatching on;
  for (std::uint64_t number = 1; number <= 5; ++number)
    REQUIRE(on.add(number, {"large", 1}).has_value());
  CHECK(error_of(on.add(6, {"", 1})) == call_errc::overloaded);
  auto again = attempt_of(6, letter_with(NoteT{"", 1}));
  again.lowest_open = 6;
  CHECK(number_of(on.call(again).outcome) == 6);
}

TEST_CASE("dispatcher: the actors in memory have a limit", "[unit][durable]") {
  dispatching on;
  const auto call = [&](std::size_t key) {
    return on.call(attempt_of(1, letter_with(NoteT{"", 1}, {"memory", std::to_string(key)}))).outcome;
  };
  for (std::size_t key = 0; key < shard_memory_actors_max; ++key)
    call(key);
  CHECK(error_of(call(shard_memory_actors_max)) == call_errc::overloaded);
  CHECK(number_of(call(0)) == 2);
  on.rules.drop_memory_actors(time_point::max());
  CHECK(number_of(call(shard_memory_actors_max)) == 1);
}

TEST_CASE("dispatcher: damaged records run no handler", "[unit][durable]") {
  dispatching on;
  const auto [key, code] = GENERATE(std::pair{actor_key({"adder", "a"}), call_errc::failed},
                                    std::pair{serial_key(answers_prefix, 7), call_errc::unavailable});
  on.disk.records[key] = "damaged";
  CHECK(error_of(on.add(1, {"", 5})) == code);
  CHECK(on.turns == 0);
}

TEST_CASE("dispatcher: a letter that fails is a dead letter, which can be sent again", "[unit][durable]") {
  dispatching on;
  const auto [text, turns] = GENERATE(std::pair{"throw", 3U}, std::pair{"refuse", 1U});
  on.deliver(letter_with(NoteT{text, 5}));
  CHECK(on.turns == turns);
  CHECK(on.disk.sum() == 0);
  CHECK(on.rules.take_notes().size() == 1);
  REQUIRE(on.disk.letters(dead_prefix).size() == 1);

  auto resend = attempt_of(1, {});
  resend.request = std::make_shared<const call_request>(
    call_request{{.tag = serial_key(dead_prefix, 1)}, {}, call_request::action::resend});
  CHECK(on.call(resend).outcome.has_value());
  ++resend.number;
  CHECK(error_of(on.call(resend).outcome) == call_errc::not_found);
  CHECK(on.disk.letters(dead_prefix).empty());
  CHECK(on.disk.letters(outbox_prefix).size() == 1);
}

TEST_CASE("dispatcher: the answer to a question goes to the asker, with its tag", "[unit][durable]") {
  dispatching on;
  auto question = letter_with(NoteT{"", 5});
  question.role = letter_role::question;
  question.from = {"adder", "asker"};
  question.tag = "tag";
  on.deliver(question);
  const auto answer = on.disk.letters(outbox_prefix).at(0);
  CHECK((answer.to == question.from && answer.tag == "tag"));
  CHECK(number_of(answer.body) == 5);
}

TEST_CASE("dispatcher: a question that becomes a dead letter gets one refusal, and no answer",
          "[unit][durable]") {
  dispatching on;
  auto question = letter_with(NoteT{"throw", 5});
  question.role = letter_role::question;
  question.from = {"careful", "asker"};
  question.tag = "tag";
  on.deliver(question);
  const auto refused = on.disk.letters(outbox_prefix).at(0);
  CHECK((refused.to == question.from && refused.tag == "tag" && refused.table == refusal_table));

  call_request resend{{.tag = on.dead_key()}, {}, call_request::action::resend};
  CHECK(error_of(on.request(1, resend)) == call_errc::refused);
  resend.is_forced = true;
  CHECK(on.request(2, resend).has_value());
  auto again = on.disk.letters(outbox_prefix).at(1);
  const auto* const text = GENERATE("throw", "refuse", "");
  again.body = codec<NoteT>::pack({text, 5});
  on.deliver(again);
  CHECK(on.disk.letters(outbox_prefix).size() == 2);
}

TEST_CASE("dispatcher: an asker that does not take the answer gets a refusal", "[unit][durable]") {
  dispatching on;
  auto answer = letter_with(JobT{}, {"careful", "asker"});
  answer.from = {"adder", "a"};
  answer.tag = "tag";
  answer.is_answer = true;
  on.deliver(answer);
  const auto refused = on.disk.letters(outbox_prefix).at(0);
  CHECK((refused.to == answer.to && refused.tag == "tag" && refused.table == refusal_table));
  CHECK(on.disk.letters(dead_prefix).at(0).is_answered);
}

TEST_CASE("dispatcher: a repeating timer that has stopped goes on when it is sent again", "[unit][durable]") {
  dispatching on;
  on.add(1, {"repeat", 0});
  const auto [key, timer] = *on.data.agenda().window().begin();
  on.deliver(*timer, key, "it has crashed");
  const auto timers = [&] {
    return std::ranges::count(on.disk.letters(agenda_prefix), 1'000U, &letter::period_ms);
  };
  CHECK(timers() == 0);
  on.restart();
  CHECK(on.request(2, {{.tag = on.dead_key()}, {}, call_request::action::resend}).has_value());
  CHECK(timers() == 1);
  CHECK(on.disk.letters(outbox_prefix).empty());
  const auto [new_key, restarted] = *on.data.agenda().window().begin();
  on.deliver(*restarted, new_key);
  CHECK((on.disk.sum() == 100 && timers() == 1));
}

TEST_CASE("dispatcher: a call with a condition only runs on the state that it names", "[unit][durable]") {
  dispatching on;
  const auto asks = GENERATE(call_request::action::handle, call_request::action::forget);
  const auto on_condition = [&](std::uint64_t number, std::vector<std::string> tags) {
    return on.request(number, {letter_with(NoteT{"", 1}), {}, asks, std::move(tags)});
  };
  CHECK(error_of(on_condition(1, {"*"})) == call_errc::state_changed);
  on.add(2, {"", 5});
  const auto tag = state_tag(codec<NoteT>::pack({"", 5}));
  CHECK(error_of(on_condition(3, {"other"})) == call_errc::state_changed);
  CHECK(on.disk.sum() == 5);
  CHECK(on_condition(4, {"other", tag}).has_value());
  CHECK(on_condition(4, {"other", tag}).has_value()); // A repeat gets the first answer.
  CHECK(error_of(on_condition(5, {tag})) == call_errc::state_changed);
  CHECK(on.disk.sum() == (asks == call_request::action::handle ? 6 : 0));
}

TEST_CASE("dispatcher: another encoding of a message is a repeat", "[unit][durable]") {
  dispatching on;
  on.add(1, {"", 0}, "key");
  flatbuffers::FlatBufferBuilder builder;
  builder.ForceDefaults(true);
  builder.Finish(probe::CreateNoteDirect(builder, "", 0));
  auto same = letter_with(NoteT{});
  same.body.assign(reinterpret_cast<const char*>(builder.GetBufferPointer()), builder.GetSize());
  CHECK(on.call(attempt_of(2, same, "key")).outcome.has_value());
  CHECK(on.turns == 1);
}

TEST_CASE("dispatcher: a task that fails runs again after a pause that doubles", "[unit][durable]") {
  dispatching on;
  on.add(1, {"task", 0});
  const auto end_task = [&](call_outcome result) {
    const auto [key, work] = *on.data.tasks().queue().window().begin();
    on.rules.end_task(on.data, key, *work, std::move(result));
    on.disk.settle(on.data);
  };
  for (const auto pause_ms : {250U, 500U, 1000U}) {
    end_task(unexpected(call_error{call_errc::failed, "broken"}));
    CHECK(on.disk.letters(task_prefix).at(0).time_ms == on.now_ms + pause_ms);
  }
  end_task(codec<NoteT>::pack({"", 9}));
  CHECK(on.disk.letters(task_prefix).empty());
  CHECK(number_of(on.disk.letters(outbox_prefix).at(0).body) == 9);
}

} // namespace durable_dispatcher_test

// SPDX-License-Identifier: BSD-3-Clause
// The limits of durable actors, and what their callers hear when something fails.
#include "tests/actor/durable/durable_scene.hpp"

namespace durable_trouble_test {

using namespace durable_scene;

NoteT large_note(std::size_t size) {
  return {std::string(size, 'x'), 0};
}

TEST_CASE("durable limits: a call beyond one fails", "[actor][durable]") {
  scene now;
  CHECK(now.ask(std::string(key_max, 'k'), NoteT{}, std::string(tag_max, 'i')));
  CHECK(fails_with(now.ask(std::string(key_max + 1, 'k'), NoteT{}), "a key has 1 to 256 bytes, not 257"));
  CHECK(code_of(now.ask("", NoteT{})) == call_errc::invalid);
  CHECK(code_of(now.ask("a", NoteT{}, std::string(tag_max + 1, 'i'))) == call_errc::invalid);
  CHECK(now.ask("a", large_note(message_max - 100)));
  CHECK(code_of(now.ask("a", large_note(message_max))) == call_errc::too_large);
  const auto endless = now.begin("a", NoteT{}, {}, 2h);
  const auto keyless = now.begin("a", NoteT{}, "");
  CHECK_FALSE((*endless || *keyless)); // a callback never runs within its call
  now.on.run();
  CHECK(code_of(**endless) == call_errc::invalid);
  CHECK(fails_with(**keyless, "the idempotency key is empty"));
  now.restart(kinds<counter_actor>);
  CHECK(code_of(now.ask<memory_counter>("a", NoteT{})) == call_errc::not_found);
}

TEST_CASE("durable limits: a turn beyond one is undone", "[actor][durable]") {
  using script = std::function<void(NoteT&, turn&)>;
  const auto often = [](std::size_t count, const script& step) -> script {
    return [=](NoteT& state, turn& current) {
      for (std::size_t i = 0; i < count; ++i)
        step(state, current);
    };
  };
  const std::vector<std::pair<script, std::string>> cases{
    {[](NoteT& state, turn&) { state = large_note(state_max); }, "the state has"},
    {[](NoteT&, turn& in) { in.send<counter_actor>("b", large_note(message_max)); }, "Note has"},
    {[](NoteT&, turn& in) { in.send<counter_actor>("", NoteT{}); }, "is empty"},
    {[](NoteT&, turn& in) { in.send<counter_actor>(std::string(key_max + 1, 'k'), NoteT{}); },
     "the key of a receiver has"},
    {[](NoteT&, turn& in) { in.send<memory_counter>("b", NoteT{}); }, "this program has no kind memory"},
    {often(turn_letters_max + 1, [](NoteT&, turn& in) { in.send<counter_actor>("b", NoteT{}); }),
     "1001 messages"},
    {often(5, [](NoteT&, turn& in) { in.send<counter_actor>("b", large_note(900'000)); }),
     "bytes of messages"},
    {often(timers_max + 1, [](NoteT&, turn& in) { in.set_timer(std::to_string(in.random()), 1h, NoteT{}); }),
     "101 timers"},
    {[](NoteT&, turn& in) { in.set_timer(std::string(tag_max + 1, 't'), 1h, NoteT{}); },
     "the name of a timer has"},
    {[](NoteT&, turn& in) { in.set_timer("t", std::chrono::milliseconds::max(), NoteT{}); }, "100 years"},
    {[](NoteT&, turn& in) { in.repeat_timer("t", 0ms, NoteT{}); }, "every 10 ms"},
    {[](NoteT&, turn& in) { in.set_timer("t", 1h, JobT{}); }, "counter needs Job in its `takes`"},
    {[](NoteT&, turn& in) { in.ask<counter_actor>("b", refusal{}); }, "counter needs done in its `takes`"},
    {[](NoteT&, turn& in) { in.start(NoteT{}); }, "counter needs Note in its `tasks`"}};
  scene now;
  now.restart(kinds<counter_actor>);
  for (const auto& [step, error] : cases) {
    scripts["break"] = step;
    CHECK(fails_with(now.ask("a", NoteT{"break", 1}), error));
  }
  CHECK(now.records(actor_prefix).empty());
  scripts["again"] = often(2 * timers_max, [](NoteT&, turn& in) { in.set_timer("same", 1h, NoteT{}); });
  CHECK(now.ask("a", NoteT{"again", 1}));
}

TEST_CASE("durable limits: too many waiting calls are refused, and the others are answered",
          "[actor][durable]") {
  const auto [size, accepted] =
    GENERATE(table<std::size_t, std::size_t>({{0, shard_calls_max}, {1'000'000, 268}}));
  scene now{1};
  const auto note = large_note(size);
  for (std::size_t i = 1; i < accepted; ++i)
    now.begin("a", note);
  const auto last = now.begin("a", note);
  const auto beyond = now.begin("a", note);
  now.on.pass(1s);
  CHECK(last->value());
  CHECK(code_of(**beyond) == call_errc::overloaded);
  CHECK(now.service().client->calls().waiting_bytes() == 0);
}

TEST_CASE("durable limits: a backlog refuses only calls that may add to it", "[actor][durable]") {
  const bool of_tasks = GENERATE(false, true);
  scene now{1};
  job_script = [](const JobT&, task&) { return NoteT{"", 1}; };
  scripts["many"] = [&](NoteT&, turn& current) {
    for (std::size_t i = 0; i < turn_letters_max; ++i)
      of_tasks ? current.start(JobT{}) : current.send<counter_actor>("a", NoteT{"", 1});
  };
  now.ask("a", PeekT{});
  for (std::size_t i = 0; i < backlog_max / turn_letters_max; ++i)
    now.begin("a", NoteT{"many", 0});
  const auto beyond = now.begin("a", NoteT{"many", 1'000'000});
  const auto other = now.begin("a", NoteT{"", 1});
  now.on.pass(1s);
  CHECK(code_of(**beyond) == call_errc::overloaded);
  CHECK(other->value());
  CHECK(now.number("a") == backlog_max + 1);
}

TEST_CASE("durable limits: a shard has only so many actors in memory", "[actor][durable]") {
  scene now{1};
  for (std::size_t i = 0; i < shard_memory_actors_max; ++i)
    now.begin<memory_counter>(std::to_string(i), NoteT{"", 1});
  now.on.pass(1s);
  CHECK(code_of(now.ask<memory_counter>("new", NoteT{})) == call_errc::overloaded);
  CHECK(now.ask<memory_counter>("0", NoteT{"", 1})->number == 2);
}

TEST_CASE("durable: a full disk refuses changes, serves reads, and loses nothing", "[actor][durable]") {
  scene now{1};
  scripts["later"] = [](NoteT&, turn& current) { current.set_timer("t", 1s, NoteT{"", 10}); };
  now.ask("a", NoteT{"later", 1});
  now.store->write_error = store::store_errc::no_space;
  const auto change = now.begin("a", NoteT{"", 100});
  CHECK(now.number("a") == 1);
  CHECK(code_of(**change) == call_errc::no_space);
  now.on.pass(5s);
  CHECK(now.number("a") == 1);
  CHECK(now.on.log().has("the disk is full"));
  now.store->write_error.reset();
  now.on.pass(2s);
  CHECK(now.ask("a", NoteT{"", 1})->number == 12);
}

TEST_CASE("durable: a task does not run again because a full disk refuses its result", "[actor][durable]") {
  scene now{1};
  int runs = 0;
  scripts["start"] = [](NoteT&, turn& current) { current.start(JobT{}); };
  job_script = [&](const JobT&, task&) {
    ++runs;
    now.store->write_error = store::store_errc::no_space;
    return NoteT{"", 10};
  };
  now.ask("a", NoteT{"start", 1});
  now.on.pass(10s);
  now.store->write_error.reset();
  now.on.pass(2s);
  CHECK(runs == 1);
  CHECK(now.number("a") == 11);
}

struct deaf_counter : counter_actor {
  using takes = messages<PeekT>;
  using tasks = messages<>;
};

TEST_CASE("durable: a repeating timer stops when the program no longer takes it", "[actor][durable]") {
  scene now;
  scripts["repeat"] = [](NoteT&, turn& current) { current.repeat_timer("t", 1s, NoteT{}); };
  now.ask("a", NoteT{"repeat", 1});
  now.restart(kinds<deaf_counter>);
  now.on.pass(1min);
  CHECK(now.records(dead_prefix).size() == 1);
}

TEST_CASE("durable: callers learn when the store does not answer, and when the service stops",
          "[actor][durable]") {
  scene now;
  now.ask("a", NoteT{"", 1});
  now.store->write_error = store::store_errc::io_failed;
  const auto quick = now.begin("a", NoteT{"", 10}, {}, 100ms);
  const auto patient = now.begin("a", NoteT{"", 100}, {}, 1min);
  now.on.pass(90ms);
  CHECK_FALSE(*quick);
  now.on.pass(30ms);
  CHECK(code_of(**quick) == call_errc::timed_out);
  CHECK(quick->value().error().may_have_happened());
  const auto untouched = now.begin("a", NoteT{"", 1'000}, {}, 100ms);
  now.on.pass(200ms);
  CHECK_FALSE(untouched->value().error().may_have_happened());
  SECTION("it comes back") {
    now.store->write_error.reset();
    now.on.pass(1s);
    CHECK(patient->value()->number == 101);
  }
  SECTION("it stops") {
    now.stop();
    CHECK(code_of(**patient) == call_errc::unavailable);
    CHECK(code_of(now.ask("a", PeekT{})) == call_errc::unavailable);
  }
}

TEST_CASE("durable: a slow handler answers the first calls, and never gets those that are late",
          "[actor][durable]") {
  scene now{1};
  auto& clock = dynamic_cast<caf::scheduler::test_coordinator&>(now.on.system().scheduler()).clock();
  scripts["slow"] = [&](NoteT&, turn&) { clock.current_time += 100ms; };
  now.ask<memory_counter>("m", NoteT{});
  std::vector<std::shared_ptr<std::optional<note_outcome>>> outcomes;
  for (int i = 0; i < 100; ++i)
    outcomes.push_back(now.begin<memory_counter>("m", NoteT{"slow", 1}, {}, 1s));
  now.on.pass(1s);
  const auto answered =
    std::ranges::count_if(outcomes, [](const auto& each) { return each->value().has_value(); });
  CHECK(answered == 10);
  CHECK(now.ask<memory_counter>("m", NoteT{})->number == answered);
}

TEST_CASE("durable: a shard that takes no messages does not hold up those for others", "[actor][durable]") {
  scene now{3};
  const auto key_in = [](shard_id shard) {
    std::string key = "k";
    while (shard_of({"counter", key}, 3) != shard)
      key += 'k';
    return key;
  };
  std::vector<std::int64_t> sums;
  scripts["got"] = [&](NoteT& state, turn&) { sums.push_back(state.number); };
  scripts["send"] = [&](NoteT&, turn& current) {
    for (std::int64_t i = 0; i < 999; ++i) // more than the window holds
      current.send<counter_actor>(key_in(1), NoteT{"got", i});
    current.send<counter_actor>(key_in(2), NoteT{"", 7});
  };
  const std::string head{'\0', '\1', head_prefix};
  now.store->table[head] = "";
  now.restart();
  now.ask(key_in(0), NoteT{"send", 0});
  now.on.pass(5s);
  CHECK(now.number(key_in(2)) == 7);
  CHECK(sums.empty());

  now.store->table.erase(head);
  post(now.service().addresses.keeper, lease_wanted{1}); // so that only this shard loads again
  now.on.pass(5s);
  REQUIRE(sums.size() == 999);
  for (std::int64_t i = 0; i < 999; ++i)
    REQUIRE(sums[static_cast<std::size_t>(i)] == i * (i + 1) / 2);
  CHECK(now.records(outbox_prefix).empty());
}

TEST_CASE("durable: a damaged state fails only its own actor, until that is deleted", "[actor][durable]") {
  scene now{1};
  scripts["later"] = [](NoteT&, turn& current) { current.set_timer("t", 1min, NoteT{"", 100}); };
  now.ask("a", NoteT{"later", 1});
  now.ask("b", NoteT{"", 1});
  now.store->table.at(std::string(2, '\0') + actor_key({"counter", "a"})) = "";
  now.restart();
  CHECK(fails_with(now.ask("a", NoteT{"", 1}), "damaged"));
  CHECK(now.number("b") == 1);
  CHECK(now.http("DELETE", "/*/*", "/counter/a").status == 200);
  CHECK(now.ask("a", NoteT{"", 5})->number == 5);
  now.on.pass(2min); // its timer is gone, too
  CHECK(now.number("a") == 5);
}

} // namespace durable_trouble_test

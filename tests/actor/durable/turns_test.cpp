// SPDX-License-Identifier: BSD-3-Clause
// The rules of docs/guides/durable-actors.md, one after another.
#include "tests/actor/durable/durable_scene.hpp"

#include <boost/json.hpp>

namespace durable_turns_test {

using namespace durable_scene;

boost::json::array dead_letters(scene& now) {
  return boost::json::parse(now.http("GET", "/dead-letters", "/dead-letters").body)
    .at("dead_letters")
    .as_array();
}

TEST_CASE("durable: a state outlives the memory and the process, until it is forgotten", "[actor][durable]") {
  scene now;
  scripts["forget"] = [](NoteT&, turn& current) { current.forget(); };
  const std::string key{"\0/\xff", 3};
  CHECK(now.ask(key, NoteT{"", 5})->number == 5);
  for (int other = 0; other < 100; ++other)
    now.ask(std::to_string(other), NoteT{"", 1});
  CHECK(now.service().statuses[0].status.loaded <= 5);
  CHECK(now.ask(key, NoteT{"", 1})->number == 6);
  now.on.pass(10min);
  now.ask("0", PeekT{});
  CHECK(now.service().statuses[shard_of({"counter", "0"}, 2)].status.loaded == 1);
  now.restart();
  CHECK(now.number(key) == 6);
  CHECK(now.ask(key, NoteT{"forget", 1})->number == 0); // The handler returns the state after forget().
  CHECK(now.number(key) == 0);
  CHECK(now.records(actor_prefix).size() == 100);
}

/// The kind `counter` as a client with another schema declares it: its answer has a required field.
struct strict_counter {
  static constexpr auto kind = "counter";
  using takes = messages<PeekT>;
  probe::StrictT on(const PeekT&, turn&) const { return {}; }
};

TEST_CASE("durable: an answer that the caller's schema rejects ends the call", "[actor][durable]") {
  scene now;
  std::optional<expected<probe::StrictT, call_error>> outcome;
  actors{now}.at<strict_counter>("a").ask(PeekT{}, 5s, [&](auto answer) { outcome = std::move(answer); });
  now.on.pass(100ms);
  REQUIRE(outcome);
  REQUIRE_FALSE(outcome->has_value());
  CHECK(outcome->error().may_have_happened());
  CHECK_THAT(outcome->error().text, Catch::Contains("does not fit this program's schema"));
}

TEST_CASE("durable: an exception undoes all of its turn, and nothing else", "[actor][durable]") {
  scene now{1};
  scripts["throw"] = [](NoteT& state, turn& current) {
    current.send<counter_actor>("b", NoteT{"", 1});
    current.set_timer("t", 1ms, NoteT{"", 1});
    current.start(JobT{});
    if (state.number > 100)
      throw refused{"too much"};
    throw 5; // NOLINT: users may throw anything
  };
  now.begin("a", NoteT{"", 1});
  const auto said_no = now.begin("a", NoteT{"throw", 100});
  const auto threw = now.begin("a", NoteT{"throw", 10});
  CHECK(now.ask("a", NoteT{"", 1})->number == 2);
  CHECK((code_of(**said_no) == call_errc::refused && fails_with(**said_no, "too much")));
  CHECK(code_of(**threw) == call_errc::failed);
  now.on.pass(1s);
  CHECK((now.number("a") == 2 && now.number("b") == 0));
}

TEST_CASE("durable: a refusal keeps its code and its status, also for a repeat after a restart",
          "[actor][durable]") {
  scene now{1};
  scripts["sold out"] = [](NoteT&, turn&) { throw refused{"no tea", "out_of_stock", 422}; };
  for (int round = 0; round < 2; ++round) {
    const auto refusal = now.ask("a", NoteT{"sold out", 1}, "key").error();
    CHECK(refusal.text == "no tea");
    CHECK(refusal.refusal_code == "out_of_stock");
    CHECK(refusal.refusal_status == 422);
    now.restart();
    scripts.clear();
  }
  CHECK_THROWS_AS((refused{"no tea", "two words"}), std::invalid_argument);
  CHECK_THROWS_AS((refused{"no tea", "out_of_stock", 500}), std::invalid_argument);
}

TEST_CASE("durable: calls share a commit, and a read writes nothing", "[actor][durable]") {
  scene now;
  now.ask("a", NoteT{"", 1});
  const auto before = now.store->writes;
  CHECK(now.number("a") == 1);
  CHECK(now.store->writes == before);
  for (int i = 0; i < 200; ++i)
    now.begin(std::to_string(i % 4), NoteT{"", 1});
  now.on.pass(1ms);
  CHECK(now.store->writes <= before + 4);
  CHECK(now.number("3") == 50);
}

TEST_CASE("durable: a call whose commit has lost its answer happens once", "[actor][durable]") {
  scene now;
  now.ask("a", NoteT{"", 1});
  now.store->answers_to_lose = 1;
  CHECK(now.ask("a", NoteT{"", 1})->number == 2);
  CHECK(now.store->answers_to_lose == 0);
  CHECK(now.number("a") == 2);
}

TEST_CASE("durable: an idempotency key gets the first answer for 24 hours", "[actor][durable]") {
  scene now{1};
  scripts["forget"] = [](NoteT&, turn& current) { current.forget(); };
  CHECK(now.ask("a", NoteT{"", 1}, "key")->number == 1);
  CHECK(code_of(now.ask("a", NoteT{"", 2}, "key")) == call_errc::key_reused);
  CHECK(now.ask("b", NoteT{"", 2}, "key")->number == 2);
  now.ask("a", NoteT{"forget", 0});
  now.restart();
  CHECK(now.ask("a", NoteT{"", 1}, "key")->number == 1);
  CHECK(now.number("a") == 0);
  now.stop();
  now.on.pass(48h); // This could also be a step of the clock, so it does not count.
  now.restart();
  now.on.pass(23h + 59min);
  CHECK(code_of(now.ask("a", NoteT{"", 2}, "key")) == call_errc::key_reused);
  now.on.pass(2min);
  CHECK(now.records(answers_prefix).empty());
  CHECK(now.records(agenda_prefix).empty());
  CHECK(now.ask("a", NoteT{"", 2}, "key")->number == 2);
}

TEST_CASE("durable: an idempotency key that cannot be honoured fails its call", "[actor][durable]") {
  scene now;
  CHECK(code_of(now.ask("a", NoteT{"", 1}, "")) == call_errc::invalid);
  CHECK(now.number("a") == 0);
  CHECK(code_of(now.ask<memory_counter>("a", NoteT{"", 1}, "key")) == call_errc::invalid);
  CHECK(now.ask<memory_counter>("a", NoteT{"", 2})->number == 2);
}

TEST_CASE("durable: more messages than fit into the memory arrive once and in order", "[actor][durable]") {
  scene now;
  std::vector<std::int64_t> sums;
  scripts["send"] = [](NoteT&, turn& current) {
    for (std::int64_t i = 0; i < 1'000; ++i)
      current.send<counter_actor>("b", NoteT{"got", i});
  };
  scripts["got"] = [&](NoteT& state, turn& current) {
    sums.push_back(current.sender() == actor_name{"counter", "a"} ? state.number : -1);
  };
  now.ask("a", NoteT{"send", 0});
  now.on.pass(1s);
  REQUIRE(sums.size() == 1'000);
  for (std::int64_t i = 0; i < 1'000; ++i)
    REQUIRE(sums[static_cast<std::size_t>(i)] == i * (i + 1) / 2);
  CHECK(now.records(outbox_prefix).empty());
}

TEST_CASE("durable: the answer or refusal of a question comes back with its tag", "[actor][durable]") {
  scene now;
  scripts["ask"] = [](NoteT&, turn& current) { current.ask<counter_actor>("b", NoteT{"", 7}, "first"); };
  scripts["beg"] = [](NoteT&, turn& current) { current.ask<counter_actor>("b", NoteT{"no", 1}, "second"); };
  scripts["no"] = [](NoteT&, turn&) { throw refused{"never"}; };
  scripts["answer"] = [](NoteT& state, turn& current) {
    state.text = current.tag() + " from " + current.sender().key;
  };
  now.ask("a", NoteT{"ask", 0});
  now.on.pass(1s);
  CHECK(now.ask("a", PeekT{})->text == "first from b");
  now.ask("a", NoteT{"beg", 0});
  now.on.pass(1s);
  CHECK(now.ask("a", PeekT{})->text == "second: never");
  CHECK(now.number("a") == 7);
  CHECK(dead_letters(now).empty());
}

TEST_CASE("durable: timers survive, repeat, and are replaced, cancelled and forgotten", "[actor][durable]") {
  scene now;
  scripts["set"] = [](NoteT&, turn& current) {
    current.set_timer("once", 1s, NoteT{"", 1'000'000});
    current.set_timer("once", 1h, NoteT{"", 1'000});
    current.set_timer("never", 2s, NoteT{"", 1'000'000});
    current.repeat_timer("again", 10min, NoteT{"", 1});
  };
  scripts["cancel"] = [](NoteT&, turn& current) { current.cancel_timer("never"); };
  scripts["forget"] = [](NoteT&, turn& current) { current.forget(); };
  now.ask("a", NoteT{"set", 0});
  now.ask("a", NoteT{"cancel", 0});
  now.on.pass(21min);
  CHECK(now.number("a") == 2);
  now.stop();
  now.on.pass(1h); // six periods are missed
  now.restart();
  now.on.pass(1s);
  CHECK(decode<state_record>(now.records(actor_prefix).at(0))->timers.size() == 1);
  CHECK(now.number("a") == 1'003);
  now.ask("a", NoteT{"forget", 0});
  now.on.pass(20min);
  CHECK(now.records(actor_prefix).empty());
}

TEST_CASE("durable: a timer that is due does not fire once an earlier one has cancelled it",
          "[actor][durable]") {
  scene now;
  scripts["set"] = [](NoteT&, turn& current) {
    current.set_timer("first", 1s, NoteT{"cancel", 1});
    current.set_timer("second", 1s, NoteT{"", 10});
  };
  scripts["cancel"] = [](NoteT&, turn& current) { current.cancel_timer("second"); };
  now.ask("a", NoteT{"set", 0});
  now.on.pass(2s);
  CHECK(now.number("a") == 1);
}

TEST_CASE("durable: more timers than fit into the memory fire at their times", "[actor][durable]") {
  scene now{1};
  std::vector<std::string> fired;
  scripts["set"] = [](NoteT& state, turn& current) {
    current.set_timer("t", 1s * state.number, NoteT{"fired", 0});
  };
  scripts["fired"] = [&](NoteT&, turn& current) { fired.push_back(current.key()); };
  for (int i = 1'000; i > 0; --i)
    now.begin(std::to_string(i), NoteT{"set", i});
  now.on.pass(500s + 500ms);
  CHECK(fired.size() == 500);
  now.on.pass(500s);
  REQUIRE(fired.size() == 1'000);
  for (std::size_t i = 0; i < fired.size(); ++i)
    REQUIRE(fired[i] == std::to_string(i + 1));
}

TEST_CASE("durable: a task runs after its commit, again after failures, and can give up",
          "[actor][durable]") {
  scene now;
  std::set<std::string> ids;
  scripts["start"] = [](NoteT& state, turn& current) {
    current.start(JobT{std::to_string(state.number)}, "tag");
  };
  job_script = [&](const JobT& job, task& current) {
    ids.insert(current.id());
    if (current.failures() < 3)
      throw std::runtime_error{"not yet"};
    if (job.text != "1")
      throw refused{"no use"};
    return NoteT{"", 10};
  };
  REQUIRE(now.number("a") == 0); // the kinds are entered in the catalog while there is room
  now.store->write_error = store::store_errc::no_space;
  CHECK(code_of(now.ask("a", NoteT{"start", 1})) == call_errc::no_space);
  now.store->write_error.reset();
  now.on.pass(2s);
  CHECK(ids.empty());
  now.ask("a", NoteT{"start", 1});
  now.on.pass(500ms);
  now.restart();
  now.on.pass(2s);
  CHECK((now.number("a") == 11 && ids.size() == 1));
  CHECK(now.on.log().has("the task Job of counter a runs again in 1000 ms: not yet"));
  now.ask("a", NoteT{"start", 1});
  now.on.pass(3s);
  CHECK(now.ask("a", PeekT{})->text == "tag: no use");
  CHECK(now.records(task_prefix).empty());
}

TEST_CASE("durable: a dead letter lets later messages pass, and can be sent again or deleted",
          "[actor][durable]") {
  scene now;
  int tries = 0;
  scripts["send"] = [](NoteT&, turn& current) {
    current.send<counter_actor>("b", NoteT{"throw", 100});
    current.send<counter_actor>("b", NoteT{"refuse", 10});
    current.send<counter_actor>("b", NoteT{"", 1});
  };
  scripts["throw"] = [&](NoteT&, turn&) { throw std::runtime_error{"try " + std::to_string(++tries)}; };
  scripts["refuse"] = [](NoteT&, turn&) { throw refused{"closed"}; };
  now.ask("a", NoteT{"send", 0});
  now.on.pass(1s);
  now.restart();
  CHECK(now.number("b") == 1);
  const auto dead = dead_letters(now);
  REQUIRE(dead.size() == 2);
  CHECK(dead[0].at("reason") == "try 3");
  CHECK(dead[1].at("reason") == "closed");
  CHECK(dead[1].at("body") == boost::json::parse(R"({"text":"refuse","number":10})"));
  const auto path = [&](std::size_t i) {
    return "/dead-letters/" + std::string{dead[i].at("id").as_string()};
  };
  const auto first =
    boost::json::parse(now.http("GET", "/dead-letters", "/dead-letters", {{"limit", "1"}}).body);
  CHECK(first.at("next") == dead[0].at("id"));
  scripts.erase("throw");
  CHECK(now.http("POST", "/dead-letters/*/resend", path(0) + "/resend").status == 200);
  CHECK(now.http("POST", "/dead-letters/*/resend", path(0) + "/resend").status == 404);
  CHECK(now.http("DELETE", "/dead-letters/*", path(1)).status == 200);
  CHECK(now.number("b") == 101);
  CHECK(dead_letters(now).empty());
}

TEST_CASE("durable: a kind in memory needs no commit, but a lease", "[actor][durable]") {
  scene now;
  scripts["send"] = [](NoteT&, turn& current) { current.send<counter_actor>("a", NoteT{"", 1}); };
  scripts["timer"] = [](NoteT&, turn& current) { current.set_timer("t", 1s, NoteT{}); };
  now.ask<memory_counter>("m", NoteT{"", 1});
  const auto before = now.store->writes;
  CHECK(now.ask<memory_counter>("m", NoteT{"", 1})->number == 2);
  CHECK(now.store->writes == before);
  CHECK(now.ask<memory_counter>("m", NoteT{"send", 1})->number == 3);
  now.on.pass(1s);
  CHECK(now.number("a") == 1);
  CHECK(fails_with(now.ask<memory_counter>("m", NoteT{"timer", 0}), "cannot have timers"));
  SECTION("it loses its members when it is idle") {
    now.on.pass(7min);
  }
  SECTION("and when another process has had its shard") {
    const auto names = lease_names("node", 2);
    CHECK(now.store->release(now.service().settings.owner, names));
    CHECK(now.store->claim("other", names, 10s));
    now.on.pass(2s);
    CHECK(code_of(now.ask<memory_counter>("m", NoteT{"", 1})) == call_errc::timed_out);
    now.on.pass(5s);
  }
  CHECK(now.ask<memory_counter>("m", NoteT{"", 1})->number == 1);
}

TEST_CASE("durable: an older state is migrated once, and a newer one is not misread", "[actor][durable]") {
  scene now;
  now.ask("a", NoteT{"", 2});
  now.restart(kinds<later_counter>);
  CHECK(now.number("a") == 200);
  CHECK(now.ask("a", NoteT{"", -198})->number == 2); // the bytes of version 1 again
  CHECK(now.ask("new", NoteT{"", 1})->number == 1);
  now.restart(kinds<later_counter>);
  CHECK((now.number("a") == 2 && now.number("new") == 1));
  now.restart();
  CHECK_FALSE(now.ask("a", PeekT{}).error().may_have_happened()); // it gets no shard
  CHECK(now.on.log().has("use the newer program"));
  now.store->table.erase("\xff\xfe" + std::string{"counter"}); // the version in the catalog
  now.restart();
  CHECK(fails_with(now.ask("a", PeekT{}), "version 2"));
}

} // namespace durable_turns_test

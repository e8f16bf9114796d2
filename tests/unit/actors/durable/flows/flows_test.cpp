// SPDX-License-Identifier: BSD-3-Clause
// The rules of flows, with the test kit and in one shard. The scenario durable-flows runs flows under faults.
#include "actors/durable/layout.hpp"
#include "tests/unit/actors/durable/flows/flow_fixture.hpp"

namespace flows_test {

using namespace flow_fixture;

waits<NoteT> signalled(JobT, own_flow& flow) {
  const auto signal = reaches(flow, 1);
  const auto limit = flow.sleep(240h);
  co_await any(signal, limit);
  const auto sum = add_to_state(flow, 10);
  if (is_broken)
    throw std::runtime_error{"broken"};
  co_return sum;
}

// ---- with the test kit

waits<NoteT> compensating(JobT job, own_flow& flow) {
  [[maybe_unused]] const auto bystander = nap(flow);
  const auto held = flow.ask<adder>("b", PeekT{});
  co_await held;
  try {
    const auto first = nap(flow);
    const auto second = nap(flow);
    const auto both = job.text == "all" ? all(first, second) : any(first, second);
    co_await both;
    co_return {"slept"};
  } catch (const cancelled&) {
    add_to_state(flow, held.get().number);
  }
  const auto cleanup = flow.cleanup();
  co_await flow.sleep(1s);
  throw refused{"undone"};
}

TEST_CASE_METHOD(flow_kit, "flows: a cancellation spares asks, reaches sub-flows, and comes once",
                 "[unit][durable]") {
  const auto flow = begin(compensating, GENERATE("all", "any"));
  flow.cancel();
  CHECK_THAT(flow.waits_for(), Contains("ask adder b"));
  one.answer<PeekT>(NoteT{"", 5});
  flow.cancel();
  CHECK(flow.waits_for() == "sleep");
  one.pass(1s);
  CHECK_THROWS_WITH(flow.get(), "undone");
  CHECK((one->state.number == 5 && one.sent<PeekT>().size() == 1));
}

waits<NoteT> gathering(JobT job, own_flow& flow) {
  std::vector<step<NoteT>> asks;
  for (int i = 0; i < std::stoi(job.text); ++i)
    asks.push_back(flow.ask<adder>(key_in(1), PeekT{}));
  co_await any(asks);
  if (is_broken)
    throw std::runtime_error{"broken"};
  co_await all(asks);
  co_return asks.back().get();
}

TEST_CASE_METHOD(flow_kit, "flows: all() waits for each step before it throws a refusal", "[unit][durable]") {
  const auto flow = begin(gathering, "2");
  one.answer<PeekT>(refusal{"no"});
  CHECK_FALSE(flow.is_done());
  one.answer<PeekT>(NoteT{});
  CHECK_THROWS_WITH(flow.get(), "no");
  CHECK_THROWS_WITH(begin(gathering, "0"), Contains("no steps"));
  CHECK_THROWS_WITH(begin(gathering, "1001"), Contains("1000 steps"));
  CHECK_NOTHROW(begin(gathering, "1000"));
}

waits<NoteT> recording(JobT, own_flow& flow) {
  using values = std::vector<std::optional<double>>;
  add_to_state(flow, 1);
  try {
    flow.with("refuse", [](waiter& self, turn& current) {
      self.on(NoteT{"send", 100}, current);
      throw refused{"no"};
    });
  } catch (const refused& why) {
    flow.log(why.what());
  }
  const auto got = flow.with("values", [](waiter&, turn&) { return values{0, std::nullopt, -0.5}; });
  co_await flow.sleep(std::chrono::milliseconds{1 + flow.random() % 100 + (is_broken ? 1 : 0)});
  co_return {"", got == values{0, std::nullopt, -0.5}};
}

TEST_CASE_METHOD(flow_kit, "flows: with() runs once, and its refusal undoes only its own changes",
                 "[unit][durable]") {
  const auto flow = begin(recording);
  one.pass(1s);
  CHECK(
    (flow.get().number == 1 && one->state.number == 1 && one.sent<NoteT>().empty() && one.log().size() == 1));
  begin(recording);
  is_broken = true;
  CHECK_THROWS_WITH(one.pass(1s), Contains("step 4") && Contains("other values"));
}

waits<NoteT> looping(JobT job, own_flow& flow) {
  const auto asked = flow.ask<adder>("b", PeekT{});
  const auto limit = flow.sleep(1s);
  co_await any(asked, limit);
  if (!asked.is_done())
    co_return flow.again(JobT{job.text + "+"});
  co_return {job.text, asked.get().number};
}

TEST_CASE_METHOD(flow_kit, "flows: again() keeps the caller, and drops the results of earlier steps",
                 "[unit][durable]") {
  const auto flow = begin(looping);
  one.pass(2s);
  for (int number = 1; number <= 3; ++number)
    one.answer<PeekT>(NoteT{"", number});
  CHECK((flow.get().text == "++" && flow.get().number == 3));
}

struct closing_guard {
  own_flow& flow;
  ~closing_guard() noexcept(false) {
    flow.with("close", [](waiter&, turn&) -> int {
      is_broken ? throw std::runtime_error{"broken"} : throw refused{"no"};
    });
  }
};

waits<NoteT> guarded(JobT job, own_flow& flow) {
  const closing_guard guard{flow};
  co_await flow.sleep(1s);
  if (!job.text.empty())
    throw refused{job.text};
  co_return {};
}

TEST_CASE_METHOD(flow_kit, "flows: a with() that fails in a destructor does not end the process",
                 "[unit][durable]") {
  const bool unwinds = GENERATE(false, true);
  const auto flow = begin(guarded, unwinds ? "first" : "");
  is_broken = GENERATE(false, true);
  CHECK_THROWS_WITH((one.pass(1s), flow.get()), Catch::EndsWith(is_broken ? "stuck: broken"
                                                                : unwinds ? "another exception: no"
                                                                          : "no"));
}

// ---- in a shard

TEST_CASE_METHOD(flow_shard, "flows: a signal, the flow's next turn and its answer share a commit",
                 "[unit][durable]") {
  begin(signalled);
  send(asking(call_request::action::await_flow));
  send({letter_with(NoteT{"", 1})});
  CHECK(one->out.empty());
  one->end_job();
  CHECK((one->take<attempt_ended>().size() == 2 && is_clean()));
  CHECK(number_of(result()) == 11);
  CHECK(number_of(call({letter_with(JobT{})})) == 21); // The signal has come early.
  CHECK(error_of(command(cancel_flow)) == call_errc::not_found);
  CHECK(is_clean());
}

TEST_CASE_METHOD(flow_shard, "flows: after the end, an idempotency key lasts a day, and a result a week",
                 "[unit][durable]") {
  begin(signalled, "", "key");
  pass(239h);
  const auto first = id;
  begin(signalled, "", "key");
  CHECK(id == first);
  start(1);
  pass(1h);
  pass(23h);
  CHECK(number_of(call({letter_with(JobT{}), "key"})) == 10);
  CHECK(error_of(call({letter_with(JobT{"other"}), "key"})) == call_errc::key_reused);
  CHECK(one->machine.snapshot().keys == 1);
  pass(2h);
  CHECK(number_of(result()) == 10);
  pass(144h);
  for (int sweeps = 0; sweeps < 2; ++sweeps) { // one for the keys, and one for the stories
    one->feed(lease_renewed{one->epoch, one->now + 3s});
    settle();
  }
  CHECK(error_of(result()) == call_errc::not_found);
}

TEST_CASE_METHOD(flow_shard, "flows: an exception undoes the flow's turn, but not its signal",
                 "[unit][durable]") {
  begin(signalled);
  start(1);
  is_broken = true;
  CHECK((number_of(signal()) == 1 && number_of(signal()) == 2));
  CHECK((trouble() == "broken" && one->machine.snapshot().stuck_flows == 1));
  CHECK(error_of(call({letter_with(JobT{})})) == call_errc::failed);
  start(2);
  is_broken = false;
  start(2);
  CHECK(error_of(result()) == call_errc::running);
  GENERATE(false, true) ? start(3) : void(command(retry_flow));
  CHECK((number_of(result()) == 12 && is_clean()));
}

TEST_CASE_METHOD(flow_shard, "flows: a stuck flow keeps the results that come meanwhile", "[unit][durable]") {
  begin(gathering, "3");
  is_broken = true;
  for (const auto step : {2U, 3U, 1U})
    answer(step);
  one->settle();
  is_broken = false;
  start(2);
  CHECK((number_of(result()) == 3 && disk.letters(outbox_prefix).size() == 3));
}

waits<NoteT> with_new_step(JobT job, own_flow& flow) {
  if (is_broken || flow.version() >= 2)
    add_to_state(flow, 100);
  return signalled(std::move(job), flow);
}

TEST_CASE_METHOD(flow_shard, "flows: a new step needs a guard, and a new flow a higher version",
                 "[unit][durable]") {
  begin(signalled);
  script = with_new_step;
  is_broken = true;
  start(2, 2);
  signal();
  CHECK_THAT(trouble(), Contains("step 1, the journal has `until sum`, but the code has `with add`") &&
                          Contains("flow.version() >= 2"));
  is_broken = false;
  start(3, 2);
  CHECK((number_of(result()) == 11 && number_of(call({letter_with(JobT{})})) == 121));
  CHECK_THAT(next_layout(kind_of<waiter>(), next_layout(kind_of<adder>(), {}).value()).error().text,
             Contains("the flow Job is new"));
}

bool moves_up = false;

waits<NoteT> with_moved_step(JobT, own_flow& flow) {
  const auto is_first = [&] { return (is_broken && flow.version() >= 2) == moves_up; };
  if (is_first())
    add_to_state(flow, 1);
  co_await flow.sleep(1s);
  if (!is_first())
    add_to_state(flow, 1);
  co_await flow.sleep(1s);
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "flows: a step that moves between two guards happens once", "[unit][durable]") {
  moves_up = GENERATE(false, true);
  begin(with_moved_step);
  is_broken = true;
  for (int turn = 0; turn < 2; ++turn) {
    start(2, 2);
    pass(1s);
  }
  CHECK((result() && disk.sum() == 1));
}

TEST_CASE_METHOD(flow_shard, "flows: deleting an actor ends its flows, and tells those who have asked",
                 "[unit][durable]") {
  begin(signalled);
  auto question = letter_with(JobT{});
  question.role = letter_role::question;
  question.from = {"adder", key_in(1)};
  question.waiter = {7, 1};
  receive(question);
  one->settle();
  start(1);
  REQUIRE(call(asking(call_request::action::forget)));
  CHECK((error_of(result()) == call_errc::refused && is_clean() && !disk.records.contains(actor_key(self))));
  const auto told = disk.letters(outbox_prefix).at(0);
  CHECK((told.table == uncertain_table && told.waiter.flow == 7));
}

TEST_CASE_METHOD(flow_shard, "flows: damage is reported, and an operator can end such a flow",
                 "[unit][durable]") {
  begin(signalled, std::string(2'000, 'x')); // The turns of a long journal have records of their own.
  const auto turn = GENERATE(0U, 1U);
  disk.records.at(flow_key(self, id, turn)).clear();
  start(1);
  CHECK(signal());
  CHECK_THAT(turn == 0 ? command(retry_flow).error().text : trouble(), Contains("damaged"));
  REQUIRE(command(abort_flow));
  CHECK((signal() && error_of(result()) == call_errc::refused && is_clean()));
}

TEST_CASE_METHOD(flow_shard, "flows: the kept answer of a command has no journal", "[unit][durable]") {
  begin(signalled, "personal");
  REQUIRE(command(retry_flow));
  for (const auto& [key, value] : disk.records)
    CHECK(value.contains("personal") == (key.front() == flow_prefix));
}

TEST_CASE_METHOD(flow_shard, "flows: a receipt costs no commit of its own", "[unit][durable]") {
  begin(gathering, "1");
  one->feed(receipt{1, 0, one->only<transfer>().letters.at(0).first});
  CHECK_FALSE(one->job);
  GENERATE(false, true) ? answer(1) : one->pass(100ms);
  one->end_job();
  CHECK((!one->job && disk.letters(outbox_prefix).empty()));
}

waits<NoteT> endless(JobT job, own_flow& flow) {
  for (;;) {
    flow.with("pad", [](waiter&, turn&, const std::string& text) { return text; }, job.text);
    co_await flow.sleep(0s);
  }
}

TEST_CASE_METHOD(flow_shard, "flows: a journal has limits", "[unit][durable]") {
  begin(endless);
  CHECK_THAT(trouble(), Contains("50001 turns"));
  begin(endless, std::string(500'000, 'x'));
  CHECK_THAT(trouble(), Contains("bytes of journal"));
}

waits<> lingering(std::string padding, own_flow& flow) {
  flow.with("pad", [](waiter&, turn&, const std::string& text) { return text; }, padding);
  co_await flow.sleep(90s);
}

/// Each round leaves a sub-flow behind.
waits<NoteT> overlapping(JobT job, own_flow& flow) {
  if (add_to_state(flow, 1).number > 1 && is_broken)
    throw std::runtime_error{"broken"};
  [[maybe_unused]] const auto child = lingering(job.text, flow);
  const auto next = job.text.empty() ? reaches(flow, 2) : step<>{flow.sleep(60s)};
  co_await next;
  if (add_to_state(flow, 0).number >= 80)
    co_return {};
  co_return flow.again(job);
}

TEST_CASE_METHOD(flow_shard, "flows: again() gets a new journal although its rounds overlap",
                 "[unit][durable]") {
  begin(overlapping, std::string(500'000, 'x'));
  for (int round = 0; round < 200; ++round)
    pass(30s);
  CHECK((result() && is_clean()));
}

TEST_CASE_METHOD(flow_shard, "flows: a round that is stuck behind a signal is kept", "[unit][durable]") {
  begin(overlapping);
  is_broken = true;
  signal();
  is_broken = false;
  start(2);
  pass(90s);
  CHECK((result() && is_clean()));
}

waits<NoteT> backing_off(JobT, own_flow& flow) {
  for (auto pause = is_broken ? 2s : 1s; pause < 100s; pause *= 2)
    co_await flow.sleep(pause);
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "flows: longer sleeps are not taken for swapped ones", "[unit][durable]") {
  begin(backing_off);
  pass(1s);
  is_broken = true;
  start(2);
  pass(2s);
  CHECK(trouble().empty());
}

TEST_CASE_METHOD(flow_shard, "flows: deleting an actor erases their stories", "[unit][durable]") {
  std::vector<std::uint64_t> ids;
  while (ids.size() < 3) {
    begin(backing_off, "personal");
    ids.push_back(id);
    if (ids.size() != 2)
      command(cancel_flow);
  }
  REQUIRE(call(asking(call_request::action::forget)));
  pass(1s);
  for (const auto each : ids) {
    id = each;
    CHECK(error_of(result()) == (id == ids[1] ? call_errc::refused : call_errc::not_found));
  }
  CHECK(std::ranges::none_of(
    disk.records, [](const auto& each) { return each.second.find("personal") != std::string::npos; }));
}

waits<NoteT> sending_much(JobT, own_flow& flow) {
  const auto signal = reaches(flow, 1);
  co_await signal;
  flow.send<adder>(key_in(1), NoteT{std::string(10'000, 'x')});
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "flows: one signal wakes as many flows as may watch an actor",
                 "[unit][durable]") {
  script = sending_much;
  for (std::size_t count = 0; count < watching_flows_max; ++count)
    receive(letter_with(JobT{}));
  one->settle();
  CHECK(error_of(call({letter_with(JobT{})})) == call_errc::overloaded);
  start(1);
  signal();
  CHECK((is_clean() && disk.letters(outbox_prefix).size() == watching_flows_max));
}

TEST_CASE_METHOD(flow_shard, "flows: the limit of open flows refuses calls, but no accepted message",
                 "[unit][durable]") {
  state_record full;
  for (std::uint64_t number = 1; number < actor_flows_max; ++number)
    full.flows[number] = flow_mode::waiting;
  disk.records[actor_key(self)] = encode(full);
  begin(signalled);
  CHECK((id != 0 && error_of(call({letter_with(JobT{})})) == call_errc::overloaded));
  auto message = letter_with(JobT{});
  message.from = {"adder", "b"};
  receive(message);
  one->settle();
  CHECK((one->machine.snapshot().flows == 2 && disk.letters(dead_prefix).empty()));
}

waits<NoteT> watching_later(JobT job, own_flow& flow) {
  co_await flow.sleep(1s);
  const auto rest = signalled(std::move(job), flow);
  co_await rest;
  co_return rest.get();
}

TEST_CASE_METHOD(flow_shard, "flows: accepted flows may exceed the limit of conditions", "[unit][durable]") {
  script = watching_later;
  for (std::size_t count = 0; count <= watching_flows_max; ++count)
    receive(letter_with(JobT{}));
  one->settle();
  pass(1s);
  signal();
  CHECK((is_clean() && disk.sum() == 1 + 10 * (watching_flows_max + 1)));
}

TEST_CASE_METHOD(flow_shard, "flows: a retry checks the condition of an undone turn again",
                 "[unit][durable]") {
  begin(signalled);
  is_broken = true;
  signal();
  is_broken = false;
  call({letter_with(NoteT{"", -1})});
  command(retry_flow);
  CHECK((trouble().empty() && error_of(result()) == call_errc::running));
  signal();
  CHECK(number_of(result()) == 11);
}

waits<NoteT> with_many_timers(JobT job, own_flow& flow) {
  const std::shared_ptr<void> guard{nullptr, [&flow](void*) { add_to_state(flow, 1); }};
  [[maybe_unused]] const auto work = flow.start(job);
  co_await flow.sleep(1s);
  flow.with("timers", [](waiter&, turn& current) {
    for (std::size_t name = 0; name <= timers_max; ++name)
      current.set_timer(std::to_string(name), 1h, NoteT{});
    return PeekT{};
  });
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "flows: too many timers make a flow stuck, and an abort stops its tasks",
                 "[unit][durable]") {
  begin(with_many_timers);
  start(1); // This destroys the frame, whose guard must neither throw nor count.
  pass(1s);
  CHECK_THAT(trouble(), Contains("101 timers"));
  command(abort_flow);
  for (const auto& each : one->take<task_recalled>())
    if (each.stops)
      one->feed(task_ran::recalled(each.key));
  settle();
  CHECK((disk.letters(task_prefix).empty() && number_of(signal()) == 1));
  CHECK_THAT(disk.letters(dead_prefix).at(0).reason, Contains("has not waited for `task probe.Job`"));
  CHECK(next_layout(kind_of<waiter>(), {}).value().fields.contains(std::string{codec<PeekT>::table}));
}

waits<NoteT> working(JobT job, own_flow& flow) {
  const auto work = flow.start(job);
  co_await work;
  co_return work.get();
}

TEST_CASE_METHOD(flow_shard, "flows: the result of a task shares a commit with the next turn",
                 "[unit][durable]") {
  script = working;
  call({letter_with(JobT{}, {"adder", key_in(0)})});
  const auto key = one->only<task_due>().key;
  one->now += GENERATE(0ms, 50ms);
  if (GENERATE(false, true)) { // The result comes just before the end of another job.
    send({letter_with(PeekT{}, {"adder", key_in(0)})});
    one->machine.handle(task_ran{key, codec<NoteT>::pack({})}, one->now);
    one->end_job();
    CHECK(one->answer());
  } else {
    one->feed(task_ran{key, codec<NoteT>::pack({})});
  }
  one->end_job();
  CHECK((!one->job && one->out.empty() && is_clean() && disk.letters(outbox_prefix).empty()));
}

waits<NoteT> counting(JobT, own_flow& flow) {
  std::int64_t sum = 0;
  for (int round = 0; round < 20; ++round) {
    sum += add_to_state(flow, 1).number;
    co_await flow.sleep(1s);
  }
  co_return {"", sum};
}

TEST_CASE_METHOD(flow_shard, "flows: a journal leaves the flow's record as it grows", "[unit][durable]") {
  begin(counting);
  std::vector<std::size_t> records;
  for (int round = 0; round < 20; ++round) {
    records.push_back(disk.scan(range_of({flow_prefix}, SIZE_MAX)).records.size());
    start(1);
    pass(1s);
  }
  CHECK((records.at(1) == 1 && records.back() == 21));
  CHECK((codec<NoteT>::unpack(result().value()).number == 210 && is_clean()));
}

TEST_CASE_METHOD(flow_shard, "flows: a crash or a hang is blamed on the flow, and not on its signal",
                 "[unit][durable]") {
  begin(signalled);
  one->blocking = {"a"};
  receive(letter_with(NoteT{"", 1}));
  one->blocking.clear();
  one->blocked.at(0).flows->running = id;
  SECTION("a crash") {
    one->feed(process_crashed{one->blocked[0].message.get(), nullptr});
    one->settle();
    start(1);
    CHECK_THAT(trouble(), Contains("crashed"));
  }
  SECTION("an interruption") {
    REQUIRE(call(asking(call_request::action::interrupt)));
    CHECK_THAT(trouble(), Contains("hung"));
    command(retry_flow);
    CHECK(number_of(result()) == 11);
    call({letter_with(NoteT{"", -10})});
  }
  SECTION("an abort") {
    CHECK((command(abort_flow) && is_clean()));
    const auto dead = disk.scan(range_of({dead_prefix}, SIZE_MAX)).records;
    REQUIRE(dead.size() == 1); // It says that the flow's code could not run.
    REQUIRE(call({{.tag = dead[0].first}, {}, call_request::action::discard}));
  }
  CHECK((number_of(signal()) == 2 && disk.letters(dead_prefix).empty()));
}

waits<NoteT> with_deadline(JobT, own_flow& flow) {
  const std::vector<step<>> steps{flow.ask<adder>(key_in(1), PeekT{}), reaches(flow, 1), flow.sleep(1s)};
  co_await any(steps);
  co_return {"", steps.back().is_done()};
}

TEST_CASE_METHOD(flow_shard, "flows: a late signal or answer does not beat a deadline after a pause",
                 "[unit][durable]") {
  begin(with_deadline);
  call(asking(call_request::action::pause));
  pass(3s);
  GENERATE(false, true) ? answer(1) : receive(letter_with(NoteT{"", 1}));
  one->settle();
  call(asking(call_request::action::resume));
  CHECK((number_of(result()) == 1 && is_clean()));
}

// ---- many flows on one actor

waits<NoteT> restless(JobT job, own_flow& flow) {
  const auto first = flow.sleep(std::stoi(job.text) * 1s);
  co_await first;
  co_await flow.sleep(20s);
  const auto answer = flow.ask<adder>(key_in(1), PeekT{});
  co_await answer;
  const auto signal = reaches(flow, 1);
  co_await signal;
  co_return {};
}

struct crowded_shard : flow_shard {
  void begin_many(std::size_t count) {
    script = signalled;
    for (std::size_t i = 0; i < count; ++i)
      receive(letter_with(JobT{}));
    one->settle();
  }
  std::string stored_actor() {
    auto actor = decode<state_record>(disk.records.at(actor_key(self))).value();
    REQUIRE(actor.has_flow_list == disk.records.contains(list_key));
    REQUIRE((!actor.has_flow_list || add_flow_list(actor, disk.records.at(list_key))));
    return encode(actor);
  }

  const std::string list_key = flow_list_key(actor_key(self));
};

TEST_CASE_METHOD(crowded_shard, "flows: an actor and its flow list always have what is in memory",
                 "[unit][durable]") {
  random_stream rng{GENERATE(1U, 2U)};
  std::vector<std::uint64_t> ids;
  for (int round = 0; round < 600; ++round) {
    const auto action = round < 10 ? 0 : rng.below(8);
    id = ids.empty() ? 0 : ids[rng.below(ids.size())];
    if (action < 2) {
      begin(restless, std::to_string(1 + rng.below(30)));
      ids.push_back(id);
    } else if (action == 2) {
      command(abort_flow);
    } else if (action < 5) {
      answer(3);
    } else if (action < 7) {
      pass(1s);
    } else {
      start(1);
    }
    one->settle();
    const auto in_memory = call(asking(call_request::action::inspect)).value();
    REQUIRE((in_memory == stored_actor()));
  }
  REQUIRE(disk.records.contains(list_key));
  REQUIRE(call(asking(call_request::action::forget)));
  pass(1s);
  CHECK(is_clean());
}

TEST_CASE_METHOD(crowded_shard, "flows: a new flow does not write all the others again", "[unit][durable]") {
  begin_many(inline_flows_max);
  CHECK_FALSE(disk.records.contains(list_key));
  begin_many(800);
  begin(signalled);
  std::size_t written = 0;
  for (int i = 0; i < 100; ++i)
    for (send({letter_with(JobT{})}); one->job; one->end_job())
      for (const auto& [key, value] : one->job->job.commit.changes)
        written += value.value_or("").size();
  CHECK(written / 100 < disk.records.at(list_key).size() / 10);
}

TEST_CASE_METHOD(crowded_shard, "flows: a flow list that is missing or damaged makes its actor damaged",
                 "[unit][durable]") {
  begin_many(inline_flows_max + 1);
  GENERATE(false, true) ? void(disk.records.erase(list_key)) : disk.records.at(list_key).clear();
  start(1);
  CHECK_THAT(signal().error().text, Contains("damaged"));
  REQUIRE(call(asking(call_request::action::forget)));
  CHECK((number_of(signal()) == 1 && !disk.records.contains(list_key)));
}

TEST_CASE_METHOD(crowded_shard, "flows: a flow list that a job has left out comes with the next job",
                 "[unit][durable]") {
  begin_many(inline_flows_max + 1);
  disk.records[actor_key({"adder", "large"})] = encode(state_record{std::string(job_load_bytes_max, 'x')});
  shard_data data;
  data.actor(actor_key(self), {});
  const auto first = data.take_job();
  data.actor(actor_key({"adder", "large"}), {});
  data.take_result(disk.run(first));
  data.take_result(disk.run(data.take_job()));
  CHECK(data.actor(actor_key(self), {}) == nullptr);
  disk.settle(data);
  const auto* const loaded = data.actor(actor_key(self), {});
  CHECK((loaded != nullptr && loaded->record.flows.size() == inline_flows_max + 1));
}

TEST_CASE_METHOD(crowded_shard, "flows: their timers leave room for a stopped timer to start again",
                 "[unit][durable]") {
  begin_many(timers_max);
  auto timer = letter_with(PeekT{});
  timer.role = letter_role::timer;
  timer.tag = "tick";
  timer.period_ms = 1'000;
  timer.is_stopped = true;
  disk.records[serial_key(dead_prefix, 1)] = encode(timer);
  REQUIRE(call({{.tag = serial_key(dead_prefix, 1)}, {}, call_request::action::resend}));
  CHECK(decode<state_record>(stored_actor()).value().timers.contains("tick"));
}

} // namespace flows_test

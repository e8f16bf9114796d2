// SPDX-License-Identifier: BSD-3-Clause
// Who ends a step, and what its flow learns. The scenario durable-cancellations does that under faults.
#include "tests/unit/actors/durable/flows/flow_fixture.hpp"

namespace cancelling_test {

using namespace flow_fixture;

/// Says what a wait for the step gives.
waits<std::string> fate_of(step<> work, own_flow&) {
  try {
    co_await work;
    co_return "done";
  } catch (const uncertain&) {
    co_return "uncertain";
  } catch (const refused&) {
    co_return "refused";
  }
}

struct cancelling_kit : flow_kit {
  std::string open_tasks() const {
    std::string texts;
    for (const auto& each : one.tasks<JobT>())
      texts += each.message.text;
    return texts;
  }
};

// ---- owners

waits<NoteT> leaving(JobT job, own_flow& flow) {
  const auto awaited = flow.start(JobT{"a"});
  [[maybe_unused]] const auto named = flow.start(JobT{"n"});
  const auto limit = flow.sleep(1s);
  co_await any(awaited, limit);
  flow.start(JobT{"r"});
  if (job.text == "throw")
    throw refused{"no"};
  if (job.text == "again")
    co_return flow.again(JobT{});
  co_return {};
}

TEST_CASE_METHOD(cancelling_kit, "cancelling: an owner's end stops what it has awaited or unwound",
                 "[unit][durable]") {
  const auto [end, left] =
    GENERATE(table<std::string, std::string>({{"return", "nr"}, {"throw", "r"}, {"again", "nran"}}));
  begin(leaving, end);
  one.pass(1s);
  CHECK(open_tasks() == left);
}

waits<> tidy_child(own_flow& flow) {
  try {
    co_await flow.sleep(24h);
  } catch (const cancelled&) {
    add_to_state(flow, 1);
  }
  const auto cleanup = flow.cleanup();
  co_await flow.sleep(5s);
  add_to_state(flow, 10);
}

waits<NoteT> impatient_parent(JobT, own_flow& flow) {
  const auto child = tidy_child(flow);
  const auto limit = flow.sleep(1s);
  co_await any(child, limit);
  co_return {"answered"};
}

TEST_CASE_METHOD(flow_shard, "cancelling: the cleanup of a sub-flow outlasts the answer and a restart",
                 "[unit][durable]") {
  begin(impatient_parent);
  pass(1s);
  CHECK((result() && disk.sum() == 1));
  start(2);
  pass(5s);
  CHECK((result() && disk.sum() == 11 && is_clean()));
}

waits<NoteT> outlasting(JobT job, own_flow& flow) {
  const auto parent = impatient_parent(std::move(job), flow);
  const auto limit = flow.sleep(1h);
  co_await all(parent, limit);
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "cancelling: the loser in a turn of 0.4.0 goes on until its flow ends",
                 "[unit][durable]") {
  signal();
  begin(outlasting);
  auto record = decode<flow_record>(disk.records.at(flow_key(self, id))).value();
  auto first = decode<journal_turn>(std::exchange(record.short_journal, {}).at(0)).value();
  first.owns_steps = false;
  disk.records[flow_key(self, id, 1)] = encode(first);
  disk.records[flow_key(self, id, 2)] = encode(journal_turn{.woken_by = 2, .version = 1});
  record.next_turn = record.end_turn = 3;
  disk.records[flow_key(self, id)] = encode(record);
  start(2);
  pass(1min);
  CHECK((trouble().empty() && disk.sum() == 1));
  pass(1h);
  pass(5s);
  CHECK((result() && disk.sum() == 12 && is_clean()));
}

waits<NoteT> racing(JobT, own_flow& flow) {
  for (int round = 0; round < 3; ++round) {
    const auto limit = flow.sleep(1s);
    const auto signal = reaches(flow, 100);
    limit.cancel();
    signal.cancel();
    signal.cancel();
    if (!limit.is_refused() || !signal.is_refused())
      throw refused{"a cancelled pause is still open"};
  }
  co_await flow.sleep(1h);
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "cancelling: a cancelled pause costs no later turn", "[unit][durable]") {
  begin(racing);
  pass(2s);
  call({letter_with(NoteT{"", 100})});
  CHECK(
    (trouble().empty() && decode<flow_record>(disk.records.at(flow_key(self, id))).value().end_turn == 2));
}

// ---- whole flows

waits<NoteT> charging(JobT job, own_flow& flow) {
  const auto fate = fate_of(flow.start(job, {.may_cancel = job.text == "may"}), flow);
  co_await fate;
  co_return {fate.get()};
}

TEST_CASE_METHOD(cancelling_kit, "cancelling: a flow's task only stops with may_cancel", "[unit][durable]") {
  const auto spared = begin(charging, "must"), stopped = begin(charging, "may");
  spared.cancel();
  stopped.cancel();
  CHECK(open_tasks() == "must");
  one.run_tasks();
  CHECK((spared.get().text == "done" && stopped.get().text == "refused"));
}

waits<NoteT> asking_a_flow(JobT job, own_flow& flow) {
  const auto plain = flow.ask<adder>("plain", PeekT{});
  const auto other = flow.ask<waiter>("flow", job);
  co_await all(plain, other);
  co_return {};
}

TEST_CASE_METHOD(cancelling_kit, "cancelling: it reaches asked flows, and spares plain asks",
                 "[unit][durable]") {
  const auto flow = begin(asking_a_flow);
  flow.cancel();
  const std::vector asked{actor_name{"adder", "flow"}};
  CHECK((one.cancelled_asks() == asked && !flow.is_done()));
}

TEST_CASE_METHOD(flow_shard, "cancelling: the cancellation of an ask finds its flow", "[unit][durable]") {
  script = impatient_parent;
  auto question = letter_with(JobT{});
  question.role = letter_role::question;
  question.from = {"adder", key_in(1)};
  for (const auto step : {1U, 2U}) {
    question.waiter = {7, step};
    receive(question);
  }
  one->settle();
  start(1);
  receive(cancellation_of_ask(question.from, question.waiter, self));
  one->settle();
  const auto answers = disk.letters(outbox_prefix);
  CHECK(
    (answers.size() == 1 && answers.at(0).waiter == question.waiter && answers.at(0).table == refusal_table));
}

waits<NoteT> swallowing(JobT job, own_flow& flow) {
  try {
    co_await flow.sleep(1h);
  } catch (const refused&) {
    add_to_state(flow, 1);
  }
  if (job.text == "sleep")
    co_await flow.sleep(1h);
  co_return flow.again(job);
}

TEST_CASE_METHOD(cancelling_kit, "cancelling: no catch block swallows it", "[unit][durable]") {
  const auto looping = begin(swallowing);
  looping.cancel();
  CHECK_THROWS_WITH(looping.get(), "the flow was cancelled");
  CHECK_THROWS_WITH(begin(swallowing, "sleep").cancel(), Contains("stuck") && Contains("flow.cleanup()"));
}

waits<NoteT> skipping(JobT job, own_flow& flow) {
  std::string fates;
  for (int round = 0; round < 3; ++round)
    fates += co_await fate_of(flow.start(job, {.may_cancel = true}), flow) + ' ';
  co_return {fates};
}

TEST_CASE_METHOD(cancelling_kit, "cancelling: no task with may_cancel runs after a caught refusal",
                 "[unit][durable]") {
  const auto flow = begin(skipping);
  flow.cancel();
  CHECK((open_tasks().empty() && flow.get().text == "refused refused refused "));
}

waits<NoteT> replacing(JobT, own_flow& flow) {
  flow.with("replace", [](waiter&, turn& current) { current.cancel_flows<JobT>(); });
  co_await flow.sleep(1h);
  co_return {"last"};
}

TEST_CASE_METHOD(flow_shard, "cancelling: cancel_flows() ends all other flows of its message",
                 "[unit][durable]") {
  script = swallowing;
  for (int count = 0; count < 40; ++count)
    receive(letter_with(JobT{}));
  one->settle();
  start(1);
  script = [](JobT job, own_flow& flow) {
    return job.text.empty() ? swallowing(job, flow) : replacing(job, flow);
  };
  begin(script, "replace");
  pass(1ms);
  CHECK((disk.sum() == 40 && one->machine.snapshot().flows == 1 && disk.letters(dead_prefix).empty()));
  pass(1h);
  CHECK((result() && is_clean()));
}

// ---- tasks

/// Gives its task a second. The text says whether it then waits to hear what has become of that task.
waits<NoteT> giving_up(JobT job, own_flow& flow) {
  const auto work = flow.start(job);
  const auto limit = flow.sleep(1s);
  co_await any(work, limit);
  work.cancel();
  if (job.text == "leave")
    co_return {};
  const auto fate = fate_of(work, flow);
  co_await fate;
  co_return {fate.get()};
}

struct task_shard : flow_shard {
  task_shard() { self.key = key_in(0); }
  void end_try(const std::string& key, call_outcome outcome) {
    one->feed(task_ran{key, std::move(outcome)});
    settle();
  }
  std::string fate() { return codec<NoteT>::unpack(result().value()).text; }

  const call_outcome succeeded = codec<NoteT>::pack({});
  const call_outcome thrown = unexpected(call_error{call_errc::failed, "broken"});
};

TEST_CASE_METHOD(task_shard, "cancelling: a wait tells what has become of the task", "[unit][durable]") {
  begin(giving_up);
  const auto key = one->only<task_due>().key;
  const bool has_moved = GENERATE(false, true);
  if (has_moved)
    start(1);
  pass(1s);
  CHECK((one->take<task_recalled>().back().stops && error_of(result()) == call_errc::running));
  one->out.clear();
  SECTION("it has returned") {
    end_try(key, succeeded);
    CHECK(fate() == "done");
  }
  SECTION("it has thrown") {
    end_try(key, thrown);
    CHECK(fate() == "uncertain");
  }
  SECTION("it has not begun in this process") {
    end_try(key, task_ran::recalled(key).result);
    CHECK(fate() == (has_moved ? "uncertain" : "refused"));
  }
  pass(1h);
  CHECK((one->take<task_due>().empty() && disk.letters(dead_prefix).empty() && is_clean()));
}

TEST_CASE_METHOD(task_shard, "cancelling: a task between two tries gets no further one", "[unit][durable]") {
  begin(giving_up);
  end_try(one->only<task_due>().key,
          unexpected(call_error{.code = call_errc::failed, .text = "busy", .retry_ms = 5'000}));
  pass(1s);
  CHECK(fate() == "uncertain");
  pass(1h);
  CHECK(one->take<task_due>().empty());
}

TEST_CASE_METHOD(task_shard, "cancelling: a result that no code waits for is a dead letter",
                 "[unit][durable]") {
  begin(giving_up, "leave");
  const auto key = one->only<task_due>().key;
  pass(1s);
  CHECK(result());
  const bool has_happened = GENERATE(false, true);
  end_try(key, has_happened ? succeeded : thrown);
  CHECK((disk.letters(dead_prefix).size() == (has_happened ? 1 : 0) && is_clean()));
}

TEST_CASE_METHOD(task_shard, "cancelling: a result that comes after --force is a dead letter",
                 "[unit][durable]") {
  const bool is_cancelled = GENERATE(false, true), has_happened = GENERATE(false, true);
  begin(giving_up);
  const auto key = one->only<task_due>().key;
  if (is_cancelled)
    pass(1s);
  if (GENERATE(false, true)) { // A deletion with all work removes the tasks first.
    call_request removal{{.to = self, .tag = key}, {}, call_request::action::remove_letter};
    removal.is_forced = true;
    REQUIRE(call(removal));
  }
  command(abort_flow);
  CHECK((result().error().may_have_happened() && one->take<task_recalled>().back().stops));
  end_try(key, has_happened ? succeeded : thrown);
  const auto dead = disk.letters(dead_prefix);
  REQUIRE((dead.size() == (has_happened ? 1 : 0) && disk.letters(task_prefix).empty() && is_clean()));
  if (has_happened)
    CHECK_THAT(dead.at(0).reason, Catch::EndsWith("but its task Job has happened"));
}

waits<> paying(JobT job, own_flow& flow) {
  const auto charge = flow.start(job);
  co_await charge;
}

waits<NoteT> delegating(JobT job, own_flow& flow) {
  const auto child = paying(job, flow);
  const auto limit = flow.sleep(1s);
  if (job.text == "awaited")
    co_await any(child, limit);
  co_return {};
}

TEST_CASE_METHOD(task_shard, "cancelling: the end of a sub-flow that nobody expects is a dead letter",
                 "[unit][durable]") {
  const bool is_awaited = GENERATE(false, true), has_happened = GENERATE(false, true);
  script = delegating;
  call({letter_with(JobT{is_awaited ? "awaited" : ""}, self)});
  pass(1s);
  end_try(one->only<task_due>().key,
          has_happened ? succeeded : unexpected(call_error{call_errc::refused, "no"}));
  CHECK((disk.letters(dead_prefix).size() == (is_awaited == has_happened ? 1 : 0) && is_clean()));
}

TEST_CASE_METHOD(task_shard, "cancelling: a paused actor's flow can be ended, and no try begins",
                 "[unit][durable]") {
  begin(charging);
  end_try(one->only<task_due>().key, thrown);
  call(asking(call_request::action::pause));
  pass(1min);
  if (GENERATE(false, true))
    start(1);
  REQUIRE((GENERATE(false, true) ? command(abort_flow) : call(asking(call_request::action::forget))));
  pass(1ms);
  CHECK(is_clean());
  call(asking(call_request::action::resume));
  pass(1min);
  const auto key = one->take<task_recalled>().at(0).key;
  end_try(key, task_ran::recalled(key).result);
  CHECK((one->take<task_due>().empty() && disk.letters(task_prefix).empty() && is_clean()));
}

waits<NoteT> lingering(JobT job, own_flow& flow) {
  const auto work = flow.start(job);
  if (job.text == "cancel") {
    co_await flow.sleep(1s);
    work.cancel();
  }
  co_await flow.sleep(24h);
  co_return {};
}

TEST_CASE_METHOD(task_shard, "cancelling: --force keeps the dead letters that the flow owes",
                 "[unit][durable]") {
  const std::string fate = GENERATE("refuse", "cancel", "retry");
  begin(lingering, fate);
  const auto key = one->only<task_due>().key;
  pass(1s);
  end_try(key, fate == "cancel"   ? succeeded
               : fate == "refuse" ? unexpected(call_error{call_errc::refused, "closed"})
                                  : thrown);
  const std::string code = GENERATE("cached", "replayed", "changed", "halted");
  if (code == "changed")
    script = impatient_parent;
  if (code == "halted") {
    one->blocking = {self.key};
    send({flow_letter(self, {id, retry_flow})});
    one->blocking.clear();
    one->blocked.at(0).flows->running = id;
    send(asking(call_request::action::interrupt));
    settle();
    one->out.clear();
    REQUIRE_THAT(trouble(), Contains("hung"));
  }
  if (code != "cached")
    start(1);
  REQUIRE(command(abort_flow));
  const auto dead = disk.letters(dead_prefix);
  const bool has_replay = code == "cached" || code == "replayed";
  // Without a replay, one letter stands for the whole flow, and covers the task that is still open.
  REQUIRE((dead.size() == (has_replay || fate == "retry" ? 1 : 2) && is_clean()));
  CHECK(dead[0].reason.contains("check its steps") != has_replay);
  if (fate == "refuse")
    CHECK(codec<JobT>::unpack(dead.back().body).text == fate);
}

waits<> declining(own_flow& flow) {
  co_await flow.sleep(1s);
  throw refused{"no"};
}

waits<NoteT> neglecting(JobT, own_flow& flow) {
  [[maybe_unused]] const auto child = declining(flow);
  co_await flow.sleep(24h);
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "cancelling: --force hides no unseen end of a sub-flow", "[unit][durable]") {
  begin(neglecting);
  pass(1s);
  if (GENERATE(false, true))
    script = charging;
  start(1);
  REQUIRE(command(abort_flow));
  CHECK((disk.letters(dead_prefix).size() == 1 && is_clean()));
}

waits<NoteT> leaving_a_flow(JobT job, own_flow& flow) {
  const auto other = flow.ask<waiter>(key_in(1), job);
  const auto limit = flow.sleep(1s);
  if (job.text == "awaited")
    co_await any(other, limit);
  else
    co_await limit;
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "cancelling: a cancelled flow that succeeds unseen leaves a dead letter",
                 "[unit][durable]") {
  begin(leaving_a_flow, "awaited");
  pass(1s);
  REQUIRE(result());
  answer(1);
  one->settle();
  CHECK((disk.letters(dead_prefix).size() == 1 && is_clean()));
}

TEST_CASE_METHOD(flow_shard, "cancelling: only --force reaches what a flow has left behind its answer",
                 "[unit][durable]") {
  begin(leaving_a_flow);
  pass(1s);
  CHECK_THAT(command(cancel_flow).error().text, Contains("--force"));
  REQUIRE(command(abort_flow));
  CHECK(woken_by(disk.letters(outbox_prefix).back()).step == cancel_flow);
}

TEST_CASE_METHOD(flow_shard, "cancelling: an operator does not remove a cancellation by accident",
                 "[unit][durable]") {
  call(asking(call_request::action::pause));
  receive(cancellation_of_ask({"adder", key_in(1)}, {7, 1}, self));
  one->settle();
  const auto key = disk.scan(range_of({parked_prefix}, SIZE_MAX)).records.at(0).first;
  CHECK_FALSE(call({{.to = self, .tag = key}, {}, call_request::action::remove_letter}));
  CHECK(disk.records.contains(key));
}

TEST_CASE_METHOD(task_shard, "cancelling: an order that was not stored stops no try", "[unit][durable]") {
  begin(charging, "may");
  send({flow_letter(self, {id, cancel_flow})});
  one->end_job(commit_outcome::no_space);
  one->settle();
  CHECK(std::ranges::count(one->take<task_recalled>(), true, &task_recalled::stops) == 0);
}

waits<NoteT> compensating(JobT job, own_flow& flow) {
  co_await flow.sleep(1s);
  flow.start(job);
  throw refused{"no"};
}

TEST_CASE_METHOD(task_shard, "cancelling: a compensation that an operator ends leaves a dead letter",
                 "[unit][durable]") {
  begin(compensating);
  pass(1s);
  command(abort_flow);
  const auto dead = disk.scan(range_of({dead_prefix}, SIZE_MAX)).records;
  REQUIRE((dead.size() == 1 && is_clean()));
  call_request resend{{.tag = dead[0].first}, {}, call_request::action::resend};
  resend.is_forced = true;
  CHECK((error_of(call(resend)) == call_errc::refused && disk.records.contains(dead[0].first)));
}

TEST_CASE_METHOD(task_shard, "cancelling: an operator can send a refused compensation again",
                 "[unit][durable]") {
  const bool is_uncertain = GENERATE(false, true);
  begin(compensating, "refund");
  pass(1s);
  start(1);
  end_try(one->only<task_due>().key,
          unexpected(is_uncertain ? uncertain_refusal("cut off") : call_error{call_errc::refused, "closed"}));
  const auto dead = disk.scan(range_of({dead_prefix}, SIZE_MAX)).records;
  REQUIRE((dead.size() == 1 && is_clean()));
  CHECK_THAT(disk.letters(dead_prefix).at(0).reason, Catch::EndsWith(is_uncertain ? "happened)" : "closed"));
  call_request resend{{.tag = dead[0].first}, {}, call_request::action::resend};
  if (is_uncertain) {
    CHECK(error_of(call(resend)) == call_errc::refused);
    resend.is_forced = true;
  }
  REQUIRE(call(resend));
  const auto again = one->only<task_due>();
  CHECK(codec<JobT>::unpack(again.work->body).text == "refund");
  end_try(again.key, succeeded);
  CHECK((disk.letters(dead_prefix).empty() && disk.letters(task_prefix).empty()));
}

waits<NoteT> closing(JobT, own_flow& flow) {
  co_await flow.sleep(1s);
  throw refused{"closed"};
}

TEST_CASE_METHOD(task_shard, "flows: an event whose flow refuses after the 202 is a dead letter",
                 "[unit][durable]") {
  script = closing;
  call_request request{letter_with(JobT{"paid"}, self), "evt"};
  request.is_event = GENERATE(false, true);
  REQUIRE(error_of(call(request)) == call_errc::running);
  start(1);
  for (int round = 0; round < 2; ++round) {
    pass(1s);
    const auto dead = disk.scan(range_of({dead_prefix}, SIZE_MAX)).records;
    REQUIRE((dead.size() == (request.is_event ? 1 : 0) && is_clean()));
    if (dead.empty())
      return;
    CHECK(codec<JobT>::unpack(disk.letters(dead_prefix).at(0).body).text == "paid");
    REQUIRE(call({{.tag = dead[0].first}, {}, call_request::action::resend}));
  }
}

waits<NoteT> checking(JobT job, own_flow& flow) {
  if (add_to_state(flow, job.text.empty() ? 0 : 1).number < 10)
    throw refused{"closed"};
  co_return {};
}

TEST_CASE_METHOD(task_shard, "flows: an event that is refused at once runs again, or is a dead letter",
                 "[unit][durable]") {
  script = checking;
  const bool has_effect = GENERATE(false, true);
  call_request request{letter_with(JobT{has_effect ? "counted" : ""}, self), "evt"};
  request.is_event = true;
  CHECK(error_of(call(request)) == call_errc::refused);
  call({letter_with(NoteT{"", 10}, self)});
  CHECK(
    (call(request).has_value() != has_effect && disk.letters(dead_prefix).size() == (has_effect ? 1 : 0)));
}

waits<NoteT> renewing(JobT, own_flow& flow) {
  flow.with("renew", [](waiter& self, turn& current) {
    const auto sum = self.state.number;
    current.forget();
    self.state.number = sum;
  });
  throw refused{"closed"};
  co_return {};
}

TEST_CASE_METHOD(flow_shard, "flows: a refused event keeps an equal state that it has written after forget()",
                 "[unit][durable]") {
  REQUIRE(signal());
  script = renewing;
  call_request request{letter_with(JobT{}, self), "evt"};
  request.is_event = true;
  CHECK(error_of(call(request)) == call_errc::refused);
  start(1);
  CHECK(number_of(signal()) == 2);
}

waits<NoteT> passing_on(JobT job, own_flow& flow) {
  const auto charge = paying(job, flow);
  co_await charge;
  co_return {};
}

TEST_CASE_METHOD(task_shard, "cancelling: the caller of a flow learns that its task may have happened",
                 "[unit][durable]") {
  const bool is_uncertain = GENERATE(false, true);
  begin(passing_on, "", "once");
  end_try(one->only<task_due>().key,
          unexpected(is_uncertain ? uncertain_refusal("cut off") : call_error{call_errc::refused, "closed"}));
  start(1);
  CHECK(result().error().may_have_happened() == is_uncertain);
  CHECK(call({letter_with(JobT{}, self), "once"}).error().may_have_happened() == is_uncertain);
}

waits<NoteT> begetting(JobT job, own_flow& flow) {
  if (job.text.empty()) {
    co_await flow.sleep(1s);
    flow.send<waiter>(flow.key(), JobT{"child"});
    flow.send<waiter>(flow.key(), JobT{"child"});
  } else {
    co_await flow.start(job);
  }
  co_return {};
}

TEST_CASE_METHOD(task_shard, "tasks: a step has the same id after a restore, and no other step has it",
                 "[unit][durable]") {
  if (GENERATE(false, true)) {
    begin(begetting);
  } else {
    begin(compensating);
    begin(compensating);
  }
  const auto backup = disk.records;
  std::multiset<std::uint64_t> ids;
  for (int run = 0; run < 2; ++run) {
    pass(1s);
    for (const auto& each : disk.letters(task_prefix))
      ids.insert(each.task_id);
    disk.records = backup;
    start(1);
  }
  CHECK((ids.size() == 4 && ids.count(*ids.begin()) == 2 && ids.count(*ids.rbegin()) == 2));
}

task_options options;

waits<NoteT> limited(JobT job, own_flow& flow) {
  const auto fate = fate_of(flow.start(job, options), flow);
  co_await fate;
  co_return {fate.get()};
}

TEST_CASE_METHOD(task_shard, "tasks: the last try and the time limit leave the task uncertain",
                 "[unit][durable]") {
  options = GENERATE(task_options{.tries = 2}, task_options{.within = 1s});
  begin(limited);
  for (int tries = 0; tries < 2; ++tries) {
    end_try(one->only<task_due>().key, thrown);
    pass(tries == 0 ? 600ms : 1s);
  }
  one->take<task_due>();
  CHECK((fate() == "uncertain" && disk.letters(task_prefix).empty()));
}

waits<NoteT> trying_once(JobT job, own_flow& flow) {
  co_await flow.start(job, {.tries = 1});
  co_return {};
}

TEST_CASE_METHOD(task_shard, "tasks: the caller of a flow never gets the text of an exception",
                 "[unit][durable]") {
  begin(trying_once);
  end_try(one->only<task_due>().key, thrown);
  CHECK_THAT(result().error().text, Contains("has failed") && !Contains("broken"));
}

struct limit_shard : task_shard {
  limit_shard() {
    options = {.at_once = {"0", 2}, .may_cancel = true};
    while (shard_of(to_limit({}, {}, options.at_once, 0).to, shards) != 0)
      options.at_once.name += '0';
    for (int number = 0; number < 40; ++number) {
      begin(limited, std::to_string(number));
      ids.push_back(id);
    }
  }
  std::vector<task_due> begun() {
    settle();
    return one->take<task_due>();
  }
  static int number_in(const task_due& due) { return std::stoi(codec<JobT>::unpack(due.work->body).text); }

  std::vector<std::uint64_t> ids;
};

TEST_CASE_METHOD(limit_shard, "tasks: a limit serves its queue in order, also after a restart",
                 "[unit][durable]") {
  auto running = begun();
  for (int next = 0; next < 40; ++next) {
    if (next == 7) {
      start(1);
      running = begun();
    }
    REQUIRE(std::ssize(running) == std::min(2, 40 - next));
    REQUIRE(number_in(running.front()) == next);
    end_try(running.front().key, succeeded);
    running.erase(running.begin());
    std::ranges::move(begun(), std::back_inserter(running));
  }
  pass(1s);
  CHECK((is_clean() && disk.scan(range_of({limit_prefix}, SIZE_MAX)).records.empty()));
}

TEST_CASE_METHOD(limit_shard, "tasks: neither a cancelled nor a failing task holds a place",
                 "[unit][durable]") {
  const auto running = begun();
  id = ids[2];
  command(cancel_flow);
  CHECK(fate() == "refused");
  end_try(running.at(0).key, thrown);
  const auto next = begun();
  CHECK((next.size() == 1 && number_in(next.at(0)) == 3));
}

TEST_CASE_METHOD(limit_shard, "tasks: a removed task holds its place until its try ends, or a second removal",
                 "[unit][durable]") {
  const auto running = begun();
  const call_request removal{{.to = self, .tag = running.at(0).key}, {}, call_request::action::remove_letter};
  REQUIRE(call(removal));
  CHECK((begun().empty() && one->take<task_recalled>().back().stops));
  id = ids[0];
  CHECK(fate() == "uncertain");
  if (GENERATE(false, true))
    REQUIRE(call(removal));
  else
    end_try(running.at(0).key, succeeded);
  const auto next = begun();
  CHECK((next.size() == 1 && number_in(next.at(0)) == 2 && disk.letters(dead_prefix).empty()));
}

} // namespace cancelling_test

// SPDX-License-Identifier: BSD-3-Clause
// What a shard lets out and when, while the test decides how each of its jobs ends.
#include "actors/durable/shard/shard.hpp"

#include "actors/durable/store/bookmarks.hpp"
#include "tests/unit/actors/durable/shard/running_shard.hpp"

namespace durable_shard_test {

using namespace shard_fixture;

TEST_CASE("shard: no answer, message or task leaves before the commit of its turn", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.load();
  one.call(add(1, 1));
  one.call(add(2, 2, "send"));
  one.call(add(3, 4, "task"));
  CHECK(one.turns == 3); // turns do not wait for the store
  CHECK(one.out.empty());

  one.end_job(); // this job was sent before the second turn
  CHECK(disk.sum() == 1);
  CHECK(number_of(one.answer()) == 1);
  CHECK(one.out.empty());

  one.end_job();
  CHECK(disk.sum() == 7);
  CHECK(one.take<attempt_ended>().size() == 2);
  CHECK(one.only<transfer>().to == 1);
  CHECK(one.only<task_due>().shard == 0);
}

TEST_CASE("shard: a read is only answered once the store has confirmed the epoch", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.load();
  one.call(attempt_of(2, letter_with(PeekT{})));
  CHECK(one.out.empty());
  REQUIRE(one.job.has_value());
  CHECK(one.job->job.commit.epoch == one.epoch);
  CHECK(one.job->job.commit.changes.empty());
  one.end_job(commit_outcome::fenced);
  CHECK_FALSE(one.only<attempt_ended>().outcome.has_value());
}

TEST_CASE("shard: after a failed commit, the repeated call takes effect exactly once", "[unit][durable]") {
  const auto [outcome, is_written] =
    GENERATE(std::pair{commit_outcome::fenced, false}, std::pair{commit_outcome::unknown, false},
             std::pair{commit_outcome::unknown, true});
  stored_shard disk;
  running_shard one{disk};
  one.load();
  one.call(add(1, 5, "send"));
  one.end_job(outcome, is_written);
  const auto returned = one.only<attempt_ended>();
  CHECK((!returned.outcome && returned.is_doubtful));
  CHECK(one.only<lease_wanted>().shard == 0);
  CHECK(one.out.empty());
  CHECK_FALSE(one.machine.has_lease());
  CHECK_FALSE(one.job.has_value());

  one.grant();
  one.call(add(1, 5, "send"));
  one.settle();
  CHECK(number_of(one.answer()) == 5);
  CHECK(disk.sum() == 5);
  CHECK(one.only<transfer>().letters.size() == 1);
  CHECK(one.turns == (is_written ? 1U : 2U));
}

TEST_CASE("shard: the end of a job from before a new lease lets nothing out", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.load();
  one.call(add(1, 1));
  const auto old_job = std::exchange(one.job, std::nullopt).value();
  one.grant();
  one.load();
  one.call(add(2, 1));
  one.feed(job_ended{old_job.number, {commit_outcome::done}});
  CHECK(one.out.empty());
}

TEST_CASE("shard: a full disk refuses changes for a second, and reads go on", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.load();
  one.call(add(1, 5));
  one.end_job(commit_outcome::no_space);
  CHECK(error_of(one.answer()) == call_errc::no_space);
  CHECK(one.machine.has_lease());

  one.call(attempt_of(2, letter_with(PeekT{})));
  one.settle();
  CHECK(number_of(one.answer()) == 0);
  one.call(add(3, 5));
  one.settle();
  CHECK(error_of(one.answer()) == call_errc::no_space);
  one.pass(1s);
  one.call(add(4, 5));
  one.settle();
  CHECK(number_of(one.answer()) == 5);
}

TEST_CASE("shard: only jobs without the effects of handlers may use the reserve of a full disk",
          "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(add(1, 5));
  one.settle();
  one.out.clear();
  auto deletion = attempt_of(4, {.to = {"adder", "a"}});
  deletion.request = std::make_shared<const call_request>(
    call_request{.message = deletion.request->message, .asks = call_request::action::forget});
  one.call(attempt_of(2, letter_with(PeekT{}))); // Its job keeps the next two calls together.
  one.call(add(3, 1));
  one.call(deletion);
  one.end_job();
  one.out.clear();
  CHECK_FALSE(one.job->job.commit.may_use_reserve);
  one.end_job(commit_outcome::no_space);
  const auto ended = one.take<attempt_ended>();
  REQUIRE(ended.size() == 2);
  CHECK(error_of(ended[0].outcome.value()) == call_errc::no_space);
  CHECK((!ended[1].outcome && !ended[1].is_doubtful));

  one.call(deletion);
  while (one.job->job.commit.changes.empty())
    one.end_job();
  CHECK(one.job->job.commit.may_use_reserve);
  const bool has_reserve = GENERATE(true, false);
  one.end_job(has_reserve ? commit_outcome::done : commit_outcome::no_space);
  CHECK(one.answer().has_value() == has_reserve);
  CHECK(disk.sum() == (has_reserve ? 0 : 5));
}

TEST_CASE("shard: once a scan has met damage, its calls fail at once", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.feed(lease_granted{++one.epoch, one.now + 3s, {}});
  one.feed(job_ended{std::exchange(one.job, std::nullopt)->number,
                     {.outcome = commit_outcome::done, .is_damaged = true}});
  one.call(add(1, 5));
  CHECK_THAT(one.answer().error().text, Catch::Contains("damaged"));
  CHECK_FALSE(one.job.has_value());
}

TEST_CASE("shard: a call that has waited beyond its deadline is never begun", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  auto late = add(1, 5);
  late.deadline = one.now + 1s;
  one.call(late);
  one.now += 1s; // while the actor is loaded
  one.settle();
  const auto outcome = one.answer();
  CHECK(error_of(outcome) == call_errc::timed_out);
  CHECK_FALSE(outcome.error().may_have_happened());
  CHECK(one.turns == 0);
}

TEST_CASE("shard: when its lease ends, it gives back the calls that it has not begun", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(add(1, 5));
  one.feed(lease_renewed{0, {}});
  const auto returned = one.only<attempt_ended>();
  CHECK((!returned.outcome && !returned.is_doubtful));
  CHECK(one.turns == 0);
}

TEST_CASE("shard: turns wait while the next job has 4 MiB", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.load();
  for (std::uint64_t number = 1; number <= 10; ++number) {
    auto large = add(number, 1, "large");
    large.lowest_open = number;
    one.call(large);
  }
  CHECK(one.turns == 6); // one is at the store, and five answers exceed the limit
  one.settle();
  CHECK(one.take<attempt_ended>().size() == 10);
  CHECK(disk.sum() == 10);
}

TEST_CASE("shard: reads wait while 4 MiB of answers are held", "[unit][durable]") {
  stored_shard disk;
  disk.records[actor_key({"adder", "a"})] =
    encode(state_record{codec<NoteT>::pack({std::string(1'000'000, 'x'), 0})});
  running_shard one{disk};
  one.load();
  for (std::uint64_t number = 2; number <= 21; ++number)
    one.call(attempt_of(number, letter_with(PeekT{})));
  CHECK(one.turns == 6);
  one.settle();
  CHECK(one.take<attempt_ended>().size() == 20);
}

TEST_CASE("shard: waiting work loads large states a few at a time", "[unit][durable]") {
  stored_shard disk;
  transfer messages{1, 0, {}};
  for (std::uint64_t serial = 1; serial <= 40; ++serial) {
    const actor_name actor{"adder", std::to_string(serial)};
    disk.records[actor_key(actor)] = encode(state_record{codec<NoteT>::pack({std::string(900'000, 'x'), 0})});
    messages.letters.push_back(from_neighbour({serial}, actor).letters.front());
  }
  running_shard one{disk};
  one.feed(messages);
  std::uint64_t most_loaded = 0;
  while (one.job) {
    // Records that are only asked for count as loaded, too, but have no size.
    const auto result = stored_shard{disk}.run(one.job->job);
    most_loaded = std::max<std::uint64_t>(most_loaded, result.loaded.size());
    one.end_job();
  }
  CHECK(most_loaded == 3);
  CHECK(one.turns == 40);
  CHECK(one.machine.snapshot().loaded <= 3);
}

TEST_CASE("shard: a step of the wall clock neither stalls a timer nor ends a key", "[unit][durable]") {
  constexpr std::uint64_t day_ms = 86'400'000;
  const auto stepped_ms = GENERATE(7 * day_ms, 13 * day_ms);
  const bool restarts = GENERATE(false, true);
  stored_shard disk;
  std::optional<running_shard> one;
  one.emplace(disk, 1, 0s, kinds<adder>, 10 * day_ms);
  one->call(attempt_of(1, letter_with(NoteT{"timer", 1}), "key"));
  one->settle();
  if (restarts)
    one.emplace(disk, 2, 0s, kinds<adder>, stepped_ms);
  one->wall_ms = stepped_ms;
  one->pass(2s);
  one->settle();
  CHECK(disk.sum() == 101);

  // The key lasts for 24 hours in which a process has run.
  for (const auto& [time, number] : {std::pair<std::chrono::milliseconds, int>{23h, 1}, {2h, 102}}) {
    one->pass(time);
    one->settle();
    one->out.clear();
    one->call(attempt_of(2, letter_with(NoteT{"timer", 1}), "key"));
    one->settle();
    CHECK(number_of(one->answer()) == number);
  }
}

TEST_CASE("shard: restarts after a step back do not wind a time limit back", "[unit][durable]") {
  stored_shard disk;
  running_shard first{disk};
  first.call(add(1, 0, "limited task"));
  first.settle();
  for (std::uint64_t session = 2; session <= 3; ++session) { // Neither process lives for the limit of 3 s.
    running_shard one{disk, session, 0s, kinds<adder>, 1'000};
    for (int renewal = 0; renewal < 2; ++renewal) {
      one.pass(renewal * 2s);
      one.feed(lease_renewed{one.epoch, one.now + 3s});
      one.settle();
    }
  }
  CHECK(disk.letters(task_prefix).empty());
}

TEST_CASE("shard: a program that lacks a kind leaves its timers, tasks and messages alone",
          "[unit][durable]") {
  stored_shard disk;
  running_shard first{disk};
  first.call(add(1, 0, "repeat"));
  first.call(add(2, 0, "task"));
  first.settle();

  running_shard lacking{disk, 2, 0s, kinds<careful_adder>};
  lacking.feed(from_neighbour({1, 2}));
  lacking.feed(from_neighbour({3}, {"careful", "c"}));
  lacking.pass(1min);
  lacking.settle();
  CHECK(lacking.order == std::vector<std::string>{"c"});
  CHECK(lacking.take<receipt>().back().serial == 3);
  CHECK(lacking.take<task_due>().empty());
  CHECK(disk.letters(dead_prefix).empty());

  running_shard again{disk, 3, 0s, kinds<adder>, lacking.wall_ms};
  CHECK(disk.sum() == 103);
  CHECK(again.take<task_due>().size() == 1);
  again.pass(1s);
  again.settle();
  CHECK(disk.sum() == 203);
  CHECK_FALSE(disk.records.contains({mailboxes_prefix}));
}

TEST_CASE("shard: tasks that hang hold up no task of another kind", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  for (std::uint64_t number = 1; number <= 1'000; ++number) // more than the window holds
    one.call(add(number, 0, "task"));
  one.settle();
  one.call(attempt_of(1'001, letter_with(NoteT{"task", 0}, {"careful", "c"})));
  one.settle();
  const auto hanging = one.take<task_due>();
  REQUIRE(hanging.size() == shard_tasks_max);
  one.pass(2s);
  one.settle();
  CHECK(one.only<task_due>().work->to.kind == "careful");
  one.feed(task_ran{hanging.front().key, codec<NoteT>::pack({})});
  one.settle();
  CHECK(one.only<task_due>().work->to.kind == "adder");
}

TEST_CASE("shard: a task that crashes three processes becomes a dead letter, and nothing else does",
          "[unit][durable]") {
  stored_shard disk;
  running_shard first{disk};
  first.call(attempt_of(1, letter_with(NoteT{"task", 0}, {"careful", "poison"})));
  first.call(add(2, 0, "task"));
  first.settle();
  for (std::uint64_t session = 2; session <= 4; ++session) {
    // The message for "a" is stuck at each crash.
    running_shard one{disk, session, 0s, kinds<adder, careful_adder>, 1'000'000, {"a"}};
    one.feed(from_neighbour({1}));
    one.settle();
    one.pass(5s);
    one.settle();
    REQUIRE(one.blocked.size() == 1);
    const auto running = one.take<task_due>();
    REQUIRE(running.size() == 2);
    const auto hold = std::make_shared<int>();
    one.feed(process_crashed{running.front().work.get(), hold});
    CHECK(one.take<process_crashed>().empty()); // The process must wait for the commit.
    one.settle();
    CHECK(one.take<process_crashed>().size() == 1);
  }
  running_shard last{disk, 5};
  CHECK(last.only<task_due>().work->to.key == "a");
  CHECK(disk.sum() == 1);
  REQUIRE(disk.letters(dead_prefix).size() == 1);
  CHECK(disk.letters(dead_prefix).front().to.key == "poison");
  CHECK(disk.letters(outbox_prefix).at(0).table == refusal_table);
}

TEST_CASE("shard: a call that has crashed one process is not run by the next one", "[unit][durable]") {
  const auto call =
    attempt_of(1, GENERATE(letter_with(NoteT{"", 1}), letter_with(PeekT{})), GENERATE("", "key"));
  stored_shard disk;
  running_shard crashing{disk};
  crashing.blocking = {"a"};
  crashing.call(call);
  crashing.settle();
  crashing.feed(process_crashed{&call.request->message, std::make_shared<int>()});
  crashing.settle();

  running_shard next{disk, 2};
  next.call(call);
  next.settle();
  CHECK(error_of(next.answer()) == call_errc::failed);
  CHECK(next.turns == 0);
}

TEST_CASE("shard: the log names the actor for which 10,000 messages wait", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.load();
  for (std::uint64_t number = 1; number <= backlog_max; ++number) {
    auto sending = add(number, 0, "send");
    sending.lowest_open = number;
    one.call(sending);
  }
  one.settle();
  for (int renewal = 0; renewal < 2; ++renewal)
    one.feed(lease_renewed{one.epoch, one.now + 3s});
  CHECK(one.only<note>().text == "10000 messages wait, most of them for adder " + key_in(1));
}

TEST_CASE("shard: a repeated message is handled once, and its receipt waits for the commit",
          "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.feed(from_neighbour({1, 2}));
  one.feed(from_neighbour({1, 2, 4})); // while the first two wait for their actor
  one.end_job();
  CHECK(one.turns == 3);
  CHECK(one.out.empty());
  one.settle();
  CHECK(one.only<receipt>().serial == 4);

  running_shard next{disk};
  next.feed(GENERATE(from_neighbour({1, 2, 4}), from_neighbour({})));
  next.settle();
  CHECK(next.only<receipt>().serial == 4);
  CHECK(disk.sum() == 7);
}

TEST_CASE("shard: a message is only sent again if its receiver lacks it", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(add(1, 5, "send"));
  one.settle();
  const auto serial = one.only<transfer>().letters.at(0).first;
  CHECK(one.alarm == one.now + shipper::first_probe_after);
  one.pass(500ms);
  one.settle();
  auto probe = one.only<transfer>();
  CHECK(probe.letters.empty());

  // This shard plays the receiver, too. It has the message in one case, and has never got it in the other.
  stored_shard other_disk;
  running_shard other{other_disk};
  other.blocking = {"a"};
  const bool has_arrived = GENERATE(true, false);
  probe.from = 1;
  if (has_arrived)
    other.feed(from_neighbour({serial}));
  other.feed(probe);
  other.settle();
  one.feed(receipt{1, 0, 0, other.take<receipt>().at(0).lost_transfer});
  one.settle();
  CHECK(one.take<transfer>().size() == (has_arrived ? 0U : 1U));
  one.feed(receipt{1, 0, serial});
  one.pass(500ms);
  one.settle();
  CHECK(one.take<transfer>().empty());
  CHECK(disk.letters(outbox_prefix).empty());
}

TEST_CASE("shard: a timer survives a restart, and fires once when it is due", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(add(1, 1, "timer"));
  one.settle();
  running_shard next{disk};
  CHECK(next.alarm == next.now + 2s);
  for (const auto& [time, sum] : {std::pair{1999ms, 1}, {1ms, 101}, {5000ms, 101}}) {
    next.pass(time);
    next.settle();
    CHECK(disk.sum() == sum);
  }
}

TEST_CASE("shard: it runs a limited number of tasks at a time", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  for (std::uint64_t number = 1; number <= shard_tasks_max + 2; ++number)
    one.call(add(number, 0, "task"));
  one.settle();
  const auto started = one.take<task_due>();
  REQUIRE(started.size() == shard_tasks_max);
  one.feed(task_ran{started.front().key, codec<NoteT>::pack({})});
  one.settle();
  CHECK(one.take<task_due>().size() == 1);
}

TEST_CASE("shard: a task runs again after a failed commit, but not after a full disk", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  one.call(add(1, 0, "task"));
  one.settle();
  one.feed(task_ran{one.only<task_due>().key, codec<NoteT>::pack({})});
  const bool is_full = GENERATE(true, false);
  one.end_job(is_full ? commit_outcome::no_space : commit_outcome::unknown);
  if (!is_full)
    one.grant();
  one.settle();
  one.pass(1s);
  one.settle();
  CHECK(one.take<task_due>().size() == (is_full ? 0U : 1U));
  CHECK(disk.letters(task_prefix).size() == (is_full ? 0U : 1U));
}

TEST_CASE("shard: a kind in memory answers at once, but only within the lease", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  auto call = attempt_of(1, letter_with(NoteT{"", 1}, {"memory", "a"}));
  one.call(call);
  CHECK(number_of(one.answer()) == 1);
  CHECK_FALSE(one.job.has_value());

  one.pass(3s);
  one.call(call);
  CHECK(one.out.empty());
  one.feed(lease_renewed{one.epoch, one.now + 3s});
  CHECK(number_of(one.answer()) == 2);

  ++one.epoch; // another worker has had the shard
  one.grant();
  one.call(call);
  CHECK(number_of(one.answer()) == 1);
  call.is_doubtful = true;
  one.call(call);
  CHECK(error_of(one.answer()) == call_errc::unavailable);
}

TEST_CASE("shard: after a crash, a letter needs the permit and a committed try", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk, 1, 10s};
  one.feed(from_neighbour({1}));
  one.settle();
  CHECK(one.only<retry_permit_wanted>().is_wanted);
  one.feed(retry_permit_given{});
  CHECK(one.turns == 0);
  one.end_job();
  CHECK(one.turns == 1);
  CHECK(one.out.empty());
  one.end_job();
  CHECK_FALSE(one.only<retry_permit_wanted>().is_wanted);
  CHECK(disk.sum() == 1);
}

TEST_CASE("shard: a damaged head fails all calls, and is not overwritten", "[unit][durable]") {
  stored_shard disk{{{{head_prefix}, "damaged"}}};
  const auto before = disk.records;
  running_shard one{disk};
  one.call(add(1, 5));
  one.feed(from_neighbour({1}));
  one.settle();
  CHECK(error_of(one.answer()) == call_errc::unavailable);
  CHECK(one.take<receipt>().empty());
  CHECK(disk.records == before);
}

TEST_CASE("shard: the busiest actors are ranked across stored kinds and those in memory", "[unit][durable]") {
  stored_shard disk;
  running_shard one{disk};
  std::uint64_t number = 0;
  for (const auto& [name, turns] :
       {std::pair{actor_name{"adder", "a"}, 1}, {{"memory", "b"}, 2}, {{"adder", "c"}, 3}})
    for (int turn = 0; turn < turns; ++turn)
      one.call(attempt_of(++number, letter_with(NoteT{}, name)));
  one.settle();
  const auto busiest = one.machine.busiest(2);
  REQUIRE(busiest.size() == 2);
  CHECK((busiest[0].name.key == "c" && busiest[0].turns == 3));
  CHECK((busiest[1].name.key == "b" && busiest[1].turns == 2));
}

TEST_CASE("shard: it erases expired idempotency keys by itself, unless their pages are damaged",
          "[unit][durable]") {
  stored_shard disk;
  running_shard on{disk};
  on.call(attempt_of(1, letter_with(NoteT{"", 5}), "key"));
  on.settle();
  on.out.clear();
  const auto renew_after = [&](std::chrono::milliseconds time) {
    on.pass(time);
    on.feed(lease_renewed{on.epoch, on.now + 3s});
  };
  renew_after(answers_kept - 1s);
  on.settle();
  CHECK(on.machine.snapshot().keys == 1);
  renew_after(1s);
  const bool is_damaged = GENERATE(false, true);
  if (is_damaged)
    on.feed(job_ended{std::exchange(on.job, std::nullopt)->number,
                      {.outcome = commit_outcome::done, .is_damaged = true}});
  on.settle();
  renew_after(1s);
  on.settle();
  CHECK(on.machine.snapshot().keys == (is_damaged ? 1 : 0));
  on.call(add(2, 1));
  on.settle();
  CHECK(number_of(on.answer()) == 6);
}

TEST_CASE("shard: it drops a message from before the store went back", "[unit][durable]") {
  stored_shard disk;
  running_shard on{disk};
  on.epoch += std::uint64_t{1} << stored_epoch_bits;
  on.grant();
  auto messages = from_neighbour({1});
  messages.generation = GENERATE(0U, 1U);
  on.feed(messages);
  on.settle();
  CHECK(disk.sum() == (messages.generation == 1 ? 1 : 0));
}

} // namespace durable_shard_test

// SPDX-License-Identifier: BSD-3-Clause
// A shard whose handlers and jobs end when a test says so.
#pragma once

#include "actors/durable/shard/shard.hpp"
#include "tests/unit/actors/durable/shard/shard_fixture.hpp"

namespace shard_fixture {

/// The shard 0 in one process. It has its lease, and has loaded its head.
struct running_shard {
  explicit running_shard(stored_shard& records, std::uint64_t session = 1, duration quarantine = 0s,
                         std::vector<kind> all = kinds<adder, careful_adder, memory_adder>,
                         std::uint64_t wall_start_ms = 1'000'000, std::set<std::string> blocking_keys = {},
                         bool was_abandoned = false)
    : disk(records), program(std::move(all)), wall_ms(wall_start_ms),
      machine(
        {0, shards, session}, program, [this] { return wall_ms; }, random_stream{1}),
      blocking(std::move(blocking_keys)) {
    grant(quarantine, was_abandoned);
  }

  void grant(duration quarantine = 0s, bool was_abandoned = false) {
    feed(lease_granted{++epoch, now + 3s, now + quarantine, was_abandoned});
    settle();
  }
  void feed(auto input) {
    machine.handle(std::move(input), now);
    run_turns();
  }
  void call(attempt one) { feed(std::span{&one, 1}); }
  void pass(std::chrono::milliseconds time) {
    now += time;
    wall_ms += static_cast<std::uint64_t>(time.count());
    machine.expire({}, now);
    run_turns();
  }
  /// Runs turns as the shard's actor would. A turn of an actor in `blocking` does not end until finish().
  void run_turns(bool has_ended_turn = false) {
    if (has_ended_turn || machine.has_work())
      while (auto next = machine.handle(turn_wanted{}, now)) {
        run_turn(program, *next);
        ++turns;
        order.push_back(next->message->to.key);
        now += turn_time;
        if (blocking.contains(next->message->to.key))
          blocked.push_back(*std::move(next));
        else
          machine.handle(*next, now);
      }
    drain();
  }
  /// Lets the handler return that has blocked for longest.
  void finish() {
    auto ended = std::move(blocked.front());
    blocked.erase(blocked.begin());
    machine.handle(ended, now);
    run_turns(true);
  }
  /// Ends the job that is at the store. With `is_written`, a failed job has been written all the same.
  void end_job(commit_outcome outcome = commit_outcome::done, bool is_written = false) {
    const auto sent = std::exchange(job, std::nullopt).value();
    const auto result = outcome == commit_outcome::done || is_written ? disk.run(sent.job) : job_result{};
    feed(job_ended{sent.number, outcome == commit_outcome::done ? result : job_result{outcome}});
  }
  void settle() {
    while (job)
      end_job();
  }
  /// Loads the adder "a" and the session's answers, so that the next call runs at once.
  void load() {
    call(attempt_of(1, letter_with(PeekT{})));
    settle();
    out.clear();
    turns = 0;
    order.clear();
  }

  /// Removes the effects of this type from those that have left the shard.
  template <class Effect>
  std::vector<Effect> take() {
    std::vector<Effect> found;
    for (const auto& each : out)
      if (const auto* wanted = std::get_if<Effect>(&each))
        found.push_back(*wanted);
    std::erase_if(out, [](const auto& each) { return std::holds_alternative<Effect>(each); });
    return found;
  }
  template <class Effect>
  Effect only() {
    const auto found = take<Effect>();
    REQUIRE(found.size() == 1);
    return found.front();
  }
  call_outcome answer() { return only<attempt_ended>().outcome.value(); }

  void drain() {
    while (auto effect = machine.poll())
      if (auto* sent = std::get_if<job_sent>(&*effect)) {
        REQUIRE_FALSE(job.has_value()); // one job at a time
        job = std::move(*sent);
      } else if (const auto* timer = std::get_if<arm>(&*effect)) {
        alarm = now + timer->after;
      } else {
        out.push_back(*std::move(effect));
      }
  }

  stored_shard& disk;
  std::vector<kind> program;
  std::uint64_t wall_ms;
  shard machine;
  time_point now{1h};
  std::uint64_t epoch = 0;
  std::optional<job_sent> job;
  time_point alarm{};
  std::vector<shard::effect> out;
  std::size_t turns = 0;
  std::vector<std::string> order; ///< The keys of the actors, in the order of their turns.
  duration turn_time = 0s;
  std::set<std::string> blocking;
  std::vector<turn_job> blocked;
};

inline attempt add(std::uint64_t call, std::int64_t number, const std::string& text = {}) {
  return attempt_of(call, letter_with(NoteT{text, number}));
}

/// The shard 1 sends an actor one message for each serial, which adds that serial.
inline transfer from_neighbour(std::initializer_list<std::uint64_t> serials,
                               const actor_name& to = {"adder", "a"}) {
  transfer messages{1, 0, {}};
  for (const auto serial : serials)
    messages.letters.emplace_back(
      serial, std::make_shared<const letter>(letter_with(NoteT{"", static_cast<std::int64_t>(serial)}, to)));
  return messages;
}

} // namespace shard_fixture

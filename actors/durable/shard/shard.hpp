// SPDX-License-Identifier: BSD-3-Clause
// The machine of one shard (docs/protocols/durable.md). It handles what arrives in order, sends the changes
// to the store, and lets nothing out before a commit that began afterwards has succeeded. Turns go on
// meanwhile. If a commit fails, it forgets all that it has loaded. Pure, but for the handlers of users.
#pragma once

#include "actors/durable/shard/dispatcher.hpp"
#include "actors/durable/shard/quarantine.hpp"
#include "actors/durable/shard/shipper.hpp"

#include <set>
#include <variant>

namespace troupe::durable {

struct shard_options {
  shard_id id = 0;
  std::size_t shards = 1;
  std::uint64_t session = 0;    ///< unique to this run of the process
  std::size_t loaded_max = 400; ///< stored actors in memory
  duration idle = std::chrono::minutes{5};
};

struct shard_status {
  std::uint64_t epoch = 0; ///< 0: it has no lease
  std::uint64_t loaded = 0;
  std::uint64_t messages = 0;
  std::uint64_t tasks = 0;
  std::uint64_t dead_letters = 0;
};
struct busy_actor {
  actor_name name;
  std::uint64_t turns; ///< since it was loaded
};

class shard {
public:
  using effect =
    std::variant<attempt_ended, transfer, receipt, task_due, job_sent, lease_wanted, floor_wanted, arm, note>;

  /// `kinds` and `host` must outlive the shard.
  shard(shard_options options, const std::vector<kind>& kinds, turn_host& host, random_stream rng)
    : options_(options), host_(&host), dispatcher_(kinds, host, rng), tenure_(options) {}

  void start(time_point) {}
  bool has_lease() const { return epoch_ != 0; }
  /// Moves the calls out of the span. The shard must have its lease.
  void handle(std::span<attempt> calls, time_point now);
  void handle(const transfer& messages, time_point now);
  void handle(const receipt& received, time_point now);
  void handle(const job_ended& ended, time_point now);
  void handle(task_ran ran, time_point now);
  void handle(const lease_granted& granted, time_point now);
  void handle(const lease_renewed& renewed, time_point now);
  void handle(floor_given, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll();
  shard_status snapshot() const;
  /// The loaded actors with the most turns, in descending order.
  std::vector<busy_actor> busiest(std::size_t count) const;

private:
  /// A message of a shard, or a letter of the agenda.
  struct stored_letter {
    head_record::letter_id id;
    shared_letter content;
    std::string agenda_key = {}; ///< empty for a message
  };
  struct held_effect {
    effect waiting;
    bool is_change = false; ///< as in dispatcher::call_result
  };
  /// The state that is thrown away when a commit fails.
  struct tenure {
    explicit tenure(const shard_options& options) : shipping(options.id, options.shards) {}

    shard_data data;
    std::vector<held_effect> held;       ///< waits for the next job
    std::vector<held_effect> committing; ///< waits for the job that is at the store
    bool has_job = false;
    std::map<shard_id, std::uint64_t> queued; ///< the last serial of each shard that has got into the inbox
    std::set<shard_id> owed_receipts;
    shipper shipping;
    std::size_t due_in_inbox = 0;
    std::map<std::string, shared_letter> running_tasks;
    std::vector<std::pair<std::uint64_t, task_ran>> task_results; ///< with the jobs that write them
    quarantine suspect_steps;
  };

  bool is_serving() const { return epoch_ != 0 && tenure_.data.head() != nullptr; }
  void advance(time_point now);
  bool try_call(const attempt& call, time_point now);
  bool try_letter(const stored_letter& stored, time_point now);
  bool may_handle_suspect(const stored_letter& stored);
  void leave_floor_if(bool is_finished);
  void take_due_letters(time_point now);
  void start_tasks();
  void end_task(task_ran ran, const letter& work);
  void ship_messages(time_point now);
  void send_job();
  void set_alarm(time_point now);
  void hold(effect waiting, bool is_change = false) {
    tenure_.held.push_back({std::move(waiting), is_change});
  }
  void lose_lease();
  void forget_tenure(bool is_disk_full);

  shard_options options_;
  turn_host* host_;
  dispatcher dispatcher_;
  std::vector<effect> effects_; // unlike effect_queue, it keeps its memory between batches
  std::size_t polled_ = 0;
  fifo<std::variant<attempt, stored_letter>> inbox_;
  tenure tenure_;
  // Results of tasks that a full disk has refused. Without them, the tasks would run again and again.
  std::map<std::string, call_outcome> unsaved_results_;
  std::uint64_t epoch_ = 0;      // 0: it waits for a lease
  std::uint64_t last_epoch_ = 0; // that it has had
  time_point lease_until_{};
  time_point careful_until_{};
  std::uint64_t suspect_until_ms_ = 0; // letters up to this time are handled alone
  time_point full_until_{};            // the disk was full, so nothing is tried until then
  time_point swept_at_{};
  std::optional<time_point> alarm_;
  std::uint64_t jobs_ = 0;
};

} // namespace troupe::durable

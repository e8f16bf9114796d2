// SPDX-License-Identifier: BSD-3-Clause
// The machine of one shard (docs/protocols/durable.md). It keeps the shard's lease and its one job at the
// store, and connects the parts that own the rest: turn_scheduler, task_starter, shipper, log_watches,
// flow_watches, quarantine and output_gate. Pure: it hands each turn out as a turn_job, and gets it back when
// the handler has run.
//
// Turns do not wait for commits. They go on in memory, and their changes go into the next job. So when a
// commit fails, everything in memory may rest on changes that were never stored, and the shard drops it all.
#pragma once

#include "actors/durable/events/log_watches.hpp"
#include "actors/durable/flows/flow_watches.hpp"
#include "actors/durable/shard/quarantine.hpp"
#include "actors/durable/shard/shipper.hpp"
#include "actors/durable/shard/task_starter.hpp"
#include "actors/durable/shard/turn_scheduler.hpp"

namespace troupe::durable {

class shard {
public:
  using effect = output_gate::effect;
  /// Returns the milliseconds since 1970.
  using wall_clock = std::function<std::uint64_t()>;

  /// `kinds` must outlive the shard, and the jobs of its turns.
  shard(shard_options options, const std::vector<kind>& kinds, wall_clock wall_ms, random_stream rng);

  void start(time_point) {}
  bool has_lease() const { return epoch_ != 0; }
  /// Whether the shard should be asked for a turn. Any input can make this true.
  bool has_work() const {
    return turns_.has_work(data_, dispatcher_) || suspects_.waits_for_letter() || data_.filler().has_work();
  }

  /// The calls of stored actors that the shard has taken, and that have neither begun nor been set aside.
  std::size_t stored_calls() const { return turns_.stored_calls(); }

  /// Moves the calls out of the span. The shard must have its lease, or the calls would wait here while
  /// another worker could answer them.
  void handle(std::span<attempt> calls, time_point now);
  /// Returns the next turn, or nullopt if none can begin now. Ask again after each turn: the shard may keep
  /// changes back until then, so that several turns share a job. Asking before a turn has ended tells the
  /// shard that its handler is slow.
  std::optional<turn_job> handle(turn_wanted, time_point now);
  /// Takes a turn back after run_turn().
  void handle(turn_job& ended, time_point now);
  void handle(const transfer& messages, time_point now);
  void handle(const receipt& received, time_point now);
  void handle(const job_ended& ended, time_point now);
  void handle(task_ran ran, time_point now);
  void handle(const lease_granted& granted, time_point now);
  void handle(const lease_renewed& renewed, time_point now);
  void handle(retry_permit_given, time_point now);
  void handle(process_crashed crash, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return out_.poll(); }
  shard_status snapshot() const;
  /// Returns up to `count` loaded actors with the most turns, in descending order.
  std::vector<busy_actor> busiest(std::size_t count) const;
  std::set<actor_name> blocked_actors() const { return turns_.blocked_actors(); }
  auto stopped_fills() const { return data_.filler().troubles(); }
  // These two are for the checks of the laboratory.
  const shard_data& data() const { return data_; }
  std::size_t held_bytes() const { return out_.held_bytes(); }

private:
  /// Without the head, the shard could neither give out serials nor recognise repeated messages.
  bool is_serving() const { return epoch_ != 0 && data_.head() != nullptr; }
  /// Messages only move from one record to another, so they go on while the store has a reserve.
  bool may_move_messages(time_point now) const { return now >= full_until_ || may_try_reserve_; }
  /// Sets the clock, and returns what the parts need to know.
  shard_moment at(time_point now);
  void flush(time_point now);
  void serve_logs_and_indexes(time_point now);
  void flush_if_batch_is_full(time_point now);
  void set_alarm(time_point now);
  void look_after_records(time_point now);
  void sweep_if_due();
  void limit_entries();
  void report_backlog(time_point now);
  void drop_records(bool is_disk_full, bool has_lost_lease);
  shard_data new_data(const shard_clock& clock) const;

  shard_options options_;
  const std::vector<kind>* kinds_;
  wall_clock wall_ms_;
  random_stream terms_;
  std::uint64_t term_seed_ = 0; // See log_position::term.
  dispatcher dispatcher_;
  shard_data data_;
  output_gate out_;
  quarantine suspects_;
  turn_scheduler turns_;
  task_starter tasks_;
  shipper shipper_;
  log_watches watches_;
  flow_watches flow_watches_;
  random_stream evictions_;
  std::uint64_t epoch_ = 0;      // 0 while the shard waits for a lease.
  std::uint64_t last_epoch_ = 0; // Unlike epoch_, this stays when the lease is lost.
  time_point lease_until_{};
  time_point full_until_{};      // The disk was full, so calls and letters wait or are refused until then.
  bool may_try_reserve_ = false; // The job that found the disk full did not try the store's reserve.
  std::size_t batch_turns_ = 0;  // The turns that have begun since the last flush().
  bool may_sweep_ = true;
  time_point batch_begun_{};
  std::optional<time_point> alarm_;
  time_point clock_read_at_{};
  time_point swept_at_{};
  std::optional<time_point> clock_saved_at_;
  time_point backlog_quiet_until_{};
};

} // namespace troupe::durable

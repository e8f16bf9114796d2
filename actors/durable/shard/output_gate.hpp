// SPDX-License-Identifier: BSD-3-Clause
// The effects of a shard, and the gate that holds them back until a commit has succeeded.
//
// Each answer, message, receipt and task waits until a commit that includes its turn has succeeded. Otherwise
// somebody could act on a change that a crash then undoes. Reads wait, too: their job checks the epoch, which
// proves that no other worker has taken the shard and changed the actor. A shard has one job at the store at
// a time, so an effect waits either for that job or for the next one. Pure.
#pragma once

#include "actors/durable/shard/shard_messages.hpp"
#include "actors/runtime/machine.hpp"

#include <variant>

namespace troupe::durable {

class output_gate {
public:
  using effect = std::variant<attempt_ended, transfer, receipt, task_due, task_recalled, job_sent,
                              lease_wanted, retry_permit_wanted, handler_blocked, process_crashed, arm, note>;

  /// Lets the effect out at once.
  void emit(effect ready) { ready_.push_back(std::move(ready)); }
  /// Whether an answer rests on a change in its job (see dispatcher::call_result), and who has asked for
  /// that.
  enum class change : std::uint8_t { none, of_handler, of_operator };

  /// Keeps the effect back until the next job has succeeded.
  void hold(effect waiting, change made = change::none);
  /// Drops the task_due with this key, if it is still held.
  void withdraw_task(const std::string& key);
  std::optional<effect> poll();

  bool holds_any() const { return !held_.empty(); }
  /// The size of the answers that wait for the next job.
  std::size_t held_bytes() const { return held_bytes_; }
  bool has_job() const { return has_job_; }
  /// The number of the job that will commit what the shard changes now.
  std::uint64_t next_job() const { return jobs_ + 1; }

  void send(store_job job);
  /// Whether the last job was allowed to use the store's reserve.
  bool has_tried_reserve() const { return has_tried_reserve_; }
  /// Whether this is the job at the store. Any other one belongs to records that the shard has dropped.
  bool waits_for(std::uint64_t job) const { return has_job_ && job == jobs_; }
  /// The job at the store has succeeded.
  void open();
  /// Forgets the job and all that waits. The calls among that are ended or returned to be repeated.
  void drop(bool is_disk_full);

private:
  struct held_effect {
    effect waiting;
    change made;
  };

  // Not an effect_queue, which would allocate anew for each batch of calls.
  std::vector<effect> ready_;
  std::size_t polled_ = 0;
  std::vector<held_effect> held_;       // Effects that wait for the next job.
  std::vector<held_effect> committing_; // Effects that wait for the job at the store.
  std::size_t held_bytes_ = 0;
  bool has_job_ = false;
  bool has_tried_reserve_ = false;
  std::uint64_t jobs_ = 0; // The number of the latest job.
};

} // namespace troupe::durable

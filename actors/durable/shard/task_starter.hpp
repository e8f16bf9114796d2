// SPDX-License-Identifier: BSD-3-Clause
// Decides which stored tasks of a shard are handed to the threads for tasks, takes their results, and stops
// them (docs/guides/durable-actors.md, "Tasks"). Each kind has its own limit, so tasks that hang hold up no
// other kind. Pure.
#pragma once

#include "actors/durable/shard/shard_moment.hpp"

#include <set>

namespace troupe::durable {

class task_starter {
public:
  /// A kind hands no further task over while those that wait for a thread have so many bytes.
  static constexpr std::size_t kind_bytes_max = 128U << 10U;
  /// Only the first tasks are in memory. If those of a kind at its limit filled that window, no other kind
  /// would start any. So when none of its tasks has begun or ended for this time, they are left in the store.
  static constexpr duration stalled_after = std::chrono::seconds{2};

  /// A task that was handed to the threads so long ago is counted by quarantine::record_long_run().
  static constexpr duration long_after = std::chrono::seconds{5};

  explicit task_starter(shard_id id) : id_(id) {}

  /// Ends the tasks that are cancelled, and lets those that may run now wait for the next commit.
  void start_due(const shard_moment& at);
  /// A task that is not running was stopped, or started before the last reset(). Its result is only kept
  /// while the disk is full. Otherwise the task is gone, or is loaded and run again.
  void handle(const shard_moment& at, task_ran ran);
  /// Ends a task for an operator. A task that has a place, or whose flow ends with it, stays until its try
  /// returns, or until it is removed again.
  void remove(const shard_moment& at, const std::string& key, const letter& work, bool ends_flow);
  /// Whether the records are loaded that a message with is_about_place() needs. If not, the next job loads
  /// them.
  static bool can_take_place_message(const shard_moment& at, const letter& message);
  static void take_place_message(const shard_moment& at, const letter& message);
  /// Takes back the tasks of paused actors that still wait for a thread.
  void recall_paused(const shard_moment& at) const;
  /// Call this about once a second.
  void watch(const shard_moment& at);
  void committed(std::uint64_t job);
  /// Call this when the shard drops its records.
  void reset(bool is_disk_full);

  /// The tasks that run or wait for a thread, by their keys.
  const std::map<std::string, shared_letter>& started() const { return running_; }
  /// Returns the id under which the head counts crashes of this running task, or nullopt for any other
  /// letter.
  std::optional<head_record::letter_id> id_of(const letter& work) const;

private:
  /// The tasks of a kind that may still wait for a thread, in their order, with their sizes.
  struct kind_load {
    std::vector<std::pair<std::string, std::size_t>> waiting = {};
    time_point last_change = {};
    bool is_full() const;
  };

  void hand_over(const shard_moment& at, const std::string& key, const shared_letter& work);
  void end_cancelled(const shard_moment& at);
  void cancel(const shard_moment& at, const stored_tasks::cancelled_task& found);
  /// Asks a task to stop if it runs, and forgets it. The caller must erase the task in the same job.
  void stop(const shard_moment& at, const std::string& key);
  void keep_for_try(const shard_moment& at, const std::string& key, const letter& work, letter marked);
  void take_back(const shard_moment& at, const std::string& key) const;
  void await_try(const shard_moment& at, const std::string& key, const shared_letter& work);
  void note_begun(const shard_moment& at, const std::string& key);
  void note_room(const shard_moment& at, const std::string& kind_name);
  shared_letter release(const shard_moment& at, const std::string& key);
  void end(const shard_moment& at, task_ran ran, const letter& work);
  void leave_stalled_out(shard_data& data) const;

  shard_id id_;
  std::map<std::string, shared_letter> running_;
  std::map<std::string, time_point> begun_; // Those of running_ that are not counted as long yet.
  std::map<std::string, kind_load> loads_;
  std::set<std::string> stalled_;
  /// The results that are not committed yet, each with the number of the job that writes it.
  std::vector<std::pair<std::uint64_t, task_ran>> uncommitted_;
  /// The results that a full disk has refused, by the key of the task. Without them, the tasks would run
  /// again and again until the disk has room.
  std::map<std::string, call_outcome> unsaved_;
};

} // namespace troupe::durable

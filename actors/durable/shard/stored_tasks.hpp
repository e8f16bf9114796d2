// SPDX-License-Identifier: BSD-3-Clause
// The tasks of a shard in its store, and the cancellations that end some of them (docs/protocols/durable.md,
// "Tasks"). Pure.
//
// Tasks are stored by their due times, and only the first ones are in memory. So a task cannot be found by
// its actor or its tag. A cancellation is therefore a record of its own. When it is due, the shard searches
// all tasks for those that it names, page by page, and only then erases it. A time limit is a cancellation
// that is due later, so it also ends a task that waits for a thread or for its next try.
#pragma once

#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {

class stored_tasks {
public:
  struct cancelled_task {
    std::string key;
    shared_letter work;
    shared_letter cause; ///< The cancellation.

    bool is_late() const { return cause->limit_ms != 0; }
    /// Whether a flow has cancelled its step, and waits to hear what has become of the task.
    bool is_awaited() const { return cause->waiter.step != 0; }
  };

  /// The two filters say which tasks and which cancellations stay in the store as they are.
  stored_tasks(const letter_queue::filter& for_tasks, const letter_queue::filter& for_cancellations)
    : is_left_alone_(for_tasks), queue_(std::string{task_prefix}, for_tasks),
      cancellations_(std::string{cancellation_prefix}, for_cancellations) {}

  bool has_job() const;
  void refill(store_job& next) const;
  /// Returns the keys of damaged records, like letter_queue::take_page().
  std::vector<std::string> take_page(const std::string& from, const record_page& page, const store_job& next);

  const letter_queue& queue() const { return queue_; }
  const letter_queue& cancellations() const { return cancellations_; }
  /// See letter_queue::skip() and letter_queue::reload().
  void skip(const std::string& key) { queue_.skip(key); }
  void reload() { queue_.reload(); }
  /// Reads the tasks from their start again. Those for which `is_left_out` is true stay in the store, too.
  void reload(letter_queue::filter is_left_out);

  /// Stores a task, and the cancellation for its deadline if it has one. A task keeps its serial when it is
  /// put back for another try, or it would escape a cancellation from before that try.
  void put(std::uint64_t serial, letter work, store_job& next);
  void erase(const std::string& key, const letter& work, store_job& next);
  /// Cancels the tasks below this serial that have the receiver, the tag and the flow of `order`, and its
  /// step unless that is 0.
  void cancel(std::uint64_t serial, letter order, store_job& next);

  /// Returns a cancellation that is due and names this task, or null. The search will find the task, so it
  /// must not start.
  shared_letter cancellation_of(const std::string& key, const letter& work, std::uint64_t now_ms) const;
  /// Whether a cancellation may be due that is not in memory. No task may start then.
  bool may_lack_cancellation(std::uint64_t now_ms) const;
  /// Whether more cancellations are due than fit into memory.
  bool has_backlog(std::uint64_t now_ms) const;
  /// Goes on with the search, and returns the tasks that it has found. The caller must erase them in the next
  /// job, as that job may erase their cancellations.
  std::vector<cancelled_task> take_cancelled(std::uint64_t now_ms, store_job& next);

private:
  using letters = std::vector<std::pair<std::string, shared_letter>>;

  letter_queue::filter is_left_alone_;
  letter_queue queue_;
  letter_queue cancellations_;
  letters searched_for_;               // The cancellations that were due when the search began.
  std::optional<letter_queue> search_; // All tasks, but only those of these actors come into its window.
};

} // namespace troupe::durable

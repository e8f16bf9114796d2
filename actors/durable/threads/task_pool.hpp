// SPDX-License-Identifier: BSD-3-Clause
// The threads on which the tasks of durable actors run. A task may block, so on a thread of the runtime it
// would hold up other actors. The pool starts threads as they are needed. Its queues need no limit of their
// own, as each shard lets at most shard_tasks_max tasks of a kind wait there.
//
// Any kind may use all threads that are free. But each kind with tasks also has an equal share, which it gets
// even if the tasks of other kinds hang on all threads. So there are at most twice as many threads as the
// setting says, or one more for each kind if there are more kinds than threads.
//
// A task that is stopped may never return. So the pool gives its thread up, and starts another one when it
// needs one. The old thread ends when the task does.
//
// The actor that keeps the leases owns the pool. Any thread may use it.
#pragma once

#include "actors/durable/api/turn.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "actors/durable/threads/turn_loop.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/types/random_stream.hpp"

#include <functional>

namespace troupe::durable {

/// Runs the user's `run` function for a task on the calling thread, and returns the encoded result. An
/// exception becomes an error. With `as_stand_in`, the task's `stand_in` runs instead, and must exist.
call_outcome run_task(const user_code& code, const letter& work, bool as_stand_in, random_stream rng,
                      const task_control& control);

class task_pool {
public:
  using receiver = std::function<void(shard_id, task_ran)>;
  using logger = std::function<void(log_level, const std::string&)>;
  static constexpr std::chrono::seconds slow_after{30};
  /// While so many threads are given up, a stopped task keeps its place in its kind's share until it returns.
  static constexpr std::size_t given_up_max = 1'024;

  /// `deliver` gets each result on a thread of the pool, and is never called once the destructor has begun.
  /// It runs under the pool's lock, so calling run() from it would deadlock. The same holds for `log`.
  task_pool(std::shared_ptr<user_code> code, std::size_t threads, random_stream rng, receiver deliver,
            logger log = nullptr, std::shared_ptr<const node_clock> clock = nullptr);
  /// Drops the waiting tasks, asks the running ones to stop, waits a moment for them, and then detaches their
  /// threads, as a task that hangs must not keep the node from stopping. The tasks are still stored, so they
  /// run again after a restart.
  ~task_pool();
  task_pool(const task_pool&) = delete;
  task_pool& operator=(const task_pool&) = delete;

  /// Queues a task, unless the same task already waits or runs. A shard hands its tasks over again after a
  /// failed commit, and two runs of one task would otherwise overlap.
  void run(task_due due);
  /// Without `order.stops`, a task that still waits is delivered with call_errc::paused. The result of one
  /// that is stopped is only delivered with `order.wants_end`.
  void recall(const task_recalled& order);
  /// If the pool has a clock, the tasks of a shard only begin until this time. After it, another worker may
  /// have the shard, and may have cancelled them.
  void extend_lease(shard_id shard, time_point until);
  /// Stops all tasks of a shard that has gone to another worker. Orders about them would no longer come here.
  void stop_all_of(shard_id shard);
  /// Forgets the tasks of a shard that have not begun.
  void drop_waiting(shard_id shard);
  /// Returns the tasks that have been running for slow_after, each only once. A
  /// task counts as begun when this function first sees it. Call it about once a second.
  std::vector<shared_letter> newly_slow(time_point now);

private:
  struct state;
  static void work(const std::shared_ptr<state>& pool);

  std::shared_ptr<state> state_;
};

} // namespace troupe::durable

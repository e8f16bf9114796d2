// SPDX-License-Identifier: BSD-3-Clause
// Stands in for the task_pool in the laboratory, which has no threads. A task may wait for a while, its
// stand-in then runs at once, and its result comes after a random delay. The actor that keeps the leases owns
// the object.
#pragma once

#include "actors/durable/threads/task_pool.hpp"

namespace troupe::durable {

class simulated_tasks {
public:
  using timer = std::function<void(duration delay, std::function<void()> then)>;

  /// See simulation_observer::time_of_task().
  using observer = std::function<duration(const task_due&, std::shared_ptr<const time_point>)>;
  struct setup {
    const user_code& code;
    node_context context;
    duration delay_max;
    timer after;
    task_pool::receiver deliver;
    observer time_of_task;
  };

  simulated_tasks(setup with, random_stream rng) : with_(std::move(with)), rng_(rng) {}

  // These do what those of the task_pool do.
  void run(task_due due);
  void recall(const task_recalled& order);
  void extend_lease(shard_id shard, time_point until);
  void stop_all_of(shard_id shard);
  void drop_waiting(shard_id shard);

private:
  struct known_task {
    task_due due;
    bool has_begun = false;
    time_point lease_until = {};
  };

  void begin(const std::shared_ptr<known_task>& task);
  /// Does nothing if the task has been stopped by then.
  void later(const std::shared_ptr<known_task>& task, duration delay,
             std::function<void(const std::shared_ptr<known_task>&)> then);
  duration drawn_delay();

  setup with_;
  random_stream rng_;
  std::map<std::pair<shard_id, std::string>, std::shared_ptr<known_task>> known_;
  std::map<shard_id, time_point> leases_;
};

} // namespace troupe::durable

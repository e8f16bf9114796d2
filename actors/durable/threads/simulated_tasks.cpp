// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/threads/simulated_tasks.hpp"

#include "actors/durable/shard/turn_runner.hpp"

namespace troupe::durable {

duration simulated_tasks::drawn_delay() {
  return duration{rng_.below(static_cast<std::uint64_t>(with_.delay_max.count()) + 1)};
}

void simulated_tasks::later(const std::shared_ptr<known_task>& task, duration delay,
                            std::function<void(const std::shared_ptr<known_task>&)> then) {
  with_.after(delay, [weak = std::weak_ptr{task}, then = std::move(then)] {
    if (const auto same = weak.lock())
      then(same);
  });
}

void simulated_tasks::run(task_due due) {
  constexpr std::uint64_t waiting_odds = 4;
  if (due.wants_notice) // There are no threads to wait for.
    with_.deliver(due.shard, task_ran::begun(due.key));
  auto& task = known_[{due.shard, due.key}];
  if (task)
    return;
  task = std::make_shared<known_task>(known_task{std::move(due)});
  if (rng_.below(waiting_odds) == 0)
    later(task, drawn_delay(), std::bind_front(&simulated_tasks::begin, this));
  else
    begin(task);
}

void simulated_tasks::begin(const std::shared_ptr<known_task>& task) {
  constexpr std::chrono::milliseconds lease_checked_every{100};
  const auto& due = task->due;
  task->lease_until = leases_[due.shard];
  if (with_.context.clock->now() >= task->lease_until)
    return later(task, lease_checked_every, std::bind_front(&simulated_tasks::begin, this));
  task->has_begun = true;
  const crash_scope blame{*due.work, nullptr};
  const task_control control{.log = [&](const log_line& line) {
    with_.context.line(line.level, log_text_of(due.work->to, due.work->trace, line.text));
  }};
  auto result = run_task(with_.code, *due.work, true, random_stream{rng_.next()}, control);
  const auto hangs = with_.time_of_task(due, {task, &task->lease_until});
  later(task, drawn_delay() + hangs, [this, result = std::move(result)](const auto& ended) {
    known_.erase({ended->due.shard, ended->due.key});
    with_.deliver(ended->due.shard, {ended->due.key, result});
  });
}

void simulated_tasks::recall(const task_recalled& order) {
  const auto task = known_.find({order.shard, order.key});
  const bool is_known = task != known_.end();
  if (is_known && task->second->has_begun && (!order.stops || order.wants_end))
    return;
  if (is_known)
    known_.erase(task);
  if (order.wants_end || (is_known && !order.stops))
    with_.deliver(order.shard, task_ran::recalled(order.key));
}

void simulated_tasks::extend_lease(shard_id shard, time_point until) {
  leases_[shard] = until;
  for (auto at = known_.lower_bound({shard, {}}); at != known_.end() && at->first.first == shard; ++at)
    at->second->lease_until = until;
}

void simulated_tasks::drop_waiting(shard_id shard) {
  std::erase_if(known_,
                [shard](const auto& each) { return each.first.first == shard && !each.second->has_begun; });
}

void simulated_tasks::stop_all_of(shard_id shard) {
  std::erase_if(known_, [shard](const auto& each) { return each.first.first == shard; });
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Implements the pool of threads for tasks. work() runs on those threads, and shares the state with the
// owner's thread.
#include "actors/durable/threads/task_pool.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/shard/turn_runner.hpp"

#include <fmt/format.h>

#include <pthread.h>

#include <condition_variable>
#include <deque>
#include <list>
#include <mutex>
#include <set>
#include <thread>

namespace troupe::durable {

call_outcome run_task(const user_code& code, const letter& work, bool as_stand_in, random_stream rng,
                      const task_control& control) {
  const auto* const of = find_kind(code.kinds, work.to.kind);
  const auto* const runner = of == nullptr ? nullptr : of->runner_for(work.table);
  if (runner == nullptr)
    return unexpected(call_error{call_errc::not_found, "this program has no such task"});
  try {
    task current{work, rng, code.around, &control};
    auto result = (as_stand_in ? runner->stand_in : runner->run)(work.body, current);
    if (result.size() <= message_max)
      return result;
    return unexpected(
      call_error{call_errc::too_large,
                 fmt::format("its result has {} bytes, but the limit is {}", result.size(), message_max)});
  } catch (...) {
    return unexpected(error_of_exception());
  }
}

/// The threads share this state with the pool, as a detached thread may return from its task after the pool
/// is gone. `guard` protects all members that are not const.
struct task_pool::state {
  struct kind_queue {
    std::deque<task_due> waiting = {};
    std::size_t running = 0;
  };
  struct running_task {
    const task_due& due; // These two are on the stack of the task's thread.
    task_control& control;
    std::thread::id thread;
    std::optional<time_point> first_seen = std::nullopt;
    bool is_reported = false;
    bool wants_end = false;
  };

  /// Returns the queue whose task may begin now, or null. The kind with the fewest running tasks comes first,
  /// so that a kind with a long queue cannot take every thread that becomes free.
  kind_queue* next_queue() {
    kind_queue* next = nullptr;
    for (auto& [name, queue] : queues)
      if (!queue.waiting.empty() && has_lease(queue.waiting.front().shard) &&
          (next == nullptr || queue.running < next->running))
        next = &queue;
    return next != nullptr && (running.size() < threads_max || next->running < share) ? next : nullptr;
  }
  bool has_lease(shard_id shard) { return !clock || clock->now() < leases[shard]; }
  /// Makes sure that a thread is on its way to a task that may begin. That thread calls this again.
  void staff(const std::shared_ptr<state>& self) {
    if (next_queue() == nullptr)
      return;
    try {
      if (running.size() == threads.size())
        threads.emplace_back(work, self);
    } catch (const std::system_error&) {
      return; // The system has no more threads. The task waits, and newly_slow() tries again.
    }
    if (sleepers.empty() || running.size() + sleepers.size() < threads.size())
      return; // A thread is on its way already.
    sleepers.back()->notify_all();
    sleepers.pop_back();
  }

  /// Takes a task off the books, when it has returned or when its thread is given up.
  void end(std::list<running_task>::iterator task) {
    --queues.at(task->due.work->to.kind).running;
    known.erase({task->due.shard, task->due.key});
    running.erase(task);
  }
  /// The task's kind is always found, because shards leave the tasks of unknown kinds in the store.
  user_code::task_counts& counts_of(const letter& task) const {
    return code->tasks.at(code->index_of(*find_kind(code->kinds, task.to.kind)));
  }

  const std::shared_ptr<user_code> code;
  const std::size_t threads_max;
  const std::size_t share;
  random_stream rng;
  receiver deliver; // The destructor sets this to null, which tells the threads to end.
  const logger log;
  const std::shared_ptr<const node_clock> clock;
  std::mutex guard = {};
  std::condition_variable changed = {}; // For the destructor.
  // Each idle thread has its own variable. With a shared one, each task would have to wake all threads,
  // because glibc before 2.41 can lose the signal for one of several waiters (bug 25847).
  std::vector<std::condition_variable*> sleepers = {};
  std::map<std::string, kind_queue> queues = {};
  std::list<running_task> running = {};
  std::set<std::pair<shard_id, std::string>> known = {}; // The tasks that wait or run, by shard and key.
  std::vector<std::thread> threads = {};
  std::size_t given_up = 0;
  /// The threads that are given up, but whose shards wait for the ends of their tries. Those stay `known`.
  std::map<std::pair<shard_id, std::string>, std::thread::id> awaited = {};
  std::map<shard_id, time_point> leases = {};
};

task_pool::task_pool(std::shared_ptr<user_code> code, std::size_t threads, random_stream rng,
                     receiver deliver, logger log, std::shared_ptr<const node_clock> clock) {
  const auto kinds = static_cast<std::size_t>(
    std::ranges::count_if(code->kinds, [](const kind& each) { return !each.tasks.empty(); }));
  const auto share = std::max<std::size_t>(1, threads / std::max<std::size_t>(1, kinds));
  state_.reset(
    new state{std::move(code), threads, share, rng, std::move(deliver), std::move(log), std::move(clock)});
}

task_pool::~task_pool() {
  // The wait is short, as the whole node has to stop within two seconds.
  constexpr std::chrono::milliseconds patience{200};
  std::unique_lock lock{state_->guard};
  state_->deliver = nullptr;
  for (auto& [name, queue] : state_->queues)
    queue.waiting.clear();
  for (auto& each : state_->running)
    each.control.should_stop = true;
  for (auto* const each : state_->sleepers)
    each->notify_all();
  const bool are_idle = state_->changed.wait_for(lock, patience, [this] { return state_->running.empty(); });
  auto threads = std::move(state_->threads);
  lock.unlock();
  for (auto& thread : threads)
    are_idle ? thread.join() : thread.detach();
}

void task_pool::run(task_due due) {
  const std::scoped_lock lock{state_->guard};
  if (!state_->known.emplace(due.shard, due.key).second)
    return due.wants_notice ? state_->deliver(due.shard, task_ran::begun(due.key)) : void();
  auto& queue = state_->queues[due.work->to.kind];
  queue.waiting.push_back(std::move(due));
  state_->staff(state_);
}

void task_pool::recall(const task_recalled& order) {
  const std::scoped_lock lock{state_->guard};
  if (!state_->known.contains({order.shard, order.key}))
    return order.wants_end ? state_->deliver(order.shard, task_ran::recalled(order.key)) : void();
  if (const auto awaited = state_->awaited.find({order.shard, order.key}); awaited != state_->awaited.end()) {
    if (order.stops && !order.wants_end)
      state_->known.erase(state_->awaited.extract(awaited).key());
    return;
  }
  const auto is_it = [&](const task_due& due) { return due.shard == order.shard && due.key == order.key; };
  const auto task = std::ranges::find_if(state_->running, [&](const auto& each) { return is_it(each.due); });
  if (task == state_->running.end()) {
    for (auto& [name, queue] : state_->queues)
      std::erase_if(queue.waiting, is_it);
    state_->known.erase({order.shard, order.key});
    if (!order.stops || order.wants_end)
      state_->deliver(order.shard, task_ran::recalled(order.key));
    return state_->staff(state_); // The task may have held up those behind it.
  }
  if (!order.stops)
    return;
  // The result of a try that was stopped for another reason may be that of half the work.
  task->wants_end = order.wants_end && (task->wants_end || !task->control.should_stop);
  task->control.should_stop = true;
  if (order.wants_end != task->wants_end || state_->given_up >= given_up_max)
    return;
  if (order.wants_end)
    state_->awaited[{order.shard, order.key}] = task->thread;
  const auto thread = std::ranges::find(state_->threads, task->thread, &std::thread::get_id);
  thread->detach();
  state_->threads.erase(thread);
  ++state_->given_up;
  state_->end(task);
  if (order.wants_end)
    state_->known.emplace(order.shard, order.key);
  state_->staff(state_);
}

void task_pool::extend_lease(shard_id shard, time_point until) {
  const std::scoped_lock lock{state_->guard};
  state_->leases[shard] = until;
  state_->staff(state_);
}

void task_pool::drop_waiting(shard_id shard) {
  const std::scoped_lock lock{state_->guard};
  for (auto& [name, queue] : state_->queues)
    std::erase_if(queue.waiting, [&](const task_due& due) {
      return due.shard == shard && state_->known.erase({shard, due.key}) > 0;
    });
}

void task_pool::stop_all_of(shard_id shard) {
  drop_waiting(shard); // They would take the places that the running ones give up.
  std::vector<task_recalled> orders;
  {
    const std::scoped_lock lock{state_->guard};
    for (auto at = state_->known.lower_bound({shard, {}}); at != state_->known.end() && at->first == shard;
         ++at)
      orders.push_back({shard, at->second, true});
  }
  for (const auto& order : orders)
    recall(order);
}

std::vector<shared_letter> task_pool::newly_slow(time_point now) {
  const std::scoped_lock lock{state_->guard};
  std::vector<shared_letter> slow;
  for (auto& each : state_->running) {
    each.first_seen = each.first_seen.value_or(now);
    if (now - *each.first_seen >= slow_after && !std::exchange(each.is_reported, true))
      slow.push_back(each.due.work);
  }
  state_->staff(state_);
  return slow;
}

void task_pool::work(const std::shared_ptr<state>& pool) {
  ::pthread_setname_np(::pthread_self(), "troupe-task");
  const crash_stack stack;
  std::unique_lock lock{pool->guard};
  for (std::condition_variable woken;;) {
    while (pool->deliver && pool->next_queue() == nullptr) {
      pool->sleepers.push_back(&woken);
      woken.wait(lock);
      std::erase(pool->sleepers, &woken);
    }
    if (!pool->deliver)
      return;
    auto& queue = *pool->next_queue();
    const auto due = std::move(queue.waiting.front());
    queue.waiting.pop_front();
    ++queue.running;
    task_control control{.log = [&](const log_line& line) {
      const std::scoped_lock log_lock{pool->guard};
      if (pool->deliver && pool->log)
        pool->log(line.level, log_text_of(due.work->to, due.work->trace, line.text));
    }};
    pool->running.push_back({due, control, std::this_thread::get_id()});
    const random_stream rng{pool->rng.next()};
    auto& counts = pool->counts_of(*due.work);
    ++counts.running;
    pool->staff(pool);
    if (due.wants_notice)
      pool->deliver(due.shard, task_ran::begun(due.key));
    lock.unlock();
    auto result = [&] {
      const crash_scope blame{*due.work, &pool->code->crashes};
      return run_task(*pool->code, *due.work, false, rng, control);
    }();
    lock.lock();
    --counts.running;
    ++(control.should_stop ? counts.ended.back()
                           : counts.ended.at(outcome_index(result ? nullptr : &result.error())));
    const auto entry =
      std::ranges::find(pool->running, std::this_thread::get_id(), &state::running_task::thread);
    if (entry == pool->running.end()) {
      --pool->given_up;
      if (const auto own = pool->awaited.find({due.shard, due.key});
          pool->deliver && own != pool->awaited.end() && own->second == std::this_thread::get_id()) {
        pool->known.erase(pool->awaited.extract(own).key());
        pool->deliver(due.shard, {due.key, std::move(result)});
      }
      return;
    }
    const bool wants_end = entry->wants_end;
    pool->end(entry);
    if (!pool->deliver)
      pool->changed.notify_all();
    else if (control.should_stop && !wants_end) // If its shard still has the task, it has to learn that it
                                                // can hand it over again.
      pool->deliver(due.shard, {due.key, unexpected(call_error{call_errc::paused, "it was stopped"})});
    else
      pool->deliver(due.shard, {due.key, std::move(result)});
  }
}

} // namespace troupe::durable

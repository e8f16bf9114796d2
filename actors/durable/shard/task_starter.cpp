// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/task_starter.hpp"

#include "actors/durable/shard/quarantine.hpp"

#include <fmt/format.h>

namespace troupe::durable {

void task_starter::start_due(const shard_moment& at) {
  end_cancelled(at);
  auto& data = at.data;
  const auto now_ms = data.clock().time_ms();
  const auto& window = data.tasks().queue().window();
  for (auto next = window.begin(); next != window.end() && next->second->time_ms <= now_ms;) {
    const auto [key, work] = *next++;
    const head_record::letter_id id{id_, serial_in(key)};
    auto& load = loads_[work->to.kind];
    if (running_.contains(key) || (!unsaved_.contains(key) && !quarantine::is_poison(data, id) &&
                                   at.suspects.puts_off(at, id, *work))) {
      data.skip_task(key);
    } else if (auto unsaved = unsaved_.extract(key)) {
      end(at, {key, std::move(unsaved.mapped())}, *work);
      next = window.upper_bound(key); // Ending a task can change the window anywhere.
    } else if (quarantine::is_poison(data, id)) {
      at.suspects.ended(at, id);
      data.task_ended(key, *work);
      at.rules.add_dead_letter(data, *work, fmt::format("it has crashed the process {} times", crashes_max));
    } else if (!load.is_full() && !data.tasks().is_cancelled(key, *work, now_ms) &&
               at.suspects.admits(at, id, *work)) {
      load = {load.tasks + 1, load.bytes + work->body.size(), at.now};
      running_.emplace(key, work);
      begun_.emplace(key, at.now);
      data.skip_task(key);
      at.out.hold(task_due{id_, key, work});
    }
  }
  const auto stalled_before = stalled_.size();
  for (const auto& [name, load] : loads_)
    if (load.is_full() && at.now - load.last_change >= stalled_after && !data.tasks().queue().is_all_loaded())
      stalled_.insert(name);
  if (stalled_.size() != stalled_before)
    leave_stalled_out(data);
}

void task_starter::watch(const shard_moment& at) {
  for (auto each = begun_.begin(); each != begun_.end();)
    if (at.now - each->second >= long_after) {
      at.suspects.record_long_run(at.data, serial_in(each->first));
      each = begun_.erase(each);
    } else {
      ++each;
    }
}

void task_starter::end_cancelled(const shard_moment& at) {
  for (const auto& [key, work, is_late] : at.data.take_cancelled_tasks()) {
    stop(at, key);
    at.data.task_ended(key, *work);
    const auto reason = is_late ? fmt::format("its time limit of {} ms is over", work->limit_ms)
                                : std::string{"it was cancelled"};
    // Nobody would learn of a time limit otherwise, whereas the actor knows that it has cancelled the task.
    if (!at.rules.refuse(at.data, *work, reason) && is_late)
      at.rules.add_dead_letter(at.data, *work, reason);
  }
}

void task_starter::leave_stalled_out(shard_data& data) const {
  data.reload_tasks([stalled = stalled_](const letter& work) { return stalled.contains(work.to.kind); });
}

/// Returns null if the task is not running.
shared_letter task_starter::release(const shard_moment& at, const std::string& key) {
  const auto running = running_.extract(key);
  if (!running)
    return nullptr;
  begun_.erase(key);
  const auto& work = *running.mapped();
  auto& load = loads_.at(work.to.kind);
  load = {load.tasks - 1, load.bytes - work.body.size(), at.now};
  if (stalled_.erase(work.to.kind) > 0)
    leave_stalled_out(at.data);
  return running.mapped();
}

void task_starter::handle(const shard_moment& at, task_ran ran) {
  // Results of tasks that have been erased since would otherwise pile up while the disk stays full.
  constexpr std::size_t unsaved_max = 16 * shard_tasks_max;
  const bool was_recalled = !ran.result && ran.result.error().code == call_errc::paused;
  const auto work = release(at, ran.key);
  if (work && was_recalled) {
    at.suspects.ended(at, {id_, serial_in(ran.key)});
    at.data.reload_tasks(); // The actor may have been resumed since.
  } else if (work) {
    end(at, std::move(ran), *work);
  } else if (at.is_disk_full && !was_recalled && unsaved_.size() < unsaved_max) {
    unsaved_.emplace(std::move(ran.key), std::move(ran.result));
  }
}

void task_starter::end(const shard_moment& at, task_ran ran, const letter& work) {
  at.suspects.ended(at, {id_, serial_in(ran.key)});
  at.rules.end_task(at.data, ran.key, work, ran.result);
  uncommitted_.emplace_back(at.out.next_job(), std::move(ran));
}

void task_starter::stop(const shard_moment& at, const std::string& key) {
  release(at, key);
  unsaved_.erase(key);
  at.suspects.ended(at, {id_, serial_in(key)});
  // Also if the task is not known to run: a thread may still have it from before the last reset().
  at.out.hold(task_recalled{id_, key, true});
}

void task_starter::recall_paused(const shard_moment& at) const {
  for (const auto& [key, work] : running_)
    if (at.data.is_paused(work->to))
      at.out.hold(task_recalled{id_, key, false});
}

void task_starter::committed(std::uint64_t job) {
  std::erase_if(uncommitted_, [&](const auto& result) { return result.first <= job; });
}

void task_starter::reset(bool is_disk_full) {
  for (auto& [job, ran] : std::exchange(uncommitted_, {}))
    unsaved_.emplace(std::move(ran.key), std::move(ran.result));
  // After other failures, the commit may have succeeded and erased these tasks, so drop their results.
  if (!is_disk_full)
    unsaved_.clear();
  running_.clear();
  begun_.clear();
  loads_.clear();
  stalled_.clear();
}

std::optional<head_record::letter_id> task_starter::id_of(const letter& work) const {
  // The addresses do not tell: after a reset(), a thread still runs the copy that was loaded before.
  for (const auto& [key, each] : running_)
    if (work.role == letter_role::task && each->task_id == work.task_id && each->to == work.to)
      return head_record::letter_id{id_, serial_in(key)};
  return std::nullopt;
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/task_starter.hpp"

#include "actors/durable/shard/quarantine.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

void ask_for_place(shard_data& data, const std::string& key, const letter& work) {
  data.send(to_limit(place_wanted_table, work.to, work.at_once, serial_in(key)));
  auto held = work;
  held.time_ms = held_until_ms;
  data.replace_task(key, work, std::move(held));
}

/// With `reports_result`, a late result becomes a dead letter that names the task's flow.
letter given_up(letter work, bool reports_result) {
  work.is_cancelled = work.is_answered = true;
  work.limit_ms = 0;
  if (!reports_result)
    work.waiter = {};
  return work;
}

/// Somebody has to learn how the try of a flow's task ends. And a try that still runs keeps its place, or the
/// limit would be exceeded.
bool must_wait_for_try(const shard_moment& at, const letter& cancelled) {
  return cancelled.time_ms <= at.data.clock().time_ms() &&
         (cancelled.waiter.flow != 0 || cancelled.has_place);
}

} // namespace

bool task_starter::kind_load::is_full() const {
  std::size_t bytes = 0;
  for (const auto& [key, size] : waiting)
    bytes += size;
  return waiting.size() >= shard_tasks_max || bytes >= kind_bytes_max;
}

void task_starter::start_due(const shard_moment& at) {
  end_cancelled(at);
  auto& data = at.data;
  const auto now_ms = data.clock().time_ms();
  const auto& window = data.tasks().queue().window();
  const bool may_start = !data.tasks().may_lack_cancellation(now_ms);
  // Changing a task can change the window anywhere, so each round looks for its place again.
  for (auto next = window.begin(); next != window.end() && next->second->time_ms <= now_ms;) {
    const auto [key, work] = *next;
    const head_record::letter_id id{id_, serial_in(key)};
    const bool needs_place = work->at_once.places != 0 && !work->has_place;
    if (auto unsaved = running_.contains(key) ? decltype(unsaved_)::node_type{} : unsaved_.extract(key)) {
      end(at, {key, std::move(unsaved.mapped())}, *work);
    } else if (work->is_cancelled && !running_.contains(key)) {
      await_try(at, key, work);
    } else if (running_.contains(key) ||
               (!quarantine::is_poison(data, id) && at.suspects.puts_off(at, id, *work))) {
      data.skip_task(key);
    } else if (quarantine::is_poison(data, id)) {
      at.suspects.ended(at, id);
      data.task_ended(key, *work);
      at.rules.add_dead_letter(data, *work, fmt::format("it has crashed the process {} times", crashes_max));
    } else if (work->has_place && data.is_paused(work->to)) {
      auto waiting = *work;
      waiting.has_place = false;
      data.replace_task(key, *work, std::move(waiting));
    } else if (may_start && (needs_place || !loads_[work->to.kind].is_full()) &&
               !data.tasks().cancellation_of(key, *work, now_ms)) {
      if (needs_place)
        ask_for_place(data, key, *work);
      else if (at.suspects.admits(at, id, *work))
        hand_over(at, key, work);
    }
    next = window.upper_bound(key);
  }
  const auto stalled_before = stalled_.size();
  for (const auto& [name, load] : loads_)
    if (load.is_full() && at.now - load.last_change >= stalled_after && !data.tasks().queue().is_all_loaded())
      stalled_.insert(name);
  if (stalled_.size() != stalled_before)
    leave_stalled_out(data);
}

void task_starter::hand_over(const shard_moment& at, const std::string& key, const shared_letter& work) {
  auto& load = loads_[work->to.kind];
  load.waiting.emplace_back(key, work->body.size());
  load.last_change = at.now;
  running_.emplace(key, work);
  begun_.emplace(key, at.now);
  at.data.skip_task(key);
  at.out.hold(task_due{id_, key, work, load.is_full()});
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

// ---- places

bool task_starter::can_take_place_message(const shard_moment& at, const letter& message) {
  return message.table == place_given_table
           ? at.data.letter_at(held_task_key(message.task_id), at.now) != nullptr
           : at.data.limit_can_take(message, at.now);
}

void task_starter::take_place_message(const shard_moment& at, const letter& message) {
  if (message.table != place_given_table) {
    for (auto& given : at.data.limit_takes(message, at.now))
      at.data.send(std::move(given));
    return;
  }
  const auto key = held_task_key(message.task_id);
  const letter held = at.data.letter_at(key, at.now)->record;
  if (held.table.empty()) // The task has ended while it waited.
    return at.data.send(to_limit(place_freed_table, message.to, message.at_once, message.task_id));
  auto placed = held;
  placed.time_ms = at.data.clock().time_ms();
  placed.has_place = true;
  at.data.replace_task(key, held, std::move(placed));
}

// ---- cancelling

/// The tasks that run need no search, so their cancellations reach them with the next commit.
void task_starter::end_cancelled(const shard_moment& at) {
  const auto now_ms = at.data.clock().time_ms();
  const auto& tasks = at.data.tasks();
  std::vector<stored_tasks::cancelled_task> found;
  if (const auto& due = tasks.cancellations().window();
      !due.empty() && due.begin()->second->time_ms <= now_ms)
    for (const auto& [key, work] : running_)
      if (auto cause = tasks.cancellation_of(key, *work, now_ms))
        found.push_back({key, work, std::move(cause)});
  for (const auto& each : found)
    cancel(at, each);
  for (const auto& each : at.data.take_cancelled_tasks())
    cancel(at, each);
}

void task_starter::cancel(const shard_moment& at, const stored_tasks::cancelled_task& found) {
  const auto& [key, work, cause] = found;
  if (work->is_given_up() || (work->is_cancelled && found.is_awaited()))
    return;
  if (work->waiter.flow != 0 && running_.contains(key))
    take_back(at, key);
  auto marked = *work;
  marked.is_cancelled = true;
  if (!found.is_awaited()) {
    const auto reason = found.is_late() ? fmt::format("its time limit of {} ms is over", work->limit_ms)
                                        : std::string{"it was cancelled"};
    // Nobody would learn of a time limit otherwise, whereas the actor knows that it has cancelled the task.
    if (!at.rules.refuse(at.data, *work, reason) && found.is_late())
      at.rules.add_dead_letter(at.data, *work, reason);
    marked = given_up(*work, cause->waiter.flow != 0);
  }
  if (must_wait_for_try(at, marked))
    return keep_for_try(at, key, *work, std::move(marked));
  stop(at, key);
  if (found.is_awaited()) // An earlier owner of the shard may have tried a task that is not new.
    at.rules.end_task(at.data, key, marked,
                      unexpected(call_error{call_errc::paused, {}, at.data.is_new(key)}));
  else
    at.data.task_ended(key, *work);
}

void task_starter::remove(const shard_moment& at, const std::string& key, const letter& work,
                          bool ends_flow) {
  if (auto marked = given_up(work, ends_flow); !work.is_given_up() && must_wait_for_try(at, marked))
    return keep_for_try(at, key, work, std::move(marked));
  stop(at, key);
  at.data.task_ended(key, work);
}

void task_starter::keep_for_try(const shard_moment& at, const std::string& key, const letter& work,
                                letter marked) {
  at.data.replace_task(key, work, marked);
  await_try(at, key, std::make_shared<const letter>(std::move(marked)));
}

/// If the next commit fails, the task is only handed over again. So this need not wait for that commit, and
/// no try begins after it.
void task_starter::take_back(const shard_moment& at, const std::string& key) const {
  at.out.withdraw_task(key);
  at.out.emit(task_recalled{id_, key, false});
}

/// Only the threads know whether a try runs: one may have begun before the last reset().
void task_starter::await_try(const shard_moment& at, const std::string& key, const shared_letter& work) {
  running_[key] = work;
  at.data.skip_task(key);
  if (auto unsaved = unsaved_.extract(key))
    return handle(at, {key, std::move(unsaved.mapped())});
  at.out.hold(task_recalled{id_, key, true, true});
}

// ---- results

void task_starter::leave_stalled_out(shard_data& data) const {
  data.reload_tasks([stalled = stalled_](const letter& work) { return stalled.contains(work.to.kind); });
}

/// Returns null if the task is not running.
shared_letter task_starter::release(const shard_moment& at, const std::string& key) {
  const auto running = running_.extract(key);
  if (!running)
    return nullptr;
  begun_.erase(key);
  const auto& kind_name = running.mapped()->to.kind;
  std::erase_if(loads_[kind_name].waiting, [&](const auto& each) { return each.first == key; });
  note_room(at, kind_name);
  return running.mapped();
}

void task_starter::note_room(const shard_moment& at, const std::string& kind_name) {
  loads_[kind_name].last_change = at.now;
  if (stalled_.erase(kind_name) > 0)
    leave_stalled_out(at.data);
}

void task_starter::handle(const shard_moment& at, task_ran ran) {
  // Results of tasks that have been erased since would otherwise pile up while the disk stays full.
  constexpr std::size_t unsaved_max = 16 * shard_tasks_max;
  if (!ran.result && ran.result.error().code == call_errc::running)
    return note_begun(at, ran.key);
  const bool was_recalled = !ran.result && ran.result.error().code == call_errc::paused;
  const auto work = release(at, ran.key);
  if (work && was_recalled && !work->is_cancelled) {
    at.suspects.ended(at, {id_, serial_in(ran.key)});
    at.data.reload_tasks(); // The actor may have been resumed since.
  } else if (work) {
    if (was_recalled && !at.data.is_new(ran.key)) // An earlier owner of the shard may have tried it.
      ran.result.error().is_untouched = false;
    // The result may be that of a try from before the last reset(), and have crossed the next order.
    if (!was_recalled && !at.data.is_new(ran.key))
      take_back(at, ran.key);
    end(at, std::move(ran), *work);
  } else if (at.is_disk_full && !was_recalled && unsaved_.size() < unsaved_max) {
    unsaved_.emplace(std::move(ran.key), std::move(ran.result));
  }
}

/// The tasks of a kind begin in their order, so the earlier ones no longer wait either.
void task_starter::note_begun(const shard_moment& at, const std::string& key) {
  const auto running = running_.find(key);
  if (running == running_.end())
    return;
  auto& waiting = loads_[running->second->to.kind].waiting;
  if (const auto own = std::ranges::find(waiting, key, [](const auto& each) { return each.first; });
      own != waiting.end())
    waiting.erase(waiting.begin(), own + 1);
  note_room(at, running->second->to.kind);
}

void task_starter::end(const shard_moment& at, task_ran ran, const letter& work) {
  at.suspects.ended(at, {id_, serial_in(ran.key)});
  at.rules.end_task(at.data, ran.key, work, ran.result);
  if (ran.result || ran.result.error().code != call_errc::paused)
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

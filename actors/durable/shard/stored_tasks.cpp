// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/stored_tasks.hpp"

namespace troupe::durable {
namespace {

/// The cancellation for a time limit has the serial of its task. That of an actor has a later one.
bool names_task(std::string_view own_key, const letter& order, std::string_view key, const letter& work) {
  return order.to == work.to &&
         (order.limit_ms != 0 ? serial_in(key) == serial_in(own_key)
                              : serial_in(key) < serial_in(own_key) && order.tag == work.tag &&
                                  order.waiter.flow == work.waiter.flow &&
                                  (order.waiter.step == 0 || order.waiter.step == work.waiter.step));
}

} // namespace

bool stored_tasks::has_job() const {
  return queue_.wants_refill() || cancellations_.wants_refill() || (search_ && search_->wants_refill());
}

void stored_tasks::refill(store_job& next) const {
  queue_.refill(next);
  cancellations_.refill(next);
  if (search_)
    search_->refill(next);
}

std::vector<std::string> stored_tasks::take_page(const std::string& from, const record_page& page,
                                                 const store_job& next) {
  if (from.front() == cancellation_prefix)
    return cancellations_.take_page(from, page, next);
  // A page does not say which of the two has asked for it. Each ignores one that does not fit.
  if (search_)
    search_->take_page(from, page, next);
  return queue_.take_page(from, page, next);
}

void stored_tasks::reload(letter_queue::filter is_left_out) {
  queue_ =
    letter_queue{std::string{task_prefix}, [always = is_left_alone_, now = std::move(is_left_out)](
                                             const letter& work) { return always(work) || now(work); }};
}

void stored_tasks::put(std::uint64_t serial, letter work, store_job& next) {
  if (work.limit_ms != 0)
    cancellations_.put(
      timed_key(cancellation_prefix, work.deadline_ms, serial),
      {.role = letter_role::task, .to = work.to, .time_ms = work.deadline_ms, .limit_ms = work.limit_ms},
      next);
  const auto key = timed_key(task_prefix, work.time_ms, serial);
  if (search_)
    search_->put(key, work, next);
  queue_.put(key, std::move(work), next);
}

void stored_tasks::erase(const std::string& key, const letter& work, store_job& next) {
  if (work.limit_ms != 0)
    cancellations_.erase(timed_key(cancellation_prefix, work.deadline_ms, serial_in(key)), next);
  if (search_)
    search_->skip(key);
  queue_.erase(key, next);
}

void stored_tasks::cancel(std::uint64_t serial, letter order, store_job& next) {
  const auto key = timed_key(cancellation_prefix, order.time_ms, serial);
  order.role = letter_role::task;
  cancellations_.put(key, std::move(order), next);
}

shared_letter stored_tasks::cancellation_of(const std::string& key, const letter& work,
                                            std::uint64_t now_ms) const {
  for (const auto& [own_key, order] : cancellations_.window())
    if (order->time_ms > now_ms)
      break;
    else if (names_task(own_key, *order, key, work))
      return order;
  return nullptr;
}

bool stored_tasks::may_lack_cancellation(std::uint64_t now_ms) const {
  return has_backlog(now_ms) || (cancellations_.window().empty() && !cancellations_.is_all_loaded());
}

bool stored_tasks::has_backlog(std::uint64_t now_ms) const {
  const auto& window = cancellations_.window();
  return !cancellations_.is_all_loaded() && !window.empty() && window.rbegin()->second->time_ms <= now_ms;
}

std::vector<stored_tasks::cancelled_task> stored_tasks::take_cancelled(std::uint64_t now_ms,
                                                                       store_job& next) {
  std::vector<cancelled_task> found;
  if (!search_) {
    std::set<actor_name> actors;
    for (const auto& [key, order] : cancellations_.window()) {
      if (order->time_ms > now_ms)
        break;
      searched_for_.emplace_back(key, order);
      actors.insert(order->to);
    }
    if (!actors.empty())
      search_.emplace(std::string{task_prefix},
                      [actors](const letter& work) { return !actors.contains(work.to); });
    return found;
  }
  while (!search_->window().empty()) {
    const auto task = *search_->window().begin();
    search_->skip(task.first);
    // The cancellation of a step waits for the try, so a time limit has to come before it.
    shared_letter cause;
    for (const auto& [key, order] : searched_for_)
      if ((!cause || cause->waiter.step != 0) && names_task(key, *order, task.first, *task.second))
        cause = order;
    if (cause)
      found.push_back({task.first, task.second, std::move(cause)});
  }
  if (search_->is_all_loaded()) {
    search_.reset();
    for (const auto& [key, order] : std::exchange(searched_for_, {}))
      cancellations_.erase(key, next);
  }
  return found;
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/alarm_clock.hpp"

#include <caf/abstract_actor.hpp>

namespace troupe {

void alarm_clock::run() {
  for (std::unique_lock lock{guard_}; !is_stopped_;) {
    const auto next = wakes_at_ = schedule_.empty() ? time_point::max() : schedule_.begin()->first;
    if (next > now()) {
      changed_.wait_until(lock, next);
      continue;
    }
    auto entry = std::move(schedule_.extract(schedule_.begin()).mapped());
    if (entry->backlink != actor_lookup_.end())
      actor_lookup_.erase(entry->backlink);
    lock.unlock();
    ship(*entry);
    entry.reset();
    lock.lock();
  }
  cancel_all();
}

void alarm_clock::stop() {
  const std::scoped_lock lock{guard_};
  is_stopped_ = true;
  changed_.notify_one();
}

template <class Entry, class... Parts>
void alarm_clock::add(time_point due, Parts&&... parts) {
  auto entry = std::make_unique<Entry>(due, std::forward<Parts>(parts)...);
  const std::scoped_lock lock{guard_};
  if (is_stopped_)
    return;
  add_schedule_entry(std::move(entry));
  if (due >= wakes_at_)
    return;
  wakes_at_ = due;
  changed_.notify_one();
}

void alarm_clock::set_ordinary_timeout(time_point due, caf::abstract_actor* actor, caf::atom_value type,
                                       std::uint64_t id) {
  add<ordinary_timeout>(due, actor->ctrl(), type, id);
}

void alarm_clock::set_multi_timeout(time_point due, caf::abstract_actor* actor, caf::atom_value type,
                                    std::uint64_t id) {
  add<multi_timeout>(due, actor->ctrl(), type, id);
}

void alarm_clock::set_request_timeout(time_point due, caf::abstract_actor* actor, caf::message_id id) {
  add<request_timeout>(due, actor->ctrl(), id);
}

void alarm_clock::schedule_message(time_point due, caf::strong_actor_ptr receiver,
                                   caf::mailbox_element_ptr content) {
  add<actor_msg>(due, std::move(receiver), std::move(content));
}

void alarm_clock::schedule_message(time_point due, caf::group receivers, caf::strong_actor_ptr sender,
                                   caf::message content) {
  add<group_msg>(due, std::move(receivers), std::move(sender), std::move(content));
}

void alarm_clock::cancel_ordinary_timeout(caf::abstract_actor* actor, caf::atom_value type) {
  const std::scoped_lock lock{guard_};
  simple_actor_clock::cancel_ordinary_timeout(actor, type);
}

void alarm_clock::cancel_request_timeout(caf::abstract_actor* actor, caf::message_id id) {
  const std::scoped_lock lock{guard_};
  simple_actor_clock::cancel_request_timeout(actor, id);
}

void alarm_clock::cancel_timeouts(caf::abstract_actor* actor) {
  const std::scoped_lock lock{guard_};
  simple_actor_clock::cancel_timeouts(actor);
}

void alarm_clock::cancel_all() {
  schedule_map dropped; // outlives the lock
  const std::scoped_lock lock{guard_};
  actor_lookup_.clear();
  dropped.swap(schedule_);
}

} // namespace troupe

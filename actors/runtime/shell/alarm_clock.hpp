// SPDX-License-Identifier: BSD-3-Clause
// Delivers the timeouts and delayed messages of an actor system. Setting a timer only wakes the clock's
// thread if that timer is the earliest (docs/decisions/0011-work-sharing.md). Thread-safe.
#pragma once

#include <caf/detail/simple_actor_clock.hpp>

#include <condition_variable>
#include <mutex>

namespace troupe {

class alarm_clock final : public caf::detail::simple_actor_clock {
public:
  /// Delivers what becomes due, on the calling thread, until stop() is called. Then it drops the rest.
  void run();
  void stop();

  void set_ordinary_timeout(time_point due, caf::abstract_actor* actor, caf::atom_value type,
                            std::uint64_t id) override;
  void set_multi_timeout(time_point due, caf::abstract_actor* actor, caf::atom_value type,
                         std::uint64_t id) override;
  void set_request_timeout(time_point due, caf::abstract_actor* actor, caf::message_id id) override;
  void schedule_message(time_point due, caf::strong_actor_ptr receiver,
                        caf::mailbox_element_ptr content) override;
  void schedule_message(time_point due, caf::group receivers, caf::strong_actor_ptr sender,
                        caf::message content) override;
  // The timeouts must not have the last reference to `actor`. That holds when it cancels them itself.
  void cancel_ordinary_timeout(caf::abstract_actor* actor, caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* actor, caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* actor) override;
  void cancel_all() override;

private:
  template <class Entry, class... Parts>
  void add(time_point due, Parts&&... parts);

  // Guards the members below and the schedule. Never deliver or destroy a message while holding it: that can
  // end an actor, which would take this lock again to cancel its timeouts.
  std::mutex guard_;
  std::condition_variable changed_;
  time_point wakes_at_ = time_point::min(); // run() looks at the schedule by then
  bool is_stopped_ = false;
};

} // namespace troupe

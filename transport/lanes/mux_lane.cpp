// SPDX-License-Identifier: BSD-3-Clause
// The handle of a lane. Calls on the I/O thread take effect at once, others go through the inbox.
#include "transport/lanes/lane_slot.hpp"
#include "transport/lanes/mux_link.hpp"
#include "transport/lanes/window.hpp"
#include "transport/net/io_loop.hpp"

namespace troupe::transport {

template <class Action>
void mux_lane::act(Action action) {
  if (loop_->on_thread() && queued_.load(std::memory_order_acquire) == 0)
    return action(*owner_, stream_);
  queued_.fetch_add(1, std::memory_order_relaxed);
  loop_->post([self = shared_from_this(), action = std::move(action)]() mutable {
    self->queued_.fetch_sub(1, std::memory_order_release);
    action(*self->owner_, self->stream_);
  });
}

void mux_lane::write(chunk_ptr bytes) {
  act([bytes = std::move(bytes)](mux_link& owner, stream_id id) mutable {
    owner.lane_write(id, std::move(bytes));
  });
}

// A window is announced in halves, so a little credit can wait, and need not wake the I/O thread.
void mux_lane::grant(std::size_t n) {
  constexpr std::size_t deferred_credit_max = initial_window / 32;
  if (deferred_credit_.fetch_add(n, std::memory_order_relaxed) + n < deferred_credit_max &&
      !loop_->on_thread())
    return;
  act([all = deferred_credit_.exchange(0, std::memory_order_relaxed)](mux_link& owner, stream_id id) {
    owner.lane_grant(id, all);
  });
}

void mux_lane::finish() {
  act([](mux_link& owner, stream_id id) { owner.lane_finish(id); });
}

void mux_lane::reset() {
  act([](mux_link& owner, stream_id id) { owner.lane_reset(id, transport_errc::closed_locally); });
}

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/outlet.hpp"

namespace troupe::pubsub {

std::size_t outlet::send(rpc_writer what) {
  const auto waiting = waiting_.load(std::memory_order_relaxed);
  const auto all = waiting < short_max ? 0 : all_->load(std::memory_order_relaxed);
  std::size_t dropped = 0;
  if (waiting >= messages_max || all >= all_messages_max) {
    dropped = what.message_count();
    what.drop_messages();
  }
  if (waiting >= control_max || (all >= all_control_max && !reads())) {
    on_.reset();
    return dropped;
  }
  for (auto& frame : what.take_frames()) {
    all_->fetch_add(frame->size(), std::memory_order_relaxed);
    if (waiting_.fetch_add(frame->size(), std::memory_order_relaxed) == 0)
      progress_.store(clock_->now(), std::memory_order_relaxed);
    on_.write_prefixed(std::move(frame));
  }
  return dropped;
}

bool outlet::drained(std::size_t n) {
  progress_.store(clock_->now(), std::memory_order_relaxed);
  const bool was_long = is_long(waiting_);
  all_->fetch_sub(n, std::memory_order_relaxed);
  const auto left = waiting_.fetch_sub(n, std::memory_order_relaxed) - n;
  return was_long && !is_long(left);
}

} // namespace troupe::pubsub

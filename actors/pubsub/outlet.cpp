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
  if (doubt_until_.load() != time_point{} && !is_in_doubt())
    hand_over(nullptr);
  const bool is_copied = doubt_until_.load() != time_point{} && what.message_count() > 0;
  enqueue(what.take_frames(), is_copied);
  return dropped;
}

void outlet::hand_over(const std::shared_ptr<outlet>& next) {
  const std::lock_guard lock{guard_};
  doubt_until_ = time_point{};
  copied_ = 0;
  if (auto copies = std::exchange(copies_, {}); next) {
    next->enqueue(std::move(copies), false);
    next_ = next;
  }
}

void outlet::enqueue(std::vector<chunk_ptr> frames, bool is_copied) {
  const std::lock_guard lock{guard_};
  if (const auto next = next_.lock())
    return next->enqueue(std::move(frames), false);
  for (auto& frame : frames) {
    if (is_copied && copied_ < messages_max) {
      copied_ += frame->size();
      copies_.push_back(frame);
    }
    all_->fetch_add(frame->size(), std::memory_order_relaxed);
    if (waiting_.fetch_add(frame->size(), std::memory_order_relaxed) == 0)
      progress_.store(clock_->now(), std::memory_order_relaxed);
    if (pause_ == pause::none)
      write(std::move(frame));
    else
      held_.push_back(std::move(frame));
  }
}

/// Needs the lock.
void outlet::write(chunk_ptr frame) {
  if (frame->size() > bundle_size_max && frame->size() <= rust_rpc_max && probe_ && may_pause_)
    pause_ = pause::until_drained;
  in_stream_ += frame->size();
  on_.write_prefixed(std::move(frame));
}

void outlet::resume() {
  const std::lock_guard lock{guard_};
  for (pause_ = pause::none; pause_ == pause::none && !held_.empty(); held_.pop_front())
    write(std::move(held_.front()));
}

bool outlet::drained(std::size_t n) {
  std::unique_lock lock{guard_};
  in_stream_ -= n;
  // The probe must not overtake the end of the RPC.
  const bool needs_probe = pause_ == pause::until_drained && in_stream_ == 0;
  if (needs_probe)
    pause_ = pause::until_answered;
  lock.unlock();
  if (needs_probe)
    probe_();
  progress_.store(clock_->now(), std::memory_order_relaxed);
  const bool was_long = is_long(waiting_);
  all_->fetch_sub(n, std::memory_order_relaxed);
  const auto left = waiting_.fetch_sub(n, std::memory_order_relaxed) - n;
  return was_long && !is_long(left);
}

} // namespace troupe::pubsub

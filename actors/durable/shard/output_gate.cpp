// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/output_gate.hpp"

namespace troupe::durable {

void output_gate::hold(effect waiting, change made) {
  if (const auto* ended = std::get_if<attempt_ended>(&waiting); ended != nullptr && *ended->outcome)
    held_bytes_ += (*ended->outcome)->size();
  held_.push_back({std::move(waiting), made});
}

std::optional<output_gate::effect> output_gate::poll() {
  constexpr std::size_t kept_effects_max = 64;
  if (polled_ < ready_.size())
    return std::move(ready_[polled_++]);
  polled_ = 0;
  ready_.clear();
  if (ready_.capacity() > kept_effects_max)
    ready_.shrink_to_fit();
  return std::nullopt;
}

void output_gate::send(store_job job) {
  TROUPE_ASSERT(!has_job_ && committing_.empty());
  has_job_ = true;
  has_tried_reserve_ = job.commit.may_use_reserve;
  committing_.swap(held_);
  held_bytes_ = 0;
  emit(job_sent{++jobs_, std::move(job)});
}

void output_gate::open() {
  has_job_ = false;
  for (auto& committed : committing_)
    emit(std::move(committed.waiting));
  committing_.clear();
}

void output_gate::withdraw_task(const std::string& key) {
  for (auto* effects : {&committing_, &held_})
    std::erase_if(*effects, [&](const held_effect& each) {
      const auto* const due = std::get_if<task_due>(&each.waiting);
      return due != nullptr && due->key == key;
    });
}

void output_gate::drop(bool is_disk_full) {
  const auto end_of = [&](const attempt_ended& ended, change made) -> attempt_ended {
    // A call is usually repeated, and marked as doubtful because its turn may be in the store. But if the
    // disk was full, it is certain that nothing was written.
    if (!is_disk_full || made == change::none)
      return {ended.entry, ended.tries, std::nullopt, true};
    // The repeat of an operator's request gets a job without the effects of handlers, which may use the
    // reserve.
    if (made == change::of_operator && !has_tried_reserve_)
      return {ended.entry, ended.tries, std::nullopt};
    return {ended.entry, ended.tries, unexpected(call_error{call_errc::no_space, "the disk is full"})};
  };
  for (auto* effects : {&committing_, &held_})
    for (const auto& [waiting, made] : std::exchange(*effects, {}))
      if (const auto* ended = std::get_if<attempt_ended>(&waiting))
        emit(end_of(*ended, made));
      else if (const auto* recalled = std::get_if<task_recalled>(&waiting); recalled && !recalled->wants_end)
        emit(waiting); // The commit may have erased the task, and then nobody would stop it.
  held_bytes_ = 0;
  has_job_ = false;
}

} // namespace troupe::durable

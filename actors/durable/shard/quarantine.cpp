// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/quarantine.hpp"

namespace troupe::durable {
namespace {

/// The limit keeps forgotten suspects from filling the head.
constexpr std::size_t suspects_max = 64;

} // namespace

void quarantine::record_try(shard_data& data, letter_id letter) const {
  auto& suspects = data.change_head().suspects;
  if (suspects.size() >= suspects_max && !suspects.contains(letter))
    suspects.erase(
      std::ranges::min_element(suspects, {}, [](const auto& each) { return each.second.tries; }));
  auto& suspect = suspects[letter];
  if (std::exchange(suspect.session, session_) != session_)
    ++suspect.tries;
}

void quarantine::forgive_tries(shard_data& data) const {
  for (auto& [letter, suspect] : data.change_head().suspects)
    if (suspect.session == session_)
      suspect = {0, static_cast<std::uint16_t>(suspect.tries - 1)};
}

void quarantine::clear(shard_data& data, letter_id task) {
  if (auto& suspects = data.change_head().suspects; suspects.size() < suspects_max)
    suspects.try_emplace(task, head_record::suspect{0, 0});
}

bool quarantine::is_poison(const shard_data& data, letter_id letter) const {
  const auto& suspects = data.head()->suspects;
  const auto found = suspects.find(letter);
  return found != suspects.end() &&
         found->second.tries - (found->second.session == session_ ? 1 : 0) >= crashes_max;
}

void quarantine::moved(shard_data& data, letter_id from, letter_id to) {
  auto& suspects = data.change_head().suspects;
  if (const auto count = suspects.extract(from))
    suspects[to] = count.mapped();
  tried_ = tried_ == from ? to : tried_;
}

std::chrono::milliseconds quarantine::take_delay(shard_data& data, std::uint64_t serial,
                                                 const letter& task) const {
  constexpr std::chrono::milliseconds first_delay = std::chrono::minutes{1};
  constexpr int quadruplings_max = 5;
  const auto found = data.head()->suspects.find(long_run_of(serial));
  if (found == data.head()->suspects.end() || found->second.session == session_ || found->second.session == 0)
    return {};
  auto& ends = data.change_head().suspects.at(found->first);
  // A process that has stopped in order, or has given the shard up, does not count.
  ends = {0, static_cast<std::uint16_t>(ends.tries - (was_abandoned_ ? 0 : 1))};
  if (!was_abandoned_ || ends.tries < crashes_max)
    return {};
  const auto longest = first_delay * (1 << 2 * std::min(ends.tries - crashes_max, quadruplings_max));
  const auto drawn =
    random_stream{task.task_id + ends.tries}.below(static_cast<std::uint64_t>(longest.count() / 4 * 3));
  return longest - std::chrono::milliseconds{drawn};
}

void quarantine::begin(const lease_granted& granted, std::uint64_t wall_ms) {
  was_abandoned_ = granted.was_abandoned;
  if (std::exchange(until_, granted.quarantine_until) != granted.quarantine_until)
    suspect_until_ms_ = wall_ms;
}

bool quarantine::is_suspect(const shard_moment& at, const letter& content) const {
  const auto lead_ms = content.role >= letter_role::timer ? at.data.clock().lead_ms() : 0;
  return at.now < until_ && content.time_ms <= suspect_until_ms_ + lead_ms &&
         content.role != letter_role::expiry;
}

bool quarantine::admits(const shard_moment& at, letter_id id, const letter& content) {
  if (step_ == step::may_begin && id == tried_ && at.now >= no_retry_until_) {
    step_ = step::running;
    return true;
  }
  if (!is_suspect(at, content))
    return true;
  const bool is_task = content.role == letter_role::task;
  const auto& suspects = at.data.head()->suspects;
  if (const auto found = suspects.find(id);
      at.now < no_retry_until_ || (is_task && found != suspects.end() && found->second.tries == 0))
    return false;
  if (step_ == step::idle) {
    step_ = step::asked_for_permit;
    at.out.emit(retry_permit_wanted{id_, true});
  } else if (step_ == step::has_permit) {
    step_ = step::committing_try;
    job_ = at.out.next_job();
    tried_ = id;
    is_task_ = is_task;
    record_try(at.data, id);
  }
  return false;
}

void quarantine::ended(const shard_moment& at, letter_id id) {
  // The changed head also makes sure that the next job is sent. Without it, the permit would never return.
  at.data.change_head().suspects.erase(id);
  if (id.first == id_)
    at.data.change_head().suspects.erase(long_run_of(id.second));
  if (step_ != step::running || id != tried_)
    return;
  step_ = step::committing_end;
  job_ = at.out.next_job();
}

void quarantine::watch(const shard_moment& at) {
  if (step_ != step::running || !is_task_ || at.now < until_)
    return;
  // The task goes on, so the count of its long runs stays.
  at.data.change_head().suspects.erase(tried_);
  clear(at.data, tried_);
  step_ = step::committing_end;
  job_ = at.out.next_job();
}

void quarantine::committed(output_gate& out, std::uint64_t job) {
  if (job == job_ && step_ == step::committing_try)
    step_ = step::may_begin;
  else if (job == job_ && step_ == step::committing_end)
    return_permit(out);
}

void quarantine::return_permit(output_gate& out) {
  if (std::exchange(step_, step::idle) != step::idle)
    out.emit(retry_permit_wanted{id_, false});
}

} // namespace troupe::durable

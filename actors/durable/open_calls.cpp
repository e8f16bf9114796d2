// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/open_calls.hpp"

#include "actors/durable/limits.hpp"

namespace troupe::durable {
namespace {

std::size_t memory_of(const call_request& request) {
  constexpr std::size_t overhead = 1024; // with the keys, the callback and the message to the shard
  return overhead + request.message.body.size();
}

/// Each lane has this share of waiting_bytes_max to itself, so most calls touch no counter of all threads.
constexpr std::size_t lane_own_bytes = 64U << 10U;

std::size_t beyond_own_share(std::size_t lane_bytes) {
  return lane_bytes - std::min(lane_bytes, lane_own_bytes);
}

const call_error& closed_error() {
  static const call_error error{call_errc::unavailable, "the durable actors of this node are not running"};
  return error;
}

} // namespace

bool open_calls::reserve(lane& of, std::size_t size) {
  const auto needed = beyond_own_share(of.bytes + size) - beyond_own_share(of.bytes);
  if (needed > 0 && (shared_bytes_ += needed) > waiting_bytes_max - lanes_.size() * lane_own_bytes) {
    shared_bytes_ -= needed;
    return false;
  }
  of.bytes += size;
  return true;
}

void open_calls::release(lane& of, std::size_t size) {
  if (const auto freed = beyond_own_share(of.bytes) - beyond_own_share(of.bytes - size); freed > 0)
    shared_bytes_ -= freed;
  of.bytes -= size;
}

std::size_t open_calls::waiting_bytes() const {
  std::size_t sum = 0;
  for (const auto& each : lanes_) {
    const std::scoped_lock lock{each.guard};
    sum += each.bytes;
  }
  return sum;
}

bool open_calls::take(shard_id shard, std::uint64_t run, std::size_t count, std::vector<attempt>& calls) {
  auto& from = lanes_.at(shard);
  const std::scoped_lock lock{from.guard};
  if (run != from.run)
    return false;
  const auto add = [&](std::uint64_t number, const open_call& call) {
    calls.push_back({call.request, session_, number, from.calls.begin()->first, call.deadline});
  };
  for (; count > 0 && !from.to_repeat.empty(); --count)
    if (const auto found = from.calls.find(from.to_repeat.extract(from.to_repeat.begin()).value());
        found != from.calls.end())
      add(found->first, found->second);
  for (auto next = from.calls.upper_bound(from.last_taken); count > 0 && next != from.calls.end();
       --count, ++next)
    add(from.last_taken = next->first, next->second);
  from.is_woken = count == 0 && (!from.to_repeat.empty() || from.last_taken < from.last_number);
  return from.is_woken;
}

expected<void, call_error> open_calls::start(shard_id shard, call_request&& request, time_point now,
                                             duration timeout, callback& done) {
  const auto size = memory_of(request);
  auto shared = std::make_shared<const call_request>(std::move(request));
  auto& to = lanes_.at(shard);
  std::unique_lock lock{to.guard};
  if (is_closed_) // under the lock, so that set_closed() misses no call
    return unexpected(closed_error());
  if (to.calls.size() >= shard_calls_max || !reserve(to, size))
    return unexpected(call_error{call_errc::overloaded, "too many calls wait: try again later"});
  to.calls.emplace_hint(to.calls.end(), ++to.last_number,
                        open_call{std::move(shared), now, now + timeout, std::move(done)});
  const bool is_first = !std::exchange(to.is_woken, true);
  lock.unlock();
  if (is_first)
    out_.wake_shard(shard);
  lower_alarm(now + timeout);
  return {};
}

void open_calls::lower_alarm(time_point deadline) {
  for (auto alarm = alarm_.load(); deadline < alarm;)
    if (alarm_.compare_exchange_weak(alarm, deadline))
      return out_.wake_at(deadline);
}

void open_calls::end(shard_id shard, attempt_ended ended) {
  auto& to = lanes_.at(shard);
  std::unique_lock lock{to.guard};
  const auto found = to.calls.find(ended.number);
  if (found == to.calls.end())
    return;
  if (!ended.outcome && found->second.done) {
    to.to_repeat.insert(ended.number);
    const bool is_first = !std::exchange(to.is_woken, true);
    lock.unlock();
    return is_first ? out_.wake_shard(shard) : void();
  }
  const auto gone = to.calls.extract(found);
  const auto& call = gone.mapped();
  release(to, memory_of(*call.request));
  lock.unlock();
  if (call.done)
    out_.tell(call.done, *std::move(ended.outcome), call.begun);
}

std::uint64_t open_calls::begin_run(shard_id shard) {
  auto& to = lanes_.at(shard);
  const std::scoped_lock lock{to.guard};
  std::erase_if(to.calls, [&](const auto& numbered) {
    const auto& call = numbered.second;
    if (!call.done)
      release(to, memory_of(*call.request));
    return !call.done;
  });
  to.to_repeat.clear();
  to.last_taken = 0;
  return ++to.run;
}

std::optional<time_point> open_calls::expire(time_point now) {
  alarm_ = time_point::max(); // first, so that a call that give_up() misses sets it again
  const auto next = give_up(now, {call_errc::timed_out, "no answer came in time"});
  for (auto alarm = alarm_.load(); next < alarm && !alarm_.compare_exchange_weak(alarm, next);)
    continue;
  return next == time_point::max() ? std::nullopt : std::optional{next};
}

void open_calls::set_closed(bool is_closed) {
  is_closed_ = is_closed;
  if (is_closed)
    give_up(time_point::max(), closed_error());
}

time_point open_calls::give_up(time_point now, const call_error& error) {
  auto next = time_point::max();
  std::vector<std::pair<callback, time_point>> late;
  for (auto& each : lanes_) {
    const std::scoped_lock lock{each.guard};
    for (auto& [number, call] : each.calls)
      if (call.done && call.deadline <= now)
        late.emplace_back(std::exchange(call.done, nullptr), call.begun);
      else if (call.done)
        next = std::min(next, call.deadline);
  }
  for (const auto& [done, begun] : late)
    out_.tell(done, unexpected(error), begun);
  return next;
}

} // namespace troupe::durable

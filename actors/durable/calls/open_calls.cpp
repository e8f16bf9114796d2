// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/calls/open_calls.hpp"

#include "actors/durable/api/limits.hpp"

namespace troupe::durable {
namespace {

std::size_t memory_of(const call_request& request) {
  constexpr std::size_t overhead = 1024; // An estimate for the keys, the callback and the entry.
  return request.is_unnumbered() ? 0 : overhead + request.message.body.size();
}

/// Each queue has this share of waiting_bytes_max to itself. So most calls touch no counter that all threads
/// contend for, and one flooded shard cannot lock out the others.
constexpr std::size_t queue_own_bytes = 64U << 10U;

std::size_t beyond_own_share(std::size_t queue_bytes) {
  return queue_bytes - std::min(queue_bytes, queue_own_bytes);
}

const call_error& closed_error() {
  static const call_error error{call_errc::unavailable, "the durable actors of this node are not running",
                                true};
  return error;
}

} // namespace

bool open_calls::reserve(call_queue& of, std::size_t size) {
  const auto needed = beyond_own_share(of.bytes + size) - beyond_own_share(of.bytes);
  if (needed > 0 && (shared_bytes_ += needed) > waiting_bytes_max - queues_.size() * queue_own_bytes) {
    shared_bytes_ -= needed;
    return false;
  }
  of.bytes += size;
  return true;
}

std::size_t open_calls::waiting_bytes() const {
  std::size_t sum = 0;
  for (const auto& each : queues_) {
    const std::scoped_lock lock{each.guard};
    sum += each.bytes;
  }
  return sum;
}

// ---- new calls

expected<void, call_error> open_calls::start(shard_id shard, call_request&& request, time_point now,
                                             duration timeout, callback& done) {
  const auto begun = request.is_unnumbered() ? std::nullopt : std::optional{now};
  open_call call{{std::make_shared<const call_request>(std::move(request)), session_, 0, 0, now + timeout},
                 begun,
                 std::move(done)};
  auto added = add(shard, call);
  if (!added)
    done = std::move(call.done);
  return added;
}

void open_calls::admit(shard_id shard, channel_id from, attempt call) {
  const auto tries = call.tries;
  open_call admitted{.latest = std::move(call), .caller = from, .callers_tries = tries};
  // The call goes back without an outcome. The error `overloaded` would claim that it has had no effect, but
  // an earlier attempt may have had one. A watch has no effect, so it does get that error. If a watch went
  // back without an outcome, its sender would pause all calls to this shard.
  const bool is_unnumbered = admitted.latest.request->is_unnumbered();
  if (const auto added = add(shard, admitted); !added)
    complete(
      {shard, std::move(admitted),
       is_unnumbered && !is_closed_ ? std::optional<call_outcome>{unexpected(added.error())} : std::nullopt});
}

/// Moves the call into its queue. After an error, the call is unchanged.
expected<void, call_error> open_calls::add(shard_id shard, open_call& call) {
  const auto deadline = call.latest.deadline;
  auto& to = queues_.at(shard);
  std::unique_lock lock{to.guard};
  // Checked under the lock. Otherwise a call could slip in behind the sweep of set_closed(), and never end.
  if (is_closed_)
    return unexpected(closed_error());
  const bool is_unnumbered = call.latest.request->is_unnumbered();
  if ((is_unnumbered ? to.unnumbered : to.calls.size() - to.unnumbered) >= shard_calls_max ||
      !reserve(to, memory_of(*call.latest.request)))
    return unexpected(call_error{call_errc::overloaded, "too many calls wait: try again later"});
  to.unnumbered += is_unnumbered ? 1U : 0U;
  call.latest.entry = ++to.last_entry;
  if (call.caller == nobody)
    call.latest.number = to.last_entry;
  to.calls.emplace_hint(to.calls.end(), to.last_entry, std::move(call));
  const bool is_first = !std::exchange(to.is_woken, true);
  lock.unlock();
  if (is_first)
    hooks_.wake(shard);
  lower_alarm(deadline);
  return {};
}

// ---- attempts

bool open_calls::take(shard_id shard, std::uint64_t run, std::size_t count, std::vector<attempt>& calls) {
  auto& from = queues_.at(shard);
  const std::scoped_lock lock{from.guard};
  return run == from.run && collect(from, own_shard, count, calls);
}

void open_calls::hand_over(shard_id shard, channel_id to, std::vector<attempt>& calls) {
  auto& from = queues_.at(shard);
  std::unique_lock lock{from.guard};
  collect(from, to, SIZE_MAX, calls);
  lock.unlock();
  std::erase_if(calls, [&](const attempt& call) {
    if (call.session != session_)
      end(shard, {call.entry, call.tries, std::nullopt});
    return call.session != session_;
  });
}

bool open_calls::collect(call_queue& from, channel_id holder, std::size_t count,
                         std::vector<attempt>& calls) const {
  // A call that has timed out in a blocked handler keeps its entry, but is never repeated. If it counted as
  // open, the shard would have to keep the answers of all later calls. A watch does not count as open either,
  // as it can wait for seconds.
  const auto lowest =
    std::find_if(from.calls.lower_bound(from.lowest_open), from.calls.end(), [](const auto& each) {
      return !each.second.is_completed && !each.second.latest.request->is_unnumbered();
    });
  from.lowest_open = lowest == from.calls.end() ? from.last_entry : lowest->first;
  const auto add_attempt = [&](open_call& call) {
    call.holder = holder;
    ++call.latest.tries;
    if (call.caller == nobody)
      call.latest.lowest_open = from.lowest_open;
    calls.push_back(call.latest);
  };
  for (; count > 0 && !from.to_repeat.empty(); --count)
    add_attempt(from.calls.at(from.to_repeat.extract(from.to_repeat.begin()).value()));
  for (auto next = from.calls.upper_bound(from.last_taken); count > 0 && next != from.calls.end();
       --count, ++next) {
    from.last_taken = next->first;
    add_attempt(next->second);
  }
  from.is_woken = count == 0 && (!from.to_repeat.empty() || from.last_taken < from.last_entry);
  return from.is_woken;
}

void open_calls::end(shard_id shard, attempt_ended ended) {
  auto& to = queues_.at(shard);
  std::unique_lock lock{to.guard};
  const auto found = to.calls.find(ended.entry);
  if (found == to.calls.end() || found->second.holder == nobody || found->second.latest.tries != ended.tries)
    return;
  found->second.latest.is_doubtful |= ended.is_doubtful;
  auto gone = ended.outcome ? remove(to, found) : put_back(to, found);
  const bool wakes = !gone && !std::exchange(to.is_woken, true);
  lock.unlock();
  if (gone)
    complete({shard, *std::move(gone), std::move(ended.outcome)});
  else if (wakes)
    hooks_.wake(shard);
}

open_calls::open_call open_calls::remove(call_queue& from, call_iterator call) {
  const auto size = memory_of(*call->second.latest.request);
  if (const auto freed = beyond_own_share(from.bytes) - beyond_own_share(from.bytes - size); freed > 0)
    shared_bytes_ -= freed;
  from.bytes -= size;
  from.unnumbered -= call->second.latest.request->is_unnumbered() ? 1U : 0U;
  from.to_repeat.erase(call->first);
  return std::move(from.calls.extract(call).mapped());
}

/// Lets the call wait for another attempt. It is removed and returned instead if its caller has given up, or
/// if it is from another process, which repeats its calls by itself.
std::optional<open_calls::open_call> open_calls::put_back(call_queue& into, call_iterator call) {
  if (call->second.is_completed || call->second.caller != nobody)
    return remove(into, call);
  call->second.holder = nobody;
  into.to_repeat.insert(call->first);
  return std::nullopt;
}

void open_calls::complete(ended_call ended) const {
  auto& [shard, call, outcome] = ended;
  if (call.is_completed)
    return;
  // An error of this attempt must not say "nothing has happened" if an earlier attempt may have had an
  // effect.
  if (outcome && !*outcome && call.latest.is_doubtful) {
    auto& error = outcome->error();
    error.is_untouched = false;
    // The shard does not record these errors, so an earlier attempt that still waits somewhere could yet
    // take effect. `unavailable` tells the caller that the outcome is unknown.
    if (error.code == call_errc::overloaded || error.code == call_errc::no_space ||
        error.code == call_errc::paused)
      error.code = call_errc::unavailable;
  }
  if (call.begun && !*outcome && outcome->error().code == call_errc::running &&
      !call.latest.request->is_detached)
    hooks_.await_flow(call.latest, outcome->error().flow(), std::move(call.done), *call.begun);
  else if (call.caller == nobody)
    hooks_.complete(std::move(call.done), *std::move(outcome), call.begun);
  else
    hooks_.answer({call.caller,
                   shard,
                   {call.latest.number, call.callers_tries, std::move(outcome), call.latest.is_doubtful}});
}

// ---- lost attempts

void open_calls::sweep(
  shard_id shard, const std::function<void(call_queue&, call_iterator, std::vector<ended_call>&)>& visit) {
  auto& of = queues_.at(shard);
  std::vector<ended_call> ended;
  {
    const std::scoped_lock lock{of.guard};
    for (auto next = of.calls.begin(); next != of.calls.end();)
      visit(of, next++, ended);
  }
  for (auto& each : ended)
    complete(std::move(each));
}

std::uint64_t open_calls::begin_run(shard_id shard) {
  std::unique_lock lock{queues_.at(shard).guard};
  const auto run = ++queues_[shard].run;
  lock.unlock();
  recall(shard, own_shard);
  // The previous run may have been woken and died before it took the calls. Then no new call would wake this
  // run.
  hooks_.wake(shard);
  return run;
}

void open_calls::recall(channel_id from) {
  for (shard_id shard = 0; shard < static_cast<shard_id>(queues_.size()); ++shard)
    recall(shard, from);
}

void open_calls::recall(shard_id shard, channel_id from) {
  bool wakes = false;
  sweep(shard, [&](call_queue& of, call_iterator call, auto& ended) {
    if (call->second.holder != from)
      return;
    call->second.latest.is_doubtful = true;
    if (auto gone = put_back(of, call))
      ended.push_back({shard, *std::move(gone), std::nullopt});
    else
      wakes = true;
  });
  if (wakes)
    hooks_.wake(shard);
}

void open_calls::return_remote_calls(shard_id shard) {
  sweep(shard, [&](call_queue& of, call_iterator call, auto& ended) {
    if (call->second.caller != nobody && call->second.holder == nobody)
      ended.push_back({shard, remove(of, call), std::nullopt});
  });
}

// ---- deadlines

void open_calls::lower_alarm(time_point deadline) {
  for (auto alarm = alarm_.load(); deadline < alarm;)
    if (alarm_.compare_exchange_weak(alarm, deadline))
      return hooks_.wake_at(deadline);
}

std::optional<time_point> open_calls::expire(time_point now) {
  // Reset before the sweep. A call that arrives behind the sweep then sets the alarm again, and is not
  // missed.
  alarm_ = time_point::max();
  const auto next = give_up(now, {call_errc::timed_out, "no answer came in time", true});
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
  for (shard_id shard = 0; shard < static_cast<shard_id>(queues_.size()); ++shard)
    sweep(shard, [&](call_queue& of, call_iterator place, auto& ended) {
      auto& call = place->second;
      if (call.is_completed)
        return;
      if (call.latest.deadline > now) {
        next = std::min(next, call.latest.deadline);
        return;
      }
      call.latest.is_doubtful |= call.holder != nobody;
      // When this worker stops, the call of another process goes back without an error, so that the process
      // tries the next owner.
      const bool goes_back = call.caller != nobody && error.code == call_errc::unavailable;
      const auto outcome = goes_back ? std::nullopt : std::optional<call_outcome>{unexpected(error)};
      if (call.holder != own_shard)
        return ended.push_back({shard, remove(of, place), outcome});
      ended.push_back({shard, call, outcome});
      call.is_completed = true;
      call.done = nullptr;
    });
  return next;
}

} // namespace troupe::durable

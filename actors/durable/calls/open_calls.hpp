// SPDX-License-Identifier: BSD-3-Clause
// The calls that have no answer yet, in one queue for each shard (docs/protocols/durable.md, "Repeated
// calls"). A call waits here until the shard takes it, or until the router sends it to another worker. Its
// entry stays until it ends, so the call can be repeated with the same number if that shard or worker fails.
// The calls of this process form one session. Calls of other processes wait here for the shard, too, but
// their own process repeats them.
//
// Thread-safe. No lock is held while a hook runs, because a callback that makes another call would deadlock.
#pragma once

#include "actors/durable/shard/shard_messages.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <set>

namespace troupe::durable {

/// A connection to another process. It is never 0. No number is used again, or an answer for a closed
/// connection could go to another process.
using channel_id = std::uint64_t;
/// Returns the number of the router to which the channel belongs.
constexpr std::size_t router_of(channel_id channel, std::size_t routers) {
  return channel % routers;
}

/// How an attempt of another process has ended. `ended.entry` is the call's number in that process.
struct remote_answer {
  channel_id channel;
  shard_id shard;
  attempt_ended ended;
};

class open_calls {
public:
  using callback = std::function<void(call_outcome)>;
  struct hooks {
    /// Calls wait for this shard. Somebody should call take() or hand_over().
    std::function<void(shard_id)> wake;
    /// Somebody must call expire() at this time, or calls would outlive their deadlines.
    std::function<void(time_point)> wake_at;
    /// Must pass the outcome to the callback, and catch its exceptions. Otherwise the other calls that end at
    /// the same time would never be answered. An unnumbered call has no `begun`.
    std::function<void(callback, call_outcome, std::optional<time_point> begun)> complete;
    /// Must send the answer to the process that has made the call.
    std::function<void(remote_answer)> answer;
    /// Takes the place of `complete` if the call has begun the flow with this id, and waits for its end.
    std::function<void(const attempt&, std::string flow, callback, time_point begun)> await_flow = nullptr;
  };

  open_calls(std::size_t shards, std::uint64_t session, hooks outside)
    : queues_(shards), session_(session), hooks_(std::move(outside)) {}

  /// Adds a call of this process. After an error the call was not made, and the caller still has `done`.
  expected<void, call_error> start(shard_id shard, call_request&& request, time_point now, duration timeout,
                                   callback& done);
  /// Adds a call of another process. If there is no room, the call is returned to that process at once.
  void admit(shard_id shard, channel_id from, attempt call);

  /// Gives the shard up to `count` waiting calls, repeats first. Returns whether more are waiting. The shard
  /// must then come back by itself, as it is not woken for them. An earlier run of the shard's actor gets no
  /// calls: it is ending, and would take them along.
  bool take(shard_id shard, std::uint64_t run, std::size_t count, std::vector<attempt>& calls);
  /// Gives the router all waiting calls, to send them on this channel. A router with another plan may
  /// have admitted calls of other processes. Those are returned, and never passed on.
  void hand_over(shard_id shard, channel_id to, std::vector<attempt>& calls);
  /// Ends the call, or lets it wait again if there is no outcome. The end of an earlier attempt is ignored,
  /// as a later one may still be running.
  void end(shard_id shard, attempt_ended ended);

  /// The shard's actor has started, so the calls that its previous run held wait again, marked as doubtful.
  /// Returns the number of this run, for take().
  std::uint64_t begin_run(shard_id shard);
  /// No answers will come on this channel, so the calls that were sent on it wait again, marked as doubtful.
  void recall(channel_id from);
  /// The shard belongs to another worker. Returns the waiting calls of other processes, so that they find the
  /// new owner themselves.
  void return_remote_calls(shard_id shard);

  /// Fails the calls whose time is up. Returns the next deadline, if there is one.
  std::optional<time_point> expire(time_point now);
  /// Closing ends all open calls, and new ones fail at once until it is opened again.
  void set_closed(bool is_closed);

  bool is_closed() const { return is_closed_; }
  std::uint64_t session() const { return session_; }
  std::size_t waiting_bytes() const;

private:
  static constexpr channel_id nobody = 0;
  static constexpr channel_id own_shard = ~channel_id{0};

  /// A call that the shard holds keeps its entry beyond its deadline, until the shard ends it. The shard
  /// still has the request in memory, so without the entry, the queues of a stuck shard would grow without a
  /// limit.
  struct open_call {
    attempt latest;
    std::optional<time_point> begun = {};
    callback done = nullptr;
    /// The channel that the call came on. `nobody` stands for this process.
    channel_id caller = nobody;
    std::uint32_t callers_tries = 0; ///< The try that the other process expects an answer to.
    channel_id holder = nobody;      ///< Who has the latest attempt. `nobody` while the call waits.
    bool is_completed = false;       ///< The caller has got an error, and must get no second outcome.
  };
  /// Each queue has its own cache lines, so that threads which call different shards do not slow each other.
  struct alignas(64) call_queue {
    mutable std::mutex guard;
    std::map<std::uint64_t, open_call> calls; ///< By attempt::entry.
    std::set<std::uint64_t> to_repeat;        ///< The entries up to last_taken that wait again.
    std::uint64_t last_taken = 0;
    bool is_woken = false; ///< A wake-up is on its way, so further calls need none.
    std::size_t bytes = 0; ///< The memory of the calls.
    std::uint64_t last_entry = 0;
    std::uint64_t lowest_open = 0;
    std::size_t unnumbered = 0; ///< These calls have a limit of their own, or readers could lock writers out.
    std::uint64_t run = 0;
  };
  struct ended_call {
    shard_id shard;
    open_call call;
    std::optional<call_outcome> outcome;
  };
  using call_iterator = std::map<std::uint64_t, open_call>::iterator;

  expected<void, call_error> add(shard_id shard, open_call& call);
  /// Visits the calls of a queue under its lock. Afterwards, without the lock, it completes the calls that
  /// the visitor has ended.
  void sweep(shard_id shard,
             const std::function<void(call_queue&, call_iterator, std::vector<ended_call>&)>& visit);
  void recall(shard_id shard, channel_id from);
  void complete(ended_call ended) const;
  time_point give_up(time_point now, const call_error& error);
  void lower_alarm(time_point deadline);
  // These four need the lock of the queue.
  bool reserve(call_queue& of, std::size_t size);
  bool collect(call_queue& from, channel_id holder, std::size_t count, std::vector<attempt>& calls) const;
  open_call remove(call_queue& from, call_iterator call);
  std::optional<open_call> put_back(call_queue& into, call_iterator call);

  std::vector<call_queue> queues_;
  const std::uint64_t session_;
  const hooks hooks_;
  std::atomic<time_point> alarm_{time_point::max()}; ///< The earliest time given to wake_at.
  std::atomic<bool> is_closed_{false};
  /// The bytes that all queues together hold beyond their own shares.
  std::atomic<std::size_t> shared_bytes_{0};
};

} // namespace troupe::durable

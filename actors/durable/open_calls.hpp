// SPDX-License-Identifier: BSD-3-Clause
// The calls that this process has made and that have no answer yet: one session (docs/protocols/durable.md,
// "Repeated calls"). It numbers the calls for each shard, hands them over in batches, and repeats them when
// the shard asks for that or restarts. Thread-safe. It holds no lock while it calls a function.
#pragma once

#include "actors/durable/shard/shard_messages.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <set>

namespace troupe::durable {

class open_calls {
public:
  using callback = std::function<void(call_outcome)>;
  struct outlets {
    std::function<void(shard_id)> wake_shard; ///< take() must be called for it
    std::function<void(time_point)> wake_at;  ///< expire() must be called then
    /// Must pass the outcome to the callback, and catch its exceptions.
    std::function<void(const callback&, call_outcome, time_point begun)> tell;
  };

  open_calls(std::size_t shards, std::uint64_t session, outlets out)
    : lanes_(shards), session_(session), out_(std::move(out)) {}

  /// After an error, the call was not made, and `done` is as it was.
  expected<void, call_error> start(shard_id shard, call_request&& request, time_point now, duration timeout,
                                   callback& done);
  /// Adds up to `count` calls that the shard has not taken yet. Returns whether there are more; then it is
  /// not woken for them. An earlier run of its actor gets none.
  bool take(shard_id shard, std::uint64_t run, std::size_t count, std::vector<attempt>& calls);
  void end(shard_id shard, attempt_ended ended);
  /// The shard's actor has started, and must take all open calls. Returns the number of this run.
  std::uint64_t begin_run(shard_id shard);
  /// Tells the callers whose time is up. Returns the next deadline.
  std::optional<time_point> expire(time_point now);
  /// While it is closed, calls fail at once. Closing tells all callers.
  void set_closed(bool is_closed);

  std::uint64_t session() const { return session_; }
  std::size_t waiting_bytes() const;

private:
  /// It stays after its deadline until the shard has answered, so that the limits also hold for the shard's
  /// mailbox.
  struct open_call {
    std::shared_ptr<const call_request> request;
    time_point begun;
    time_point deadline;
    callback done; ///< null once the caller was told
  };
  struct alignas(64) lane { // in a cache line of its own
    mutable std::mutex guard;
    std::map<std::uint64_t, open_call> calls;
    std::set<std::uint64_t> to_repeat;
    std::uint64_t last_taken = 0;
    bool is_woken = false; ///< the shard will call take()
    std::size_t bytes = 0; ///< of its calls
    std::uint64_t last_number = 0;
    std::uint64_t run = 0;
  };

  /// These two need the lock of the lane. Returns false if there is no room.
  bool reserve(lane& of, std::size_t size);
  void release(lane& of, std::size_t size);
  time_point give_up(time_point now, const call_error& error);
  void lower_alarm(time_point deadline);

  std::vector<lane> lanes_;
  const std::uint64_t session_;
  const outlets out_;
  std::atomic<time_point> alarm_{time_point::max()};
  std::atomic<bool> is_closed_{false};
  std::atomic<std::size_t> shared_bytes_{0}; // what the lanes have beyond their own shares
};

} // namespace troupe::durable

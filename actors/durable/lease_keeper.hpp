// SPDX-License-Identifier: BSD-3-Clause
// The machine that claims and renews the leases of one process (docs/protocols/durable.md, "Leases"). The
// process that holds the lease "controller" takes all shards, and the others wait. It also passes the floor
// from shard to shard. Safety does not depend on it, as the store checks the epoch of each commit. Pure.
#pragma once

#include "actors/durable/shard/shard_messages.hpp"
#include "actors/runtime/machine.hpp"

#include <deque>
#include <set>
#include <variant>

namespace troupe::durable {

constexpr auto controller_lease = "controller";
constexpr duration lease_term = std::chrono::seconds{3};

/// The store does these in this order, and stops at an error.
struct lease_job {
  std::vector<std::string> release = {};
  std::vector<lease> renew = {};
  std::vector<std::string> claim = {};
};
struct lease_job_result {
  std::vector<bool> renewed;
  std::vector<claim_result> claimed;
};
struct lease_job_ended {
  expected<lease_job_result, store::store_errc> result;
};

/// All leases that a process may hold.
std::vector<std::string> lease_names(std::size_t shards);

class lease_keeper {
public:
  template <class Message>
  struct to_shard {
    shard_id shard;
    Message message;
  };
  using effect = std::variant<lease_job, to_shard<lease_granted>, to_shard<lease_renewed>,
                              to_shard<floor_given>, arm, note>;

  explicit lease_keeper(std::size_t shards) : epochs_(shards) {}

  void start(time_point now) { expire({}, now); }
  void handle(lease_wanted wanted, time_point now);
  void handle(floor_wanted wanted, time_point now);
  void handle(const lease_job_ended& ended, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  /// Whether it is the controller.
  bool snapshot() const { return controller_epoch_ != 0; }

private:
  struct sent_job {
    time_point at;
    std::vector<shard_id> renewed = {}; ///< after the controller's lease
    std::vector<shard_id> claimed = {};
    bool claims_newcomer = false; ///< after the shards
    bool releases_newcomer = false;
  };

  void send_job(time_point now);
  void take_result(const sent_job& sent, const lease_job_result& result, time_point now);
  void revoke(shard_id shard);
  void wake_after(duration pause, time_point now);

  effect_queue<effect> effects_;
  std::uint64_t controller_epoch_ = 0;
  std::vector<std::uint64_t> epochs_; // 0: the shard waits for a lease
  bool may_hold_shards_ = false;
  std::optional<sent_job> sent_;
  std::optional<time_point> next_job_at_;
  std::optional<time_point> settled_at_; // nothing: it has not claimed "newcomer" yet
  bool is_newcomer_ = false;
  time_point careful_until_{};
  std::deque<shard_id> floor_; // the first one has it
  bool has_warned_ = false;
};

} // namespace troupe::durable

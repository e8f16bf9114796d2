// SPDX-License-Identifier: BSD-3-Clause
// The machine that keeps one worker in its cluster (docs/protocols/cluster.md, "A round"). It has one round
// at a time at the store, fills each round from held_leases, controller_role and crash_suspicion, gives them
// the results, and tells the shards about their leases. A mistake here can stall a shard, but cannot corrupt
// it, because the store checks the epoch of each commit. Pure.
#pragma once

#include "actors/durable/leases/controller_role.hpp"
#include "actors/durable/leases/crash_suspicion.hpp"
#include "actors/durable/leases/held_leases.hpp"
#include "actors/durable/leases/retry_permit.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "actors/runtime/machine.hpp"

#include <variant>

namespace troupe::durable {

class lease_keeper {
public:
  template <class Message>
  struct to_shard {
    shard_id shard;
    Message message;
  };
  using effect = std::variant<lease_job, to_shard<lease_granted>, to_shard<lease_renewed>,
                              to_shard<retry_permit_given>, arm, note>;

  lease_keeper(member self, std::size_t shards)
    : self_(std::move(self)), leases_(self_.name, shards), controller_(shards) {}

  void start(time_point now) { expire({}, now); }
  void handle(lease_wanted wanted, time_point now);
  void handle(retry_permit_wanted wanted, time_point now);
  void handle(const lease_job_ended& ended, time_point now);
  void handle(plan_hinted, time_point now);
  void handle(leave_wanted, time_point now);
  void handle(links_broken broken, time_point now);
  void handle(plan_wishes wishes, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  membership snapshot() const {
    return {plan_,
            self_,
            leases_.name_until(),
            controller_.epoch(),
            controller_.live(),
            refusal_,
            controller_.losses().awaited_until()};
  }

private:
  struct sent_job {
    time_point at;
    lease_job job = {};
  };

  void hurry(time_point now);
  void wake_after(duration pause, time_point now);
  void send_job(time_point now);
  void add_leases(lease_job& job, time_point now);
  void take_renewals(const sent_job& sent, const lease_job_result& result);
  void take_claims(const sent_job& sent, const lease_job_result& result, time_point now);
  void take_plan(const sent_job& sent, const lease_job_result& result);
  void start_over(std::uint64_t generation);
  void warn(const std::string& text);
  bool is_planned(shard_id shard) const;
  bool lacks_shards() const;
  void give_up(shard_id shard);
  void resign_if_alone(time_point now);
  void resign();

  effect_queue<effect> effects_;
  member self_;
  held_leases leases_;
  controller_role controller_;
  crash_suspicion suspicion_;
  retry_permit permit_;

  std::shared_ptr<const cluster_plan> plan_ = std::make_shared<const cluster_plan>();
  std::uint64_t stored_version_ = 0;  // The version of the plan that was last read from the store.
  std::optional<member> stored_note_; // This worker's note is only written when it differs from this one.
  std::string refusal_;
  std::uint64_t generation_ = 0;
  duration term_ = lease_term; // Follows the time that the last renewal took.
  time_point strays_due_{};    // When a round next releases the leases that the worker does not know of.

  std::optional<sent_job> sent_; // The round that is at the store.
  bool is_hurried_ = false;      // The next round follows that round without a pause.
  std::optional<time_point> next_job_at_;
  std::string warning_;
};

} // namespace troupe::durable

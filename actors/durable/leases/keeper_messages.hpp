// SPDX-License-Identifier: BSD-3-Clause
// What the keeper of the leases is told by the store, the router and the operator, and the membership that it
// publishes. Its messages with the shards are in shard/shard_messages.hpp.
#pragma once

#include "actors/durable/leases/lease_job.hpp"

namespace troupe::durable {

struct lease_job_ended {
  expected<lease_job_result, store::store_errc> result;
  std::uint64_t wall_ms;
};
/// The router has seen that another worker has a newer plan, so the keeper should read the plan now.
struct plan_hinted {};
/// The worker wants to stop, and asks the controller to move its shards to others first.
struct leave_wanted {};
/// Lists all workers that the router cannot reach, by member::process. It replaces the list before it.
struct links_broken {
  std::vector<std::uint64_t> processes;
};
/// What the operator wants changed in the plan. A worker that is not the controller ignores it.
struct plan_wishes {
  std::set<std::string> drained;        ///< All workers that should have no shards.
  std::set<std::string> forgotten = {}; ///< Workers to remove from the plan if they are gone.
  std::uint64_t forced_build = 0;       ///< See plan_inputs.
};

/// What a worker knows about the cluster, and about its own role in it.
struct membership {
  std::shared_ptr<const cluster_plan> plan = std::make_shared<const cluster_plan>();
  member self = {};
  time_point lease_until = {};        ///< When the lease on this worker's name expires.
  std::uint64_t controller_epoch = 0; ///< 0 unless this worker is the controller.
  std::vector<member> live = {};      ///< The latest notes of all live workers. Only the controller has them.
  std::string refusal = {};           ///< Why the catalog has refused this worker's kinds, if it has.
  /// For each missing worker, the time until which an upgrade waits for it. Only the controller has these.
  std::map<std::string, time_point> awaited_until = {};

  /// Returns this process's entry in the plan, or null. An entry of an earlier process with the same name
  /// does not count.
  const member* in_plan() const {
    const auto* const entry = plan->find(self.name);
    return entry != nullptr && entry->process == self.process ? entry : nullptr;
  }
  /// Whether a leaving worker has nothing more to hand over. That is also true if the plan still gives it
  /// shards: then no other worker can take them, and it would wait for ever.
  bool has_handed_over() const {
    const auto* const entry = in_plan();
    return entry == nullptr ||
           (entry->standing == standing::leaving && (self.shards == 0 || plan->shards_of(self.name) > 0));
  }
};

} // namespace troupe::durable

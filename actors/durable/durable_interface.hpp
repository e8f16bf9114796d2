// SPDX-License-Identifier: BSD-3-Clause
// The service that runs the durable actors of a program (docs/guides/durable-actors.md). A node has it if it
// is given kinds.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/service_interface.hpp"

namespace troupe::durable {

constexpr auto service_name = "durable";

class shard;     // shard/shard.hpp
struct task_due; // shard/shard_messages.hpp
struct turn_job; // shard/turn_runner.hpp

/// Shows the laboratory what simulated shards do, and lets it make handlers and tasks block. The actors of
/// the service call it, each on its own thread.
class simulation_observer {
public:
  virtual ~simulation_observer() = default;
  /// The handler has just run, and its shard does not know the result yet. Returns for how long the handler
  /// seems to block, or 0.
  virtual duration time_of_turn(const shard& in, const turn_job& job) = 0;
  /// A try of a task has just begun. Returns for how long it seems to hang, unless it is stopped, or 0.
  /// `lease_until` follows the lease of its shard, and lives as long as the try runs.
  virtual duration time_of_task(const task_due& due, std::shared_ptr<const time_point> lease_until) = 0;
  virtual void after_job(shard_id id, const shard& which) = 0;
};

/// What the laboratory puts in place of the disk and of the threads for tasks.
struct simulation {
  std::shared_ptr<actor_store> store;
  std::size_t shards;
  /// The longest delay on each way to and from the store. A task takes up to ten times as long.
  duration delay_max;
  std::size_t loaded_max; ///< How many stored actors each shard keeps in memory.
  std::shared_ptr<simulation_observer> observer = nullptr;
  std::size_t routers = 1;
};

/// The service of a node that runs alone. For a worker of a cluster, see leases/cluster_interface.hpp.
service durable_service(std::vector<kind> kinds, std::optional<simulation> simulated = std::nullopt);
/// Returns the service that stands for the settings of the program's context, if that has any. It runs
/// nothing, and must come before the durable service, which gets the values from it.
std::optional<service> settings_service(const std::vector<kind>& kinds);

} // namespace troupe::durable

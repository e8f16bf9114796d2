// SPDX-License-Identifier: BSD-3-Clause
// How the code in node/cluster makes a node a worker or a client of a cluster, and follows its membership
// (docs/protocols/cluster.md, "Where it is").
#pragma once

#include "actors/durable/calls/link_interface.hpp"
#include "actors/durable/durable_interface.hpp"
#include "actors/durable/leases/keeper_messages.hpp"
#include "actors/durable/store_identity.hpp"

namespace troupe::durable {

class call_client;
struct worker_state;

/// What a node needs to be a worker of a cluster.
struct cluster_options {
  member self; ///< The caller fills in the name, address, host and machine.
  std::shared_ptr<worker_link> link;
  std::shared_ptr<actor_store> store;
  /// Called when the result of place() or has_left() may have changed. It runs within an actor of the
  /// service, so it must not block.
  std::function<void()> changed = [] {};
  std::optional<store_expectation> expects = std::nullopt;
};
service clustered_service(std::vector<kind> kinds, cluster_options cluster,
                          std::optional<simulation> simulated = std::nullopt);

/// A handle to the durable service of a worker, or to a client. For any thread. Copies are cheap.
class cluster_member {
public:
  explicit cluster_member(const service_host& node);
  /// Makes a client, which calls the actors of a cluster without hosting any. `seeds` are addresses of
  /// workers. End it with stop_client(), or its router keeps running.
  static cluster_member client(const service_links& links, std::shared_ptr<worker_link> link,
                               std::string machine, std::set<std::string> seeds);
  void stop_client() const;

  membership place() const;
  /// Asks the controller to move this worker's shards to other workers.
  void leave() const;
  /// Whether the shards have moved, and all connected processes know that. A worker that stops earlier makes
  /// calls wait, or leaves them in doubt.
  bool has_left() const;
  void wish(plan_wishes wishes) const;
  /// Writes a record of the controller, unless `value` is empty, and then reads it. The store refuses both if
  /// `controller_epoch` is outdated, so a former controller cannot overwrite its successor's record. `done`
  /// runs on a thread of the runtime. It gets an empty text if there is no record, and nullopt after a
  /// failure.
  void exchange_record(std::uint64_t controller_epoch, const std::string& key, std::string value,
                       std::function<void(std::optional<std::string>)> done) const;
  /// Returns a durable service for another node of this process. That service starts no actors: its calls go
  /// through this worker to the actors of the cluster.
  service lend() const;
  /// Returns what durable::actors needs to make calls.
  std::shared_ptr<call_client> shared() const;

private:
  explicit cluster_member(std::shared_ptr<worker_state> service) : service_(std::move(service)) {}

  std::shared_ptr<worker_state> service_;
};

} // namespace troupe::durable

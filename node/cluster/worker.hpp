// SPDX-License-Identifier: BSD-3-Clause
// A worker: a process that runs durable actors and whole nodes of a cluster (docs/guides/clusters.md). With a
// store, all workers are equal, and one of them has the role of the controller. Without one, it joins a
// controller with which it shares a folder, and only runs nodes.
#pragma once

#include "node/cluster/node_host.hpp"
#include "node/cluster/plane.hpp"

namespace troupe::cluster {

/// In place of a URL: the store in the cluster's folder, for the workers of one machine.
constexpr std::string_view embedded_store = "embedded";

class worker {
public:
  struct options {
    std::filesystem::path folder; ///< of the cluster; without a store, on storage that all workers share
    std::string name;             ///< that of its certificate
    http_address controller;      ///< only without a store
    std::string listen; ///< multiaddr for the nodes; empty: that of the settings, or else on `address`
    std::shared_ptr<log_sink> log;
    /// Called when this worker was refused, with the reason, or was told to end, with an empty text. On any
    /// thread.
    std::function<void(const std::string& refused)> ended;

    std::string store = {};   ///< a URL of PostgreSQL, or embedded_store
    std::string address = {}; ///< the IP address that others dial; empty: it is looked for
    http_address accept =
      {}; ///< where it listens for workers and clients, with a store; by default on `address`
    std::string api = "off"; ///< as in api_server
    std::size_t workers = 0; ///< as in controller::options, for a new cluster with a store
    std::optional<std::vector<durable::kind>> kinds = std::nullopt; ///< in place of those of the program
    /// What other workers and clients dial, if that is not where this one listens, as behind a published
    /// port.
    http_address announce = {};
    bool takes_new_store = false; ///< the store need not be the one that the folder has noted
  };

  /// `on` must have been made with cluster::configure.
  static expected<std::unique_ptr<worker>, explained> start(runtime& on, options with);
  ~worker(); ///< answers the requests that are under way, and stops all nodes
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  /// Lets other workers take its shards, and waits up to five seconds for that. Call it before the
  /// destructor, unless the whole cluster ends.
  void hand_over();
  /// Whether /readyz was asked in the last minute. A load balancer may then send further calls after
  /// hand_over(), until it asks again.
  bool is_watched() const;
  /// False if its actor has not answered for 30 seconds. Call it regularly, from one thread. Does not block.
  bool is_responsive();

  /// The node of the worker itself, for durable::actors. It has no data directory. Null without a store and
  /// an API.
  node* own_node() const;
  std::string public_url() const; ///< empty without a public port
  std::string api_url() const; ///< empty without an API
  /// Where workers with a store listen: this one first, and then the others that it knows of.
  std::vector<std::string> addresses() const;

private:
  worker();
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::cluster

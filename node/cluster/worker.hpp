// SPDX-License-Identifier: BSD-3-Clause
// A worker: a process that runs nodes for the controller of a cluster (docs/cluster.md). If the
// connection to the controller is lost, it keeps its nodes running, and connects again.
#pragma once

#include "node/cluster/node_host.hpp"
#include "node/cluster/plane.hpp"

namespace troupe::cluster {

class worker {
public:
  struct options {
    std::filesystem::path folder; ///< of the cluster, on storage that all workers share
    std::string name;             ///< that of its certificate
    http_address controller;
    std::string listen; ///< multiaddr for the nodes; empty: that of the settings
    std::shared_ptr<log_sink> log;
    /// Called once, when the controller has refused this worker, with the reason, or has told it to end, with
    /// an empty text. On any thread.
    std::function<void(const std::string& refused)> ended;
  };

  /// `on` must have been made with cluster::configure.
  static expected<std::unique_ptr<worker>, explained> start(runtime& on, options with);
  ~worker(); ///< stops all nodes
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;

  /// False if its actor has not answered for 30 seconds. Call it regularly, from one thread. Does not block.
  bool is_responsive();

private:
  worker();
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::cluster

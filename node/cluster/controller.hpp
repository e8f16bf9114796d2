// SPDX-License-Identifier: BSD-3-Clause
// The controller of a cluster with a shared folder and no store (docs/guides/clusters.md): it accepts
// workers, tells them which nodes to run, and serves a web page with the state of the cluster.
#pragma once

#include "node/cluster/cluster_file.hpp"
#include "node/cluster/plane.hpp"

#include <string>

namespace troupe::cluster {

class controller {
public:
  struct options {
    std::filesystem::path folder;
    http_address listen;      ///< for workers and services
    std::string api = "auto"; ///< as in api_server, on loopback only
    std::size_t workers = 0;  ///< nodes start once so many have joined; 0: after a second
    std::shared_ptr<log_sink> log;
    std::function<void()> ended = [] {}; ///< `cluster down` has ended all workers. On any thread
  };

  /// `on` must have been made with cluster::configure. Fails if another controller of this folder runs.
  static expected<std::unique_ptr<controller>, explained> start(runtime& on, options with);
  ~controller(); ///< the workers go on without it
  controller(const controller&) = delete;
  controller& operator=(const controller&) = delete;

  std::uint16_t port() const; ///< for workers and services
  std::string api() const;    ///< host:port
  std::string api_url() const;

private:
  controller();
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::cluster

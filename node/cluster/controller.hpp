// SPDX-License-Identifier: BSD-3-Clause
// The controller of a cluster (docs/cluster.md): it accepts workers, tells them which nodes to run, and
// serves a web page with the state of the cluster.
#pragma once

#include "node/cluster/plane.hpp"

#include <set>
#include <string>

namespace troupe::cluster {

/// What `init` writes to cluster.json.
struct cluster_file {
  std::string id;
  std::vector<std::string> nodes;
};
expected<cluster_file, explained> read_cluster_file(const std::filesystem::path& folder);

/// Replaces a file durably and as a whole, so that readers never see a part of it.
expected<void, explained> replace_file(const std::filesystem::path& path, const std::string& text);
/// Makes the folder of a new cluster, with its certificates: for the controller, for services, and for
/// `workers` workers. In the folder of an existing one, adds the nodes and certificates that are missing,
/// for example after an interruption.
expected<void, explained> make_cluster(const std::filesystem::path& folder, std::size_t nodes,
                                       std::size_t workers);

/// The drained workers, which are remembered in the folder until an operator wants them to take nodes again.
std::set<std::string> read_drained(const std::filesystem::path& folder);
expected<void, explained> write_drained(const std::filesystem::path& folder, const std::string& worker,
                                        bool drained);

class controller {
public:
  struct options {
    std::filesystem::path folder;
    http_address listen;      ///< for workers and services
    std::string api = "auto"; ///< as in api_server, on loopback only
    std::size_t workers = 0;  ///< nodes start once so many have joined; 0: after a second
    std::shared_ptr<log_sink> log;
  };

  /// `on` must have been made with cluster::configure. Fails if another controller of this folder runs.
  static expected<std::unique_ptr<controller>, explained> start(runtime& on, options with);
  ~controller(); ///< the workers go on without it
  controller(const controller&) = delete;
  controller& operator=(const controller&) = delete;

  std::uint16_t port() const; ///< for workers and services
  std::string api() const;    ///< host:port

private:
  controller();
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::cluster

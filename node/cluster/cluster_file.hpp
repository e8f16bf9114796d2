// SPDX-License-Identifier: BSD-3-Clause
// The files in the folder of a cluster (docs/protocols/cluster.md, "The folder"). Blocking.
#pragma once

#include "messages/types/peer_id.hpp"
#include "node/cluster/roster.hpp"

#include <filesystem>
#include <vector>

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
/// The section [agreement] of a group with these founders, and with this rule for changes.
std::string founding_settings(std::string_view group_changes, const std::vector<peer_id>& founders);
/// Gives all nodes of the cluster their keys, and adds them to node.toml as the founders of one group. Fails
/// if a node has run already, or if that file has a section [agreement].
expected<void, explained> found_group(const std::filesystem::path& folder, std::string_view group_changes);
/// Makes the certificate of a worker with a name of the operator's choice, unless the worker has one.
expected<void, explained> certify_worker(const std::filesystem::path& folder, const std::string& name);
/// The error says which names a worker can have.
expected<void, explained> check_worker_name(std::string_view name);

/// The drained workers, which are remembered in the folder until an operator wants them to take nodes again.
std::set<std::string> read_drained(const std::filesystem::path& folder);
expected<void, explained> write_drained(const std::filesystem::path& folder, const std::string& worker,
                                        bool drained);

/// The roster of a cluster without a store. It includes the drained workers.
expected<roster, explained> read_roster(const std::filesystem::path& folder);
expected<void, explained> write_roster(const std::filesystem::path& folder, const roster& content);

/// Where the controller of such a cluster listens, as it has written to controller.json. Empty if it has not.
std::string read_controller_address(const std::filesystem::path& folder);

} // namespace troupe::cluster

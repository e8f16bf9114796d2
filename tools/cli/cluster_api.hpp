// SPDX-License-Identifier: BSD-3-Clause
// What the commands of `troupe cluster` have in common: FOLDER/controller.json says where the controller
// runs, and its HTTP API answers questions about the cluster.
#pragma once

#include "tools/cli/commands.hpp"
#include "tools/process/background.hpp"

#include <boost/json/object.hpp>

#include <filesystem>

namespace troupe::cli {

/// Prints the error, and returns exit_failed.
int cluster_failed(const std::string& why);

/// Empty if there is no such file, or it cannot be read. Also in a copy of the folder, where it names the
/// processes of the original.
boost::json::object read_object(const std::filesystem::path& path);
/// Replaces the file as a whole, so that readers never see a part of it.
expected<void, explained> write_object(const std::filesystem::path& path, const boost::json::object& what);

struct running_controller {
  std::string listen; ///< for workers and services
  std::string api;
  std::string host; ///< name of its machine
  background_process process;
};
std::filesystem::path file_of_controller(const cluster_options& options);
/// The error says that there is none.
expected<running_controller, explained> find_controller(const cluster_options& options);

/// Asks the controller for /api/v1/cluster and `path`. Makes sure that it is the one of this cluster.
expected<boost::json::object, explained> ask_controller(const cluster_options& options,
                                                        const std::string& method = "GET",
                                                        const std::string& path = "");
/// How many nodes run, in an answer of the controller.
std::size_t running_nodes(const boost::json::object& now);
/// How many nodes the worker has, or nothing if it is not connected.
std::optional<std::size_t> nodes_of(const boost::json::object& now, const std::string& worker);

} // namespace troupe::cli

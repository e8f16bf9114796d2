// SPDX-License-Identifier: BSD-3-Clause
// The actor that the workers and services of a cluster are connected to. It carries out the decisions of
// `placement`, notices lost workers, and passes calls on to the worker that runs the node.
#pragma once

#include "actors/runtime/shell/spawn.hpp"
#include "node/cluster/cluster_interface.hpp"
#include "node/cluster/placement.hpp"
#include "node/cluster/refusals.hpp"

namespace troupe::cluster {

struct get_view {};
/// What the user wants to happen to a worker. `done` gets an error if there is no such worker.
struct worker_order {
  enum class kind : std::uint8_t {
    drain,
    resume, ///< end of drain
    kill,
    balance, ///< all workers
    end      ///< all workers
  };
  kind what;
  std::string worker; ///< not used for orders to all
  std::function<void(expected<void, explained>)> done;
};
using controller_inside =
  with_timers<controller_handle>::extend<answers<placement::view, get_view>, takes<worker_order>>;

struct controller_setup {
  std::string cluster; ///< its id
  placement::options nodes;
  /// Keeps in mind, also for the next controller, whether a worker is drained. Blocks only for a moment.
  std::function<expected<void, explained>(const std::string& worker, bool drained)> remember;
  std::shared_ptr<refusals> refused = std::make_shared<refusals>();
};

controller_inside spawn_controller(caf::actor_system& system, const node_context& context,
                                   const controller_setup& with);

// Between the wire and `placement`.
std::vector<node_status> read_nodes(const flatbuffers::Vector<flatbuffers::Offset<wire::ClusterNode>>* from);
flatbuffers::Offset<flatbuffers::Vector<flatbuffers::Offset<wire::ClusterNode>>>
write_nodes(flatbuffers::FlatBufferBuilder& to, const std::vector<node_status>& all);

} // namespace troupe::cluster

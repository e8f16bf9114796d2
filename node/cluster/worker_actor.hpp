// SPDX-License-Identifier: BSD-3-Clause
// The actor of a worker that talks to the controller about whole nodes: it joins, passes its orders to the
// node_host, and reports. If the connection is lost, it looks for the controller again. Calls that do not
// come from the controller are passed on to that.
#pragma once

#include "node/cluster/node_host.hpp"
#include "node/cluster/plane.hpp"

#include <atomic>

namespace troupe::cluster {

/// Without a connection to a controller that runs, a worker stops its nodes after this time.
constexpr std::chrono::seconds nodes_given_up_after{10};

class worker_traces;

struct nodes_changed {};
/// Another process has become the controller.
struct controller_moved {};
struct probe_worker {
  std::atomic<bool>* answered;
};
/// The worker is complete, and can join.
struct api_announced {
  std::string url;
};
using worker_address = worker_handle::extend<takes<nodes_changed>, takes<controller_moved>,
                                             takes<probe_worker>, takes<api_announced>>;

/// All functions are called by the actor. What the pointers lead to must outlive it.
struct worker_setup {
  std::filesystem::path folder;
  std::string name;
  std::string probe;
  const plane* through = nullptr;
  node_host* nodes = nullptr;
  /// Where to try next; empty if that is unknown. `joined` is called when that has worked.
  std::function<std::string()> controller_address = nullptr;
  std::function<void()> joined = [] {};
  std::string own_address = {}; ///< if that is the controller's, `own_gateway` is asked
  controller_handle own_gateway = controller_handle{};
  /// False if there certainly is none that could start the nodes elsewhere.
  std::function<bool()> may_have_controller = [] { return true; };
  std::function<void(const std::string& refused)> ended = nullptr; ///< as in worker::options
  std::atomic<bool>* is_joined = nullptr;
  std::shared_ptr<worker_traces> traces = nullptr;
};

worker_address spawn_worker(caf::actor_system& system, const node_context& context,
                            const worker_setup& setup);

} // namespace troupe::cluster

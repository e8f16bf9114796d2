// SPDX-License-Identifier: BSD-3-Clause
// The routes below /api/v1/cluster, which the controller and each worker serve (docs/protocols/cluster.md).
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "node/cluster/cluster_interface.hpp"

namespace troupe::cluster {

constexpr auto cluster_page_path = "/page/cluster.html";

/// The controller, or an actor that passes calls on to it.
using call_taker = handle<answers<flat<wire::ClusterAnswer>, flat<wire::ClusterCall>>>;

std::vector<api_route> cluster_routes(const caller_handle& caller, const call_taker& controller);

} // namespace troupe::cluster

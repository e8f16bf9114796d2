// SPDX-License-Identifier: BSD-3-Clause
// What a node gets from the library that its program links. `troupe::node` has all of troupe's services
// (node/all_services.cpp), and `troupe::durable_main` has none of the peer-to-peer ones. Constant, and for
// any thread.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "messages/types/flat.hpp"
#include "messages/types/gateway_rules.hpp"

namespace troupe {

struct known_data_type;
struct peer_layer;
namespace wire {
struct ClusterAnswer;
struct ClusterCall;
} // namespace wire

/// Routes of the HTTP API that need several services, and so are not below the name of one.
struct route_group {
  std::string prefix; ///< The paths of the routes follow this text, such as "/api/v1/files".
  std::vector<api_route> routes;
};

struct catalog {
  /// Makes the services that every node runs, in the order in which they start.
  std::vector<service> (*services)();

  // The following functions are null in a catalog without the peer-to-peer services.

  const peer_layer& (*peers)() = nullptr;
  /// Makes the agreement service for a data type of the user.
  service (*agreement)(const known_data_type& type) = nullptr;
  std::vector<route_group> (*further_routes)(const service_host& of) = nullptr;
  /// Makes the handler that serves folders and feeds to browsers.
  expected<http_handler, explained> (*gateway)(const service_host& of, const gateway_rules& rules) = nullptr;
  expected<void, explained> (*check_gateway)(const gateway_rules& rules) = nullptr;
  /// Begins a call from another process of a cluster that is meant for a service, such as an upload. Returns
  /// false, and never calls `done`, if no service takes such a call.
  bool (*take_cluster_call)(const service_host& on, const wire::ClusterCall& what,
                            const std::function<void(flat<wire::ClusterAnswer>)>& done) = nullptr;
};

/// Each of the two libraries defines this function, and a program links one of them.
const catalog& linked_catalog();

} // namespace troupe

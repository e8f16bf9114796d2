// SPDX-License-Identifier: BSD-3-Clause
// The catalog of `troupe::node`: all services of troupe, and what the node does with several of them
// together.
#include "actors/agreement/agreement_interface.hpp"
#include "actors/blocks/blocks_interface.hpp"
#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/chunks/chunks_interface.hpp"
#include "actors/chunks/custody/insurance_interface.hpp"
#include "actors/echo/echo_interface.hpp"
#include "actors/folders/folders_interface.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "actors/trace/trace_interface.hpp"
#include "node/catalog.hpp"
#include "node/cluster/service_calls.hpp"
#include "node/peer_layer.hpp"

namespace troupe {
namespace {

std::vector<service> standard_services() {
  return {
    agreement::agreement_service(), echo::echo_service(),     pubsub::pubsub_service(),
    broadcast::broadcast_service(),                           // uses pubsub
    overlay::overlay_service(),     blocks::blocks_service(), // uses overlay
    chunks::chunks_service(),       trace::trace_service(),
  };
}

std::vector<route_group> routes_of_files(const service_host& of) {
  std::vector<route_group> all;
  if (of.handles_of("blocks") != nullptr || of.handles_of("chunks") != nullptr)
    all.push_back({"/api/v1/files", folders::folder_routes(folders::tree{of})});
  if (const chunks::feeds feeds{of}; feeds.service())
    all.push_back({"/api/v1/feeds", chunks::feed_routes(feeds)});
  if (const chunks::insurance insurance{of}; insurance.service())
    all.push_back({"/api/v1/insurance", chunks::insurance_routes(insurance)});
  return all;
}

} // namespace

const catalog& linked_catalog() {
  static constexpr catalog all{
    .services = standard_services,
    .peers = standard_peer_layer,
    .agreement = [](const known_data_type& type) { return agreement::agreement_service(nullptr, type); },
    .further_routes = routes_of_files,
    .gateway = [](const service_host& of,
                  const gateway_rules& rules) { return folders::gateway_handler(folders::tree{of}, rules); },
    .check_gateway = folders::check_rules,
    .take_cluster_call = cluster::take_service_call};
  return all;
}

} // namespace troupe

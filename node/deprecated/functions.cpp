// SPDX-License-Identifier: BSD-3-Clause
#include "node/deprecated/functions.hpp"

#include "node/api/node_routes.hpp"

#include <utility>

namespace troupe {

http_handler admin_routes(admin_sources sources, std::string token) {
  node_sources from;
  from.ready = std::move(sources.ready);
  from.metrics = std::move(sources.metrics);
  from.peers = [list = std::move(sources.peers)](auto done) {
    list([done = std::move(done)](std::vector<peer_status> peers) { done({std::move(peers)}); });
  };
  auto routes = node_routes(from);
  std::erase_if(routes, [](const guarded_route& each) {
    const auto& path = each.route.path;
    return path != "/livez" && path != "/readyz" && path != "/metrics" && path != "/api/v1/peers";
  });
  return api_handler(std::move(routes), {"", std::move(token)});
}

expected<std::unique_ptr<data_type>, explained> make_data_type(std::string_view name) {
  return find_data_type(name).map([](const known_data_type* type) { return type->make(); });
}

} // namespace troupe

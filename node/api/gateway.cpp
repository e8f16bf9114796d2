// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/gateway.hpp"

#include "node/catalog.hpp"
#include "transport/http/http_client.hpp"
#include "transport/http/http_server.hpp"

namespace troupe {

expected<gateway, explained> gateway::start(const service_host& on, const std::string& address,
                                            const std::string& domain) {
  if (!linked_catalog().gateway)
    return unexpected(explained{"a gateway needs the file services (link troupe::main or troupe::node)"});
  auto at = transport::parse_http_address(address);
  if (!at)
    return unexpected(at.error());
  transport::http_limits limits;
  limits.connections = 256;                       // each can make the node hold a listing of 4 MiB
  limits.request_time = std::chrono::seconds{30}; // a browser does not try again, and a path has many steps
  auto server =
    transport::http_server::listen(at->host, at->port, linked_catalog().gateway(on, domain), limits);
  if (!server)
    return unexpected(explained{"the gateway: " + server.error().text});
  at->port = (*server)->port();
  gateway started;
  started.server_ = *std::move(server);
  started.url_ = "http://" + at->text();
  return started;
}

} // namespace troupe

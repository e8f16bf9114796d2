// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/gateway.hpp"

#include "node/catalog.hpp"
#include "node/config/node_config.hpp"
#include "transport/http/http_client.hpp"
#include "transport/http/http_server.hpp"

#include <atomic>

namespace troupe {

struct gateway::current_handler {
  std::atomic<std::shared_ptr<const http_handler>> serve;
};

gateway::options gateway::options_of(const node_config& config) {
  return {config.gateway,
          {config.gateway_domain, config.gateway_sites, config.gateway_blocked, config.gateway_serves_all},
          config.gateway_certificate,
          config.gateway_key};
}

expected<void, explained> gateway::set_rules(const service_host& on, const gateway_rules& rules) const {
  if (!handler_)
    return {};
  return linked_catalog().gateway(on, rules).map(
    [this](http_handler made) { handler_->serve = std::make_shared<const http_handler>(std::move(made)); });
}

expected<gateway, explained> gateway::start(const service_host& on, const options& with) {
  if (!linked_catalog().gateway)
    return unexpected(explained{"a gateway needs the file services (link troupe::main or troupe::node)"});
  auto at = transport::parse_http_address(with.address);
  if (!at)
    return unexpected(at.error());
  gateway started;
  started.handler_ = std::make_shared<current_handler>();
  if (const auto valid = started.set_rules(on, with.rules); !valid)
    return unexpected(valid.error());
  const auto warn = [context = on.links().context](const std::string& line) {
    context.line(log_level::warn, line);
  };
  const auto certificate = with.certificate.empty() && with.key.empty()
                             ? nullptr
                             : transport::server_certificate::load(with.certificate, with.key, warn);
  if (!certificate)
    return unexpected(explained{"the gateway: " + certificate.error().text});
  transport::http_limits limits;
  limits.connections = 256;                       // each can make the node hold a page of 4 MiB
  limits.request_time = std::chrono::seconds{30}; // a browser does not try again, and a path has many steps
  const auto serve = [handler = started.handler_](const http_request& asked, http_reply reply) {
    (*handler->serve.load())(asked, std::move(reply));
  };
  auto server = transport::http_server::listen(at->host, at->port, serve, limits,
                                               std::make_shared<transport::http_counters>(),
                                               {.certificate = *certificate, .tells_users = true});
  if (!server)
    return unexpected(explained{"the gateway: " + server.error().text});
  at->port = (*server)->port();
  started.server_ = *std::move(server);
  started.url_ = (*certificate ? "https://" : "http://") + at->text();
  return started;
}

} // namespace troupe

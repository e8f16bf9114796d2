// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/public_port.hpp"

#include "actors/durable/api/kinds_interface.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "node/public/public_handler.hpp"
#include "transport/address/interfaces.hpp"
#include "transport/http/http_client.hpp"
#include "transport/http/http_server.hpp"

#include <fmt/format.h>

namespace troupe {
namespace {

/// End users must leave descriptors for the store and the operator, and their streams must leave some for
/// calls.
transport::http_limits public_limits(const public_settings& with) {
  using namespace std::chrono_literals;
  constexpr std::size_t wanted = 65'536;
  const auto allowed = std::min(transport::raise_descriptor_limit(wanted), wanted);
  const auto own = allowed - std::min<std::size_t>(8'192, allowed / 2);
  return {.connections = own,
          .header_bytes = web_token_max + (8U << 10U),
          .body_bytes = with.body_bytes,
          .body_time = 10s,
          .file_time = 30s,
          .stalled_time = 1s,
          .idle_time = std::chrono::seconds{with.idle_s},
          .live_streams = own / 8 * 7,
          .descriptors = own,
          .refusal_delay = 250ms,
          .has_slow_links = true};
}

} // namespace

struct public_port::impl {
  std::optional<public_handler> handler;
  std::unique_ptr<transport::http_server> server;
  std::string url;
};

public_port::public_port() : impl_(std::make_unique<impl>()) {}
public_port::~public_port() = default;

expected<std::unique_ptr<public_port>, explained> public_port::start(const service_host& node,
                                                                     std::vector<durable::webhook> hooks,
                                                                     const std::string& state_folder) {
  const auto* const with = std::any_cast<public_settings>(node.handles_of(public_section));
  if (with == nullptr)
    return nullptr;
  const auto failed = [](const std::string& why) { return unexpected(explained{"the public port " + why}); };
  const auto warn = [context = node.links().context.named(public_section)](const std::string& line) {
    context.line(log_level::warn, line);
  };
  for (const auto& each : hooks)
    if (each.name.empty() || percent_encoded(each.name) != each.name ||
        std::ranges::count(hooks, each.name, &durable::webhook::name) > 1)
      return failed(fmt::format(
        "cannot have the webhook '{}': give each a name of its own, of letters, digits, '-' and '_'",
        each.name));
  auto at = transport::parse_http_address(with->listen).value(); // The start of the node has checked it.
  const auto certificate =
    with->key.empty() ? nullptr : transport::server_certificate::load(with->certificate, with->key, warn);
  if (!certificate)
    return failed("cannot start: " + certificate.error().text);
  if (open_routes(durable::kinds_running_on(node), hooks).empty())
    warn("no actor can be called on the public port, as no kind has `opens`");

  std::unique_ptr<public_port> port{new public_port};
  auto& handler = port->impl_->handler.emplace(node, *with, std::move(hooks), state_folder);
  auto server = transport::http_server::listen(
    at.host, at.port, std::bind_front(&public_handler::serve, &handler), public_limits(*with), with->counters,
    {.certificate = *certificate,
     .shares_port = with->shares_port,
     .amend = std::bind_front(&public_handler::amend, &handler),
     .admits = std::bind_front(&public_handler::admits_connection, &handler),
     .threads = durable::http_threads_of(node),
     .is_thread_safe = [](const http_request&) { return true; },
     .body_bytes_of = std::bind_front(&public_handler::body_bytes_of, &handler)});
  if (!server)
    return failed(server.error().text);
  at.port = (*server)->port();
  port->impl_->server = *std::move(server);
  port->impl_->url = (*certificate ? "https://" : "http://") + at.text();
  return port;
}

void public_port::finish(duration limit) {
  impl_->server->finish(limit);
}

bool public_port::is_ready() const {
  return impl_->handler->has_keys();
}

const std::string& public_port::url() const {
  return impl_->url;
}

std::vector<std::pair<std::string, std::string>> open_routes(const std::vector<durable::kind>& kinds,
                                                             const std::vector<durable::webhook>& hooks) {
  std::vector<std::pair<std::string, std::string>> routes;
  for (const auto& of : kinds) {
    const auto actor = fmt::format("{}{}/KEY/", durable::actors_path, of.name);
    const auto allowed = fmt::format("callers whom {} allows", of.name);
    for (const auto& each : of.handlers)
      if (each.is_open)
        routes.emplace_back(fmt::format("POST {}{}", actor, durable::short_name_of(each.table)), allowed);
    if (std::ranges::any_of(of.handlers,
                            [](const auto& each) { return each.is_open && each.begin_flow != nullptr; }))
      for (const auto* method : {"GET", "DELETE"})
        routes.emplace_back(fmt::format("{} {}_flows/ID", method, actor),
                            "the subject that has begun the flow");
    for (const auto& each : of.collections)
      if (each.is_open)
        routes.emplace_back(fmt::format("GET {}_logs/{}", actor, each.name), allowed);
  }
  for (const auto& each : hooks)
    routes.emplace_back("POST /hooks/" + each.name, "anybody whom the webhook does not refuse");
  return routes;
}

} // namespace troupe

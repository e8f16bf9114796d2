// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/controller.hpp"

#include "actors/runtime/shell/clock.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/crypto/random.hpp"
#include "node/api/page_routes.hpp"
#include "node/api/usual_port.hpp"
#include "node/cluster/cluster_routes.hpp"
#include "node/cluster/controller_actor.hpp"
#include "node/cluster/folder_probe.hpp"
#include "node/config/config_loader.hpp"
#include "transport/http/http_server.hpp"

#include <fmt/format.h>

#include <cerrno>

#include <fcntl.h>
#include <sys/file.h>

namespace troupe::cluster {
namespace {

using transport::http_server;

/// Two controllers would take the workers' nodes from each other.
expected<store::unique_fd, explained> lock_cluster(const std::filesystem::path& folder) {
  const auto path = folder / "controller.lock";
  auto file = store::open_file(path, O_RDWR | O_CREAT);
  if (file && ::flock(file->get(), LOCK_EX | LOCK_NB) == 0)
    return *std::move(file);
  const int why = file ? errno : file.error();
  return unexpected(explained{
    why == EWOULDBLOCK
      ? fmt::format("another controller of {} runs (end it with: troupe cluster down)", folder.string())
      : fmt::format("{} cannot be locked: {}", path.string(), store::error_text(why))});
}

/// The controller takes the settings of the workers' API.
expected<node_config, explained> controller_settings(const std::filesystem::path& folder) {
  config_sources from;
  if (const auto file = folder / "node.toml"; std::filesystem::exists(file))
    from.file = file.string();
  from.variables = environment_variables();
  auto loaded = load_config(from);
  if (!loaded)
    return unexpected(loaded.error().front());
  return std::move(loaded->config);
}

} // namespace

struct controller::impl {
  store::unique_fd lock; ///< held as long as the controller runs
  std::optional<folder_probe> probe;
  std::unique_ptr<plane> through;
  caller_handle caller;
  controller_handle actor;
  std::uint16_t port = 0;
  http_address api;
  std::unique_ptr<http_server> server;

  expected<void, explained> serve_api(const options& with, const node_context& context);

  std::vector<guarded_route> routes() const {
    auto all = page_routes(cluster_page_path);
    const auto alive = [](const http_request&, const http_reply& reply) {
      reply({200, "text/plain", "ok\n"});
    };
    all.push_back({{"/livez", alive}, api_guard::none});
    all.push_back({{"/readyz", alive}, api_guard::none});
    for (auto& each : cluster_routes(caller, actor))
      all.push_back({std::move(each)});
    return all;
  }
};

expected<void, explained> controller::impl::serve_api(const options& with, const node_context& context) {
  const bool any = with.api == "auto";
  auto at =
    any ? expected<http_address, explained>{usual_api_address} : transport::parse_http_address(with.api);
  if (!at)
    return unexpected(at.error());
  if (!at->loopback())
    return unexpected(
      explained{fmt::format("the API of the controller must be on loopback, not {}", with.api)});
  const auto warn = [context](const std::string& line) { context.line(log_level::warn, line); };
  const auto settings = controller_settings(with.folder);
  auto served = routes();
  if (!settings) { // The unusable settings may have tokens. The workers need their controller all the same.
    warn("the API only answers probes: " + settings.error().text);
    std::erase_if(served, [](const auto& route) { return route.guard != api_guard::none; });
  }
  const auto config = settings.value_or(node_config{});
  at->is_tls = !config.api_certificate.empty();
  const auto certificate =
    at->is_tls ? transport::server_certificate::load(config.api_certificate, config.api_key, warn) : nullptr;
  if (!certificate)
    return unexpected(certificate.error());
  const auto handler =
    api_handler(std::move(served), {at->host, config.api_token, config.api_read_token, config.api_call_token,
                                    at->is_tls, config.trust_local_users});
  const auto counted = std::make_shared<transport::http_counters>();
  const transport::listener_options how{.certificate = *certificate, .tells_users = true};
  auto listening = http_server::listen(at->host, at->port, handler, {}, counted, how);
  if (!listening && any)
    listening = http_server::listen(at->host, 0, handler, {}, counted, how);
  if (!listening)
    return unexpected(listening.error());
  server = std::move(*listening);
  api = *at;
  api.port = server->port();
  return {};
}

controller::controller() = default;

expected<std::unique_ptr<controller>, explained> controller::start(runtime& on, options with) {
  const auto file = read_cluster_file(with.folder);
  if (!file)
    return unexpected(file.error());
  const auto is_known = [](std::string_view name) { return is_worker_name(name) || name == "service"; };
  auto lock = lock_cluster(with.folder);
  if (!lock)
    return unexpected(lock.error());
  const auto known = read_roster(with.folder);
  if (!known)
    return unexpected(known.error());
  auto through = plane::open(on, with.folder / "certificates", "controller", is_known, with.log);
  if (!through)
    return unexpected(through.error());
  std::unique_ptr<controller> made{new controller};
  made->impl_ = std::make_unique<impl>();
  auto& parts = *made->impl_;
  parts.lock = *std::move(lock);
  parts.probe.emplace(with.folder, "controller");
  parts.through = std::move(*through);
  const node_context context{make_system_clock(on.actors()), with.log, random_stream{seed_from_system()},
                             "controller"};
  parts.caller = spawn_caller(on.actors(), context.named("caller"));
  controller_setup setup{
    .cluster = file->id,
    .nodes = {.nodes = file->nodes,
              .workers = with.workers,
              .drained = known->drained,
              .records = known->nodes},
    .save = [folder = with.folder](const roster& content,
                                   const auto& done) { done(write_roster(folder, content)); },
    .refused = parts.through->refused(),
    .probe = parts.probe->is_in_place() ? parts.probe->name() : "",
    .ended = with.ended};
  parts.actor = spawn_controller(on.actors(), context, setup);
  const auto port = parts.through->publish(parts.actor, with.listen);
  if (!port)
    return unexpected(port.error());
  parts.port = *port;

  if (const auto serving = parts.serve_api(with, context); !serving)
    return unexpected(serving.error());
  return made;
}

controller::~controller() {
  impl_->server.reset();
  end_and_wait(impl_->caller); // its answers use the other parts
  end_and_wait(impl_->actor);
}

std::uint16_t controller::port() const {
  return impl_->port;
}

std::string controller::api() const {
  return impl_->api.text();
}

std::string controller::api_url() const {
  return (impl_->api.is_tls ? "https://" : "http://") + api();
}

} // namespace troupe::cluster

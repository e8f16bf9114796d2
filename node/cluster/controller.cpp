// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/controller.hpp"

#include "actors/runtime/shell/caller.hpp"
#include "actors/runtime/shell/clock.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/crypto/random.hpp"
#include "node/api/page_routes.hpp"
#include "node/cluster/controller_actor.hpp"
#include "transport/http/http_server.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/file.h>

namespace troupe::cluster {
namespace {

namespace json = boost::json;
using transport::http_server;

constexpr std::chrono::seconds view_limit{5};
const http_address usual_api{"127.0.0.1", 4080};

std::string_view state_name(node_state of) {
  constexpr std::string_view names[]{"starting", "running", "stopping"};
  return names[static_cast<std::size_t>(of)];
}

json::object to_json(const placement::view& view, const std::string& cluster, std::uint64_t refused) {
  json::array nodes;
  for (const auto& one : view.nodes)
    nodes.push_back(
      {{"name", one.now.name},
       {"state", state_name(one.now.state)},
       {"worker", one.worker},
       {"peer", one.now.peer},
       {"address", one.now.address},
       {"why", one.now.why.empty() && one.worker.empty() ? "no worker has it yet" : one.now.why},
       {"moves", one.moves},
       {"moved_why", one.moved_why}});
  json::array workers;
  for (const auto& one : view.workers)
    workers.push_back({{"name", one.name},
                       {"host", one.host},
                       {"state", !one.present  ? "lost"
                                 : one.drained ? "drained"
                                               : "connected"},
                       {"why", one.gone_why},
                       {"losses", one.losses},
                       {"nodes", one.nodes}});
  return {{"cluster", cluster},
          {"nodes", std::move(nodes)},
          {"workers", std::move(workers)},
          {"connections_refused", refused}};
}

/// The page of the cluster in place of that of a node.
std::vector<guarded_route> cluster_page() {
  auto routes = page_routes();
  std::erase_if(routes, [](const auto& one) { return one.route.path == "/"; });
  const auto page = std::ranges::find(page_files(), "/page/cluster.html", &page_file::path);
  routes.push_back({{"/", serve_file(*page)}, api_guard::host});
  return routes;
}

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

} // namespace

struct controller::impl {
  store::unique_fd lock; ///< held as long as the controller runs
  std::string cluster;
  std::unique_ptr<plane> through;
  caller_handle caller;
  controller_inside actor;
  std::uint16_t port = 0;
  http_address api;
  std::unique_ptr<http_server> server;

  void view(const http_reply& reply) const {
    request_from<placement::view>(
      caller, actor, view_limit, get_view{},
      [this, reply](const placement::view& now) {
        reply(json_response(json::serialize(to_json(now, cluster, through->refused()->count()))));
      },
      [reply](const std::string& why) { reply(http_error(503, why)); });
  }
  http_handler order(worker_order::kind what) const {
    return [actor = actor, what](const http_request& asked, const http_reply& reply) {
      post(actor, worker_order{what, std::string{asked.last_segment()},
                               [reply](const expected<void, explained>& how) {
                                 reply(how ? json_response("{}") : http_error(404, how.error().text));
                               }});
    };
  }
  std::vector<guarded_route> routes() const {
    using kind = worker_order::kind;
    auto all = cluster_page();
    all.push_back({{"/api/v1/cluster", [this](const auto&, const auto& reply) { view(reply); }}});
    all.push_back({{"/api/v1/cluster/drain/*", order(kind::drain), "POST"}});
    all.push_back({{"/api/v1/cluster/resume/*", order(kind::resume), "POST"}});
    all.push_back({{"/api/v1/cluster/kill/*", order(kind::kill), "POST"}});
    all.push_back({{"/api/v1/cluster/balance", order(kind::balance), "POST"}});
    all.push_back({{"/api/v1/cluster/end", order(kind::end), "POST"}});
    return all;
  }
};

controller::controller() = default;

expected<std::unique_ptr<controller>, explained> controller::start(runtime& on, options with) {
  const auto file = read_cluster_file(with.folder);
  if (!file)
    return unexpected(file.error());
  const auto is_known = [](std::string_view name) {
    return name.starts_with("worker-") || name == "service";
  };
  auto lock = lock_cluster(with.folder);
  if (!lock)
    return unexpected(lock.error());
  auto through = plane::open(on, with.folder / "certificates", "controller", is_known, with.log);
  if (!through)
    return unexpected(through.error());
  std::unique_ptr<controller> made{new controller};
  made->impl_ = std::make_unique<impl>();
  auto& parts = *made->impl_;
  parts.lock = *std::move(lock);
  parts.cluster = file->id;
  parts.through = std::move(*through);
  const node_context context{make_system_clock(on.actors()), with.log, random_stream{seed_from_system()},
                             "controller"};
  parts.caller = spawn_caller(on.actors(), context.named("caller"));
  const auto remember = [folder = with.folder](const std::string& worker, bool drained) {
    return write_drained(folder, worker, drained);
  };
  parts.actor = spawn_controller(
    on.actors(), context,
    {file->id, {file->nodes, with.workers, read_drained(with.folder)}, remember, parts.through->refused()});
  const auto port = parts.through->publish(controller_handle{parts.actor}, with.listen);
  if (!port)
    return unexpected(port.error());
  parts.port = *port;

  const bool any = with.api == "auto";
  auto at = any ? expected<http_address, explained>{usual_api} : transport::parse_http_address(with.api);
  if (!at)
    return unexpected(at.error());
  if (!at->loopback())
    return unexpected(
      explained{fmt::format("the API of the controller must be on loopback, not {}", with.api)});
  const auto handler = api_handler(parts.routes(), {at->host, {}});
  auto server = http_server::listen(at->host, at->port, handler);
  if (!server && any)
    server = http_server::listen(at->host, 0, handler);
  if (!server)
    return unexpected(server.error());
  parts.server = std::move(*server);
  parts.api = {at->host, parts.server->port()};
  return made;
}

controller::~controller() {
  impl_->server.reset();
  end_and_wait(impl_->caller); // its answers use the other parts
  ask_to_stop(impl_->actor);
}

std::uint16_t controller::port() const {
  return impl_->port;
}

std::string controller::api() const {
  return impl_->api.text();
}

} // namespace troupe::cluster

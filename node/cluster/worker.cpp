// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/worker.hpp"

#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store/postgres_store.hpp"
#include "actors/runtime/shell/clock.hpp"
#include "messages/crypto/random.hpp"
#include "node/api/api_server.hpp"
#include "node/cluster/cluster_file.hpp"
#include "node/cluster/folder_probe.hpp"
#include "node/cluster/role_actor.hpp"
#include "node/cluster/worker_traces.hpp"
#include "node/config/config_loader.hpp"
#include "node/program.hpp"
#include "node/public/public_port.hpp"
#include "node/public/public_settings.hpp"
#include "node/services.hpp"

#include <fmt/format.h>

#include <cstring>

namespace troupe::cluster {
namespace {

constexpr std::chrono::seconds unresponsive_after{30}; // far more than a busy machine needs
constexpr std::chrono::seconds hand_over_limit{5};
constexpr std::chrono::seconds requests_end_within{4};
/// The worker's own node has no data directory, so an upload that it acknowledged would end with the process.
constexpr const char* keeps_no_files =
  "this is a worker of a cluster, which cannot keep files (give them to a node that has a data directory)";

/// Passes news to actors that are spawned after the parts that report it.
struct worker_news {
  std::mutex guard;
  std::condition_variable place_has_changed;
  worker_address worker;
  role_handle role;
};

/// Where a worker without a store looks for its controller: at the given address, and also at the one in the
/// folder, if that has changed since it has joined, or the given one has never answered.
class controller_finder {
public:
  controller_finder(std::filesystem::path folder, std::string given)
    : folder_(std::move(folder)), last_good_(std::move(given)) {}

  std::string next() {
    constexpr std::chrono::seconds patience{10};
    const auto listed = read_controller_address(folder_);
    const bool has_moved =
      listed_then_ ? listed != *listed_then_ : std::chrono::steady_clock::now() > begun_ + patience;
    return tried_ = has_moved && !listed.empty() && tried_ != listed ? listed : last_good_;
  }
  void joined() {
    last_good_ = tried_;
    listed_then_ = read_controller_address(folder_);
  }

private:
  std::filesystem::path folder_;
  std::string last_good_;
  std::string tried_;
  std::optional<std::string> listed_then_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

/// Empty if nothing says that other machines are part of the cluster.
std::string own_address(const worker::options& with) {
  if (!with.address.empty() && !is_wildcard(with.address))
    return with.address;
  if (!with.accept.host.empty() && !is_wildcard(with.accept.host))
    return with.accept.loopback() ? "" : address_towards(with.accept.host);
  const bool is_local = with.store.empty() || with.store == embedded_store;
  const auto found = address_towards(is_local ? with.controller.host : durable::postgres_host(with.store));
  // A database on this machine may serve others, too.
  return found.empty() && (!is_local || !with.address.empty() || !with.accept.host.empty())
           ? outward_address()
           : found;
}

expected<void, explained> check_addresses(const worker::options& with) {
  const auto& host = with.accept.host;
  if (host.empty() || is_wildcard(host) || with.accept.loopback() || !address_towards(host).empty())
    return {};
  return unexpected(explained{fmt::format(
    "{} is unknown here, or stands for loopback, which other machines cannot dial (give an IP address)",
    host)});
}

/// The settings in FOLDER/node.toml. A whole node has a data directory. The worker's own one, without a name,
/// has none, and takes variables such as TROUPE_NODE_API_TOKEN.
expected<node_config, explained> config_of(const worker::options& with, const std::string& name) {
  config_sources from;
  if (const auto file = with.folder / "node.toml"; std::filesystem::exists(file))
    from.file = file.string();
  from.variables = environment_variables();
  if (!name.empty()) {
    // Without its keys, a whole node would publish in plain text.
    std::erase_if(from.variables, [](const auto& one) { return one.first != "TROUPE_PUBSUB_KEYS"; });
    // A whole node has no API, and would refuse settings whose counterparts are in variables.
    for (const std::string key :
         {"node.api", "node.api_read_token", "node.api_call_token", "node.api_certificate", "node.api_key"})
      from.flags.insert(from.flags.end(), {key, std::string{key == "node.api" ? "off" : ""}});
  }
  auto loaded = load_config(from);
  if (!loaded)
    return unexpected(loaded.error().front());
  auto config = std::move(loaded->config);
  if (const auto port = public_settings_in(config, services())) {
    if (const auto hidden = port->check_hidden({with.folder}); !hidden)
      return unexpected(hidden.error());
    if (!name.empty()) // Only the worker itself has the public port.
      config.services.erase("public.listen");
  }
  if (loaded->origins.at("node.log") == "default")
    config.log = "warn"; // a worker runs many nodes
  // Nobody types the commands again when a node moves.
  if (const auto origin = loaded->origins.find("pubsub.keep_subscriptions");
      origin != loaded->origins.end() && origin->second == "default")
    config.services[origin->first] = true;
  config.data = name.empty() ? "" : (with.folder / "nodes" / name).string();
  auto listen = with.listen;
  if (listen.empty() && !with.address.empty() && loaded->origins.at("node.listen") == "default")
    listen =
      fmt::format("/{}/{}/tcp/0", with.address.find(':') == std::string::npos ? "ip4" : "ip6", with.address);
  if (!listen.empty())
    config.listen = {listen};
  if (config.dial_quic && listen.ends_with("/tcp/0"))
    config.listen.push_back(listen.substr(0, listen.rfind("/tcp/0")) + "/udp/0/quic-v1");
  return config;
}

/// Reads durable.accept_loss, which the worker needs before its durable service starts. A program without
/// kinds lacks that setting, so its variable counts there.
bool accepts_loss(const node_config& config) {
  const auto given = config.services.find("durable.accept_loss");
  return given != config.services.end() ? given->second == setting_value{true}
                                        : durable::accepts_loss_by_variable();
}

} // namespace

struct worker::impl {
  expected<void, explained> open_gateway(runtime& on, const node_context& context);
  expected<void, explained> start_own_node(runtime& on, const node_context& context);
  void start_actors(runtime& on, const node_context& context);
  service metrics_service() const;
  bool is_ready() const;

  options with;
  std::unique_ptr<plane> through;
  std::optional<folder_probe> probe;
  std::shared_ptr<worker_news> news = std::make_shared<worker_news>();
  std::shared_ptr<gateway_link> door; ///< null without a store
  std::string address;                ///< of the gateway
  std::unique_ptr<node> own;
  api_server::options api_settings;
  std::optional<durable::cluster_member> member;
  std::unique_ptr<node_host> nodes;
  std::unique_ptr<public_port> port;
  std::unique_ptr<api_server> api;
  std::atomic<bool> is_joined{false};
  std::atomic<bool> is_leaving{false};
  std::atomic<bool> answered{true};
  std::atomic<std::chrono::steady_clock::time_point> watched_until{};
  std::chrono::steady_clock::time_point probed;
};

expected<void, explained> worker::impl::open_gateway(runtime& on, const node_context& context) {
  const auto shown_host = with.accept.host.empty() || is_wildcard(with.accept.host)
                            ? (with.address.empty() ? "127.0.0.1" : with.address)
                            : with.accept.host;
  door = std::make_shared<gateway_link>(on.actors(), context.named("gateway"), *through);
  return through
    ->publish(door->address(), {with.accept.host.empty() ? shown_host : with.accept.host, with.accept.port})
    .map([&](std::uint16_t bound) {
      address = (with.announce.host.empty() ? http_address{shown_host, bound} : with.announce).text();
    });
}

expected<void, explained> worker::impl::start_own_node(runtime& on, const node_context& context) {
  auto config = config_of(with, "");
  if (!config)
    return unexpected(config.error());
  api_settings = api_server::options_of(*config);
  node::options options{.config = *std::move(config), .log = with.log, .services = {metrics_service()}};
  options.gave_up = [ended = with.ended](const std::string& why) { ended("the worker gave up: " + why); };
  if (!with.store.empty()) {
    const auto expects =
      durable::store_expectation::of(with.folder, through->cluster(), with.takes_new_store);
    const auto records = expects.and_then([&](const auto& noted) {
      return with.store == embedded_store
               ? durable::open_shared_store(with.folder / durable::embedded_store_folder, context.clock)
               : durable::open_postgres_store(
                   with.store, context.clock,
                   [context](const std::string& line) { context.line(log_level::warn, line); },
                   {noted.objection_to_empty(), accepts_loss(options.config)});
    });
    if (const auto opened = records.and_then([&](const auto&) { return open_gateway(on, context); }); !opened)
      return opened;
    const auto changed = [to = news] {
      const std::scoped_lock lock{to->guard};
      post(to->role, place_changed{});
      to->place_has_changed.notify_all();
    };
    options.services.push_back(durable::clustered_service(
      with.kinds.value_or(this_program().kinds),
      {{with.name, 0, address, host_name(), machine_id()}, door, *records, changed, *expects}));
  } else if (const auto of_program = std::ranges::find(services(), durable::service_name, &service::name);
             of_program != services().end()) {
    // Without a store, the worker's own node could keep no actor.
    options.services.push_back(
      {of_program->name, of_program->settings, [](auto&&...) { return std::optional<service_parts>{}; }});
  }
  return node::start(on, std::move(options)).map([&](std::unique_ptr<node> started) {
    own = std::move(started);
    if (door)
      member.emplace(*own);
  });
}

void worker::impl::start_actors(runtime& on, const node_context& context) {
  const auto changed = [to = news] {
    const std::scoped_lock lock{to->guard};
    post(to->worker, nodes_changed{});
  };
  const auto traces =
    std::make_shared<worker_traces>(context, on.traces(), own ? own->links().context.name : "");
  const auto connect_traces = [traces, to = news](const node& started) {
    const std::scoped_lock lock{to->guard};
    traces->serve(started, to->worker);
  };
  nodes = std::make_unique<node_host>(
    on,
    node_host::options{[this](const std::string& name) { return config_of(with, name); }, with.log, changed,
                       member ? std::vector{member->lend()} : std::vector<service>{}, connect_traces});
  worker_setup setup{with.folder, with.name, probe->name(), through.get(), nodes.get()};
  setup.ended = with.ended;
  setup.is_joined = &is_joined;
  setup.traces = traces;
  if (member) {
    setup.controller_address = [seat = *member] {
      const auto place = seat.place();
      const auto* const leader = place.plan->find(place.plan->controller);
      // A second process with the name of a worker waits for its lease.
      return leader == nullptr || place.in_plan() == nullptr ? "" : leader->address;
    };
    setup.own_address = address;
    setup.own_gateway = door->address();
  } else {
    const auto finder = std::make_shared<controller_finder>(with.folder, with.controller.text());
    setup.controller_address = [finder] { return finder->next(); };
    setup.joined = [finder] { finder->joined(); };
    setup.may_have_controller = [folder = with.folder] {
      return probing_processes(folder).contains("controller");
    };
  }
  const std::scoped_lock lock{news->guard};
  news->worker = spawn_worker(on.actors(), context, setup);
  if (own)
    traces->serve(*own, news->worker);
  if (!member)
    return;
  door->set_relay(news->worker);
  const controller_setup controller{
    .cluster = through->cluster(),
    .nodes = {.nodes = {}, .workers = with.workers, .is_shared = with.store == embedded_store},
    .save = nullptr,
    .refused = through->refused(),
    .member = member};
  news->role = spawn_role(on.actors(), context, {controller, door, news->worker, with.ended});
}

service worker::impl::metrics_service() const {
  return {"cluster", {}, [this](const service_links&, const section_values&, const stored_state&) {
            service_parts parts{.save = save_json([] { return "{}"; })};
            parts.metrics = [this] {
              const auto all = nodes->report(); // the API starts after them
              const auto running = std::ranges::count(all, node_state::running, &node_status::state);
              const auto expiry = std::chrono::system_clock::to_time_t(through->credentials().valid_until());
              return std::vector{
                gauge("ready", "1 if /readyz says so", is_ready() ? 1U : 0U),
                gauge("nodes", "whole nodes that this worker should run", all.size()),
                gauge("running_nodes", "whole nodes that run", static_cast<std::uint64_t>(running)),
                gauge("certificate_expiry_timestamp_seconds", "when its certificate ends",
                      static_cast<std::uint64_t>(expiry)),
                counter("refused_connections_total", "connections and workers that it has refused",
                        through->refused()->count())};
            };
            return std::optional{parts};
          }};
}

/// With a store, it does not depend on the controller, as calls of actors do not.
bool worker::impl::is_ready() const {
  if (!member || is_leaving)
    return is_joined && !is_leaving;
  const auto place = member->place();
  const auto* const entry = place.in_plan();
  // No shard has an owner while a new version waits for a lost worker.
  const bool can_answer =
    place.plan->build == 0 || place.plan->owner_of(0) != nullptr || place.plan->find_upgraded() == nullptr;
  return can_answer && entry != nullptr && entry->standing <= durable::standing::other_build &&
         own->links().context.clock->now() < place.lease_until;
}

worker::worker() : impl_(std::make_unique<impl>()) {}

expected<std::unique_ptr<worker>, explained> worker::start(runtime& on, options with) {
  if (const auto at = multiaddr::parse(with.listen); !with.listen.empty() && !at)
    return unexpected(at.error());
  const auto accepts = [has_store = !with.store.empty()](std::string_view name) {
    return has_store ? is_worker_name(name) || name == "service" : name == "controller";
  };
  auto through = plane::open(on, with.folder / "certificates", with.name, accepts, with.log);
  if (!through)
    return unexpected(through.error());
  if (!is_worker_name(with.name))
    return unexpected(explained{fmt::format("{} is not the name of a worker, such as worker-1", with.name)});
  if ((*through)->credentials().valid_until() < std::chrono::system_clock::now())
    return unexpected(
      explained{fmt::format("the certificate of {} has ended (see troupe cluster renew)", with.name)});
  if (const auto usable = check_addresses(with); !usable)
    return unexpected(usable.error());
  with.address = own_address(with);
  const node_context context{make_system_clock(on.actors()), with.log, random_stream{seed_from_system()},
                             with.name};
  std::unique_ptr<worker> started{new worker};
  auto& parts = *started->impl_;
  parts.with = with;
  parts.through = std::move(*through);
  parts.probe.emplace(with.folder, with.name);
  if (!with.store.empty() || with.api != "off")
    if (const auto running = parts.start_own_node(on, context); !running)
      return unexpected(running.error());
  parts.start_actors(on, context);
  if (parts.member) {
    auto port = public_port::start(*parts.own, this_program().webhooks, with.folder);
    if (!port)
      return unexpected(port.error());
    parts.port = *std::move(port);
  }
  if (with.api != "off" && (with.api != "auto" || parts.api_settings.address != "off")) {
    const auto answer_probe = [&parts] {
      parts.watched_until = std::chrono::steady_clock::now() + std::chrono::minutes{1};
      return parts.is_ready() && (!parts.port || parts.port->is_ready());
    };
    auto serving = parts.api_settings;
    if (with.api != "auto") // Otherwise node.api counts.
      serving.address = with.api;
    serving.routes = cluster_routes(parts.own->links().caller, parts.news->worker);
    serving.ready = answer_probe;
    serving.front_page = cluster_page_path;
    serving.cannot_store = keeps_no_files;
    serving.cluster = parts.through->cluster();
    auto api = api_server::start(on, {parts.own.get()}, std::move(serving));
    if (!api)
      return unexpected(api.error());
    parts.api = *std::move(api);
  }
  post(parts.news->worker, api_announced{started->api_url()});
  return started;
}

void worker::hand_over() {
  auto& parts = *impl_;
  parts.is_leaving = true;
  if (!parts.member)
    return;
  parts.member->leave();
  std::unique_lock lock{parts.news->guard};
  parts.news->place_has_changed.wait_for(lock, hand_over_limit, [&] { return parts.member->has_left(); });
}

worker::~worker() {
  auto& parts = *impl_;
  parts.is_leaving = true;
  if (parts.port)
    parts.port->finish(requests_end_within);
  if (parts.api)
    parts.api->finish(requests_end_within);
  parts.api.reset();
  parts.port.reset();
  if (parts.nodes)
    parts.nodes->stop();          // first, so that the actor still answers their last calls
  end_and_wait(parts.news->role); // these two use the other parts
  end_and_wait(parts.news->worker);
  parts.own.reset();
  parts.nodes.reset();
  if (parts.door)
    parts.door->stop();
  const std::scoped_lock lock{parts.news->guard};
  parts.news->worker = worker_address{};
  parts.news->role = role_handle{};
}

bool worker::is_watched() const {
  return std::chrono::steady_clock::now() < impl_->watched_until.load();
}

bool worker::is_responsive() {
  const auto now = std::chrono::steady_clock::now();
  if (impl_->answered.exchange(false)) {
    impl_->probed = now;
    post(impl_->news->worker, probe_worker{&impl_->answered});
  }
  return now - impl_->probed < unresponsive_after;
}

node* worker::own_node() const {
  return impl_->own.get();
}

std::string worker::public_url() const {
  return impl_->port ? impl_->port->url() : "";
}

std::string worker::api_url() const {
  if (!impl_->api)
    return {};
  const auto url = impl_->api->url();
  const auto scheme = url.substr(0, url.rfind('/') + 1);
  auto address = transport::parse_http_address(url.substr(scheme.size())).value();
  if (is_wildcard(address.host) && !impl_->with.announce.host.empty())
    address.host = impl_->with.announce.host;
  else if (is_wildcard(address.host))
    address.host = impl_->with.address.empty() ? outward_address() : impl_->with.address;
  return scheme + address.text();
}

std::vector<std::string> worker::addresses() const {
  if (!impl_->member)
    return {};
  std::vector all{impl_->address};
  const auto plan = impl_->member->place().plan;
  for (const auto& each : plan->members)
    if (!each.address.empty() && each.name != impl_->with.name &&
        (!each.has_loopback_address() || each.machine == machine_id()))
      all.push_back(each.address);
  return all;
}

} // namespace troupe::cluster

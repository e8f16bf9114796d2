// SPDX-License-Identifier: BSD-3-Clause
// Puts the service together: its settings, its store, the program's context, and the parts that its actors
// share.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/flows/flow_check.hpp"
#include "actors/durable/indexes/index_check.hpp"
#include "actors/durable/leases/cluster_interface.hpp"
#include "actors/durable/leases/lease_job.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store/guarded_store.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "actors/durable/store/postgres_store.hpp"
#include "actors/durable/threads/turn_loop.hpp"
#include "actors/durable/threads/usable_cores.hpp"
#include "actors/runtime/state_interface.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

void announce(const worker_state& service, const membership& before, const membership& now) {
  // The router of a client has published the plan itself.
  if (service.settings.link && !service.settings.is_client && before.plan != now.plan)
    for (const auto& router : service.addresses.routers)
      post(router, plan_changed{now.plan});
  if (before.plan != now.plan || before.controller_epoch != now.controller_epoch ||
      before.refusal != now.refusal || before.self.shards != now.self.shards)
    service.settings.changed();
}

/// Opens the store of a data directory, and migrates one that the release 0.3.0 has left. A program that does
/// not fit the store must not migrate it, or the previous program could not start again.
expected<std::shared_ptr<actor_store>, explained>
open_own_store(const std::filesystem::path& folder, const std::vector<kind>& kinds,
               const node_context& context, const std::function<void(const std::string&)>& warn) {
  auto records = open_embedded_store(folder, context.clock, warn);
  if (!records || !needs_migration(folder) || !fit_kinds(kinds, **records))
    return records;
  records->reset();
  context.line(log_level::info, "moving the durable actors to RocksDB, which the release 0.3.0 cannot open");
  if (const auto migrated = migrate_embedded_store(folder); !migrated)
    warn("the migration has failed, and the next start tries it again: " + migrated.error().text);
  return open_embedded_store(folder, context.clock, warn);
}

expected<std::shared_ptr<actor_store>, explained>
open_store(const section_values& with, const std::vector<kind>& kinds, const service_links& links,
           const stored_state& state, std::optional<store_expectation>& expects) {
  const auto& url = with.text("store");
  if (url.empty() && state.directory == nullptr)
    return std::make_shared<memory_store>(links.context.clock);
  // A node that switched silently between its folder and a database would seem to have lost all its actors.
  const auto has = [&](const auto& name) {
    std::error_code ignored;
    return state.directory != nullptr && std::filesystem::exists(state.directory->path() / name, ignored);
  };
  if (!url.empty() && has(embedded_store_folder))
    return unexpected(
      explained{"the data directory has durable actors of its own (copy them to the database with "
                "`durable copy`, and then move its folder `durable` away)"});
  if (url.empty() && !has(embedded_store_folder) && has(store_expectation::file_name))
    return unexpected(
      explained{"the actors of this data directory are in PostgreSQL (give its --store again, "
                "or delete the file store.id to begin anew in the folder)"});
  const auto warn = [context = links.context](const std::string& line) {
    context.line(log_level::warn, line);
  };
  if (url.empty())
    return open_own_store(state.directory->path() / embedded_store_folder, kinds, links.context, warn);
  const auto folder = state.directory != nullptr ? state.directory->path() : std::filesystem::path{};
  return store_expectation::of(folder, {}).and_then([&](store_expectation noted) {
    return open_postgres_store(
      url, links.context.clock, warn,
      {expects.emplace(std::move(noted)).objection_to_empty(), with.flag("accept_loss")});
  });
}

expected<void, catalog_error> check_open_flows(const std::vector<kind>& kinds, actor_store& records,
                                               const node_context& context, bool breaks_flows, bool is_new) {
  if (breaks_flows) {
    context.line(log_level::warn,
                 "durable.break_flows is set, so open flows are not checked. Those that this program breaks "
                 "may become stuck when they wake, and `durable check` finds them now");
    return {};
  }
  if (!is_new)
    return {};
  if (std::ranges::any_of(kinds, &kind::has_flows))
    context.line(log_level::info,
                 "replaying the open flows with this new build (durable.break_flows skips that)");
  return fit_flows(kinds, records).map([&](std::size_t damaged_shards) {
    if (damaged_shards > 0)
      context.line(log_level::warn,
                   "the store is damaged, so not all open flows could be replayed (see `durable check`)");
  });
}

/// Checks that the program may run on this store, and returns the identity of the store, if it needs one.
expected<store_identity, explained> enter_store(std::vector<kind>& kinds, actor_store& records,
                                                const cluster_options& cluster, const std::string& owner,
                                                const node_context& context, bool breaks_flows) {
  if (const auto known = cluster.expects ? cluster.expects->check(records) : expected<void, explained>{};
      !known)
    return unexpected(known.error());
  if (const auto alike = check_releases(records); !alike)
    return unexpected(alike.error());
  if (const auto fit =
        fit_kinds(kinds, records)
          .and_then([&] { return is_new_build(kinds, records); })
          .and_then([&](bool is_new) {
            return check_open_flows(kinds, records, context, breaks_flows, is_new).and_then([&] {
              return fit_indexes(kinds, records, is_new);
            });
          });
      !fit)
    return unexpected<explained>(fit.error());
  // A program that is refused must not have migrated the store, or the previous one could not start again.
  if (const auto migrated = migrate_postgres_store(records); !migrated)
    return unexpected(migrated.error());
  if (const auto resumed =
        cluster.expects ? resume_postgres_store(
                            records, cluster.expects->bookmark_path(cluster.link ? cluster.self.name : ""))
                        : expected<void, explained>{};
      !resumed)
    return unexpected(resumed.error());
  // A worker enters its kinds when it gets shards. Entering newer versions now would lock out the older
  // workers that still serve.
  if (const auto entered =
        cluster.link ? expected<void, catalog_error>{} : enter_kinds(kinds, records, owner);
      !entered)
    return unexpected<explained>(entered.error());
  return cluster.expects ? cluster.expects->settle(records, owner, context) : store_identity{};
}

constexpr std::size_t http_threads_max = 64;
/// With a larger default, a dozen workers could use up the 100 connections that PostgreSQL usually allows.
constexpr std::size_t usual_writers_max = 4;

/// In these settings, 0 stands for a share of the cores.
thread_counts threads_for(const section_values& with, bool has_link) {
  const auto cores = usable_cores();
  const auto given_or = [&](const char* name, std::size_t share, std::size_t least, std::size_t most) {
    return with.number(name) != 0 ? with.number(name) : std::clamp(share, least, most);
  };
  return {.http = given_or("http_threads", cores / 2, 2, 8),
          .handlers = given_or("handler_threads", cores, 1, shard_count),
          .writers = given_or("store_connections", cores / 2, 2, usual_writers_max),
          .routers = has_link ? given_or("routers", cores / 4, 1, 4) : 1};
}

std::string router_name(std::size_t number) {
  return number == 0 ? "router" : fmt::format("router-{}", number + 1);
}

void make_addresses(worker_state& service) {
  const auto& links = service.settings.links;
  const auto address = [&]<class Handle>(Handle& of, const std::string& name) {
    of = spawn_proxy<Handle>(*links.system, links.context.named("durable-" + name + "-address"));
  };
  address(service.addresses.store, "store");
  auto& writers = service.addresses.writers = {service.addresses.store};
  for (std::size_t i = 0; i < service.store->further.size(); ++i)
    address(writers.emplace_back(), fmt::format("writer-{}", i + 2));
  if (std::ranges::any_of(service.settings.kinds, [](const kind& each) { return !each.indexes.empty(); }))
    address(service.addresses.queries, "queries");
  address(service.addresses.keeper, "leases");
  for (std::size_t number = 0; number < service.settings.threads.routers; ++number)
    address(service.addresses.routers.emplace_back(), router_name(number));
  for (std::size_t id = 0; id < service.statuses.size(); ++id)
    address(service.addresses.shards.emplace_back(), fmt::format("shard-{}", id));
}

service_parts parts_of(const worker_pointer& service) {
  service_parts parts;
  // When an actor restarts, so do those behind it. A new store's actor has lost the jobs that the shards wait
  // for, and new shards need the leases that a new keeper claims.
  parts.supervision.plan = strategy::rest_for_one;
  parts.children = {make_store(service, 0), make_shards(service), make_keeper(service)};
  // The first router comes last, so it restarts with any other one, and ends the calls which that one has
  // lost.
  for (auto number = service->addresses.routers.size(); number-- > 0;)
    parts.children.push_back(make_child({router_name(number)}, service->addresses.routers[number],
                                        [service, number](auto& system, const auto& context) {
                                          return spawn_router(system, context, service, number);
                                        }));
  if (service->addresses.queries) // New shards take back the queries that this actor has lost.
    parts.children.insert(parts.children.begin() + 1, make_queries(service));
  for (auto writer = service->addresses.writers.size() - 1; writer > 0; --writer)
    parts.children.insert(parts.children.begin() + 1, make_store(service, writer));
  parts.save = save_json([] { return "{}"; }); // Untrusted peers get an empty snapshot.
  parts.save_for_observers = save_gauges([service] { return metrics_of(*service); });
  parts.metrics = [service] { return metrics_of(*service); };
  parts.routes = durable_routes(service);
  parts.handles = service;
  return parts;
}

expected<surroundings, explained> make_surroundings(const std::vector<kind>& kinds,
                                                    const service_links& links, bool is_simulated) {
  const auto maker = context_of(kinds);
  if (!maker)
    return surroundings{.is_simulated = is_simulated};
  const auto service = links.services.find(maker->section);
  const auto* const values =
    service == links.services.end() ? nullptr : std::any_cast<section_values>(&service->second);
  return make_context(*maker, values).map([&](std::shared_ptr<void> context) {
    return surroundings{std::move(context), maker->type, is_simulated};
  });
}

/// `cluster` has no link if the node runs alone.
expected<std::optional<service_parts>, explained>
make_parts(std::vector<kind> kinds, cluster_options cluster, const std::optional<simulation>& simulated,
           const service_links& links, const section_values& with, const stored_state& state) {
  const auto session = cluster.self.process = links.context.rng.split("durable session").next();
  const auto owner =
    fmt::format("{}-{:016x}", cluster.link ? cluster.self.name : links.context.name, session);
  describe_kinds(kinds, cluster.self);
  for (auto& each : kinds)
    each.takes_other_values = with.flag("break_flows");
  // This comes before the catalog is changed, or a mistake in a setting would lock the previous program out.
  auto around = make_surroundings(kinds, links, simulated.has_value());
  if (!around)
    return unexpected(around.error());
  auto records = cluster.store ? cluster.store : open_store(with, kinds, links, state, cluster.expects);
  if (!records)
    return unexpected(records.error());
  const auto identity =
    simulated ? store_identity{}
              : enter_store(kinds, **records, cluster, owner, links.context, with.flag("break_flows"));
  if (!identity)
    return unexpected(identity.error());
  const auto shards = simulated ? simulated->shards : shard_count;
  shard_options options{0,
                        shards,
                        session,
                        simulated ? simulated->loaded_max : with.number("loaded_max") / shards,
                        std::chrono::seconds{with.number("idle_s")},
                        std::chrono::seconds{with.number("idempotency_s")}};
  options.flow_history = std::chrono::seconds{with.number("flow_history_s")};
  const auto service = std::make_shared<worker_state>(
    worker_settings{.links = links,
                    .kinds = kinds,
                    .simulated = simulated,
                    .self = cluster.self,
                    .owner = owner,
                    .for_shards = options,
                    .task_threads = with.number("task_threads"),
                    .threads = simulated ? thread_counts{.routers = simulated->routers}
                                         : threads_for(with, cluster.link != nullptr),
                    .around = *std::move(around),
                    .link = cluster.link,
                    .changed = cluster.changed,
                    .identity = *identity},
    *std::move(records));
  make_addresses(*service);
  if (simulated)
    watch_for_crashes();
  else
    service->code->crashes.set([shards = service->addresses.shards](const letter& culprit, const auto& hold) {
      for (const auto& each : shards)
        post(each, process_crashed{&culprit, hold});
    });
  return parts_of(service);
}

std::unique_ptr<handler_pool> start_handlers(const worker_settings& settings,
                                             const std::shared_ptr<user_code>& code) {
  if (settings.simulated)
    return nullptr;
  auto pool = std::make_unique<handler_pool>(
    handler_pool::options{settings.threads.handlers,
                          [context = settings.links.context](const std::string& why) {
                            context.line(log_level::error, "a callback has failed: " + why);
                          },
                          code});
  for (auto& loop : code->loops)
    loop.run_on(*pool, *code);
  return pool;
}

} // namespace

worker_state::worker_state(worker_settings fixed, std::shared_ptr<actor_store> records)
  : settings(std::move(fixed)), statuses(settings.for_shards.shards),
    code(std::make_shared<user_code>(settings.kinds, settings.for_shards.shards, settings.around)),
    handlers(start_handlers(settings, code)),
    store(std::make_unique<guarded_store>(std::move(records), settings.threads.writers)),
    cluster(std::make_unique<shared_membership>(
      [this](const membership& before, const membership& now) { announce(*this, before, now); })),
    client(std::make_unique<call_client>(*this)) {}

worker_state::~worker_state() {
  code->crashes.clear();
}

std::optional<service> settings_service(const std::vector<kind>& kinds) {
  const auto maker = context_of(kinds);
  if (!maker || maker->section.empty())
    return std::nullopt;
  return service{maker->section, maker->settings,
                 [](const service_links&, const section_values& values, const stored_state&) {
                   return std::optional{
                     service_parts{.save = save_json([] { return "{}"; }), .handles = values}};
                 }};
}

service durable_service(std::vector<kind> kinds, std::optional<simulation> simulated) {
  const auto store = simulated ? simulated->store : nullptr;
  return clustered_service(std::move(kinds), {{"node"}, nullptr, store}, std::move(simulated));
}

service clustered_service(std::vector<kind> kinds, cluster_options cluster,
                          std::optional<simulation> simulated) {
  using number = std::uint64_t;
  service durable{
    service_name,
    {setting{"store", "URL of a database of PostgreSQL; empty: the data directory", std::string{}}
       .with_flag("URL")
       .as_secret(),
     setting{"loaded_max", "stored actors that stay in memory", number{100'000}}.range(shard_count,
                                                                                       1'000'000'000),
     setting{"idle_s", "seconds after which an actor without messages leaves the memory", number{300}}.range(
       1, 31'536'000),
     setting{"idempotency_s", "seconds for which the answer for an idempotency key is kept",
             number{std::chrono::seconds{answers_kept}.count()}}
       .range(1, 31'536'000),
     setting{"flow_history_s", "seconds for which the message, steps and outcome of an ended flow are kept",
             number{std::chrono::seconds{stories_kept}.count()}}
       .range(0, 315'360'000),
     setting{"handler_threads",
             "handlers that run at the same time, apart from blocked ones; 0: one for each core", number{0}}
       .range(0, shard_count),
     setting{"task_threads",
             "tasks that run at the same time; each kind also gets its share of them while others hang",
             number{16}}
       .range(1, 1'024),
     setting{"http_threads", "threads of the HTTP API, and of the public port; 0: half of the cores (2 to 8)",
             number{0}}
       .range(0, http_threads_max),
     setting{
       "store_connections",
       "connections to PostgreSQL that commit at the same time under load; 0: half of the cores (2 to 4)",
       number{0}}
       .range(0, bookmarks::writers_max),
     setting{"routers",
             "actors that share the traffic with the other processes of a cluster; 0: a quarter of the "
             "cores (1 to 4)",
             number{0}}
       .range(0, shared_routes::routers_max),
     setting{"accept_loss", "use a database that can lose answered calls, such as one without fsync", false},
     setting{"break_flows",
             "start even if this program cannot replay some open flows, which may then become stuck", false}},
    [kinds, cluster, simulated](const service_links& links, const section_values& with,
                                const stored_state& state) {
      return make_parts(kinds, cluster, simulated, links, with, state);
    }};
  durable.check = [kinds](const section_values&) { return check_kinds(kinds); };
  return durable;
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/counter_servers.hpp"

#include "node/cluster/cluster_file.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/process/pause.hpp"
#include "tools/process/source_tree.hpp"
#include "transport/http/http_client.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace troupe::bench {
namespace {

constexpr child_process::seconds server_start_limit{120};

/// The process prints "port NUMBER" when it is ready.
counter_server started(std::vector<std::string> command, counter_server server,
                       std::map<std::string, std::string> environment = {}) {
  auto& process = server.processes.emplace_back(
    std::move(command),
    process_options{.environment = std::move(environment), .directory = {}, .ends_with_parent = true});
  const auto line = process.read_until("port ", server_start_limit);
  if (!line || !line->starts_with("port "))
    throw std::runtime_error{"a server has not started: " + process.output()};
  server.ports = {static_cast<std::uint16_t>(std::stoul(line->substr(line->find(' '))))};
  return server;
}

counter_server start_rival(const char* name, const std::string& folder) {
  return started({"node", in_source_tree("tools/bench/counter_rivals/serve.mjs"), name, folder},
                 {.prefix = "/counter/", .add = "/add", .get = "/get", .closes_idle_connections = true});
}

expected<void, explained> install_rivals(const std::string& name) {
  const auto folder = in_source_tree("tools/bench/" + name);
  if (!std::filesystem::exists(folder))
    return unexpected(explained{"the source tree is not at " + in_source_tree()});
  if (!std::filesystem::exists(folder + "/node_modules/.package-lock.json")) {
    const auto installed = run({"npm", "install", "--no-package-lock", "--ignore-scripts"}, {},
                               {.environment = {}, .directory = folder}, child_process::seconds{900});
    if (installed.code != 0)
      return unexpected(explained{"npm cannot install them: " + installed.output});
  }
  return {};
}

counter_server troupe_paths() {
  return {.prefix = "/api/v1/durable/counter/", .add = "/Add", .get = "/Get"};
}

void wait_for_even_shards(const std::string& folder, std::size_t workers) {
  cli::cluster_options options;
  options.folder = folder;
  cli::cluster_line line{options};
  const auto is_ready = [](const auto& each) {
    return cli::text_in(each.as_object(), "state") == "connected" &&
           cli::number_in(each.as_object(), "shards") > 0U;
  };
  for (const auto until = std::chrono::steady_clock::now() + server_start_limit;;
       pause(std::chrono::milliseconds{100})) {
    const auto status = line.ask();
    if (status && cli::are_shards_in_place(*status) &&
        std::cmp_equal(std::ranges::count_if(status->at("workers").as_array(), is_ready), workers))
      return;
    if (std::chrono::steady_clock::now() > until)
      throw std::runtime_error{"the workers have not taken their shards"};
  }
}

} // namespace

counter_system troupe_workers(const std::string& store, std::size_t workers) {
  const auto start = [=](const std::string& folder) {
    if (const auto made = cluster::make_cluster(folder, 0, workers); !made)
      throw std::runtime_error{made.error().text};
    auto server = troupe_paths();
    for (std::size_t i = 1; i <= workers; ++i)
      server.ports.push_back(
        transport::parse_http_address(
          server.workers.emplace_back(folder, fmt::format("worker-{}", i), store, "bench").address("api"))
          .value()
          .port);
    wait_for_even_shards(folder, workers);
    return server;
  };
  return {"troupe", "postgres", SIZE_MAX, start, workers};
}

const counter_system troupe_counters{"troupe", "embedded", SIZE_MAX, [](const std::string& folder) {
                                       return started({own_path(), "bench", "durable-node", folder},
                                                      troupe_paths());
                                     }};

expected<std::vector<counter_system>, explained> rival_counters() {
  if (const auto installed = install_rivals("counter_rivals"); !installed)
    return unexpected(installed.error());
  // workerd keeps three files open for each object, so it gets fewer.
  return std::vector<counter_system>{
    {"workerd", "sqlite", 1'000, [](const std::string& data) { return start_rival("workerd", data); }},
    {"restate", "rocksdb", 10'000, [](const std::string& data) { return start_rival("restate", data); }}};
}

expected<counter_system, explained> restate_flows() {
  return install_rivals("counter_rivals").map([] {
    return counter_system{"restate", "rocksdb", 0, std::bind_front(start_rival, "restate")};
  });
}

expected<counter_system, explained> dbos_flows(const std::string& database_url) {
  const auto start = [database_url](const std::string&) {
    return started({"node", in_source_tree("tools/bench/flow_rivals/dbos_adder.mjs")}, {},
                   {{"DATABASE_URL", database_url}, {"NODE_ENV", "production"}});
  };
  return install_rivals("flow_rivals").map([&] { return counter_system{"dbos", "postgres", 0, start}; });
}

expected<counter_system, explained> temporal_flows() {
  if (run({"temporal", "--version"}).code != 0)
    return unexpected(explained{"the program temporal is not on the PATH"});
  return install_rivals("flow_rivals").map([] {
    return counter_system{"temporal", "sqlite", 0, std::bind_front(start_rival, "temporal")};
  });
}

} // namespace troupe::bench

// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/counter_servers.hpp"

#include "tools/bench/node_process.hpp"
#include "tools/process/source_tree.hpp"

#include <filesystem>

namespace troupe::bench {
namespace {

constexpr child_process::seconds server_start_limit{120};
const process_options until_parent_ends{.environment = {}, .directory = {}, .ends_with_parent = true};

/// The process prints "port NUMBER" when it is ready.
counter_server started(std::vector<std::string> command, counter_server server) {
  auto& process = server.processes.emplace_back(std::move(command), until_parent_ends);
  const auto line = process.read_until("port ", server_start_limit);
  if (!line || !line->starts_with("port "))
    throw std::runtime_error{"a server has not started: " + process.output()};
  server.port = static_cast<std::uint16_t>(std::stoul(line->substr(line->find(' '))));
  return server;
}

counter_server start_rival(const char* name, const std::string& folder) {
  return started({"node", in_source_tree("tools/bench/counter_rivals/serve.mjs"), name, folder},
                 {.prefix = "/counter/", .add = "/add", .get = "/get"});
}

} // namespace

const counter_system troupe_counters{
  "troupe", "embedded", SIZE_MAX, [](const std::string& folder) {
    return started({own_path(), "bench", "durable-node", folder},
                   {.prefix = "/api/v1/durable/counter/", .add = "/Add", .get = "/Get"});
  }};

expected<std::vector<counter_system>, explained> rival_counters() {
  const auto folder = in_source_tree("tools/bench/counter_rivals");
  if (!std::filesystem::exists(folder))
    return unexpected(explained{"the source tree is not at " + in_source_tree()});
  if (!std::filesystem::exists(folder + "/node_modules/.package-lock.json")) {
    const auto installed = run({"npm", "install", "--no-package-lock", "--ignore-scripts"}, {},
                               {.environment = {}, .directory = folder}, child_process::seconds{900});
    if (installed.code != 0)
      return unexpected(explained{"npm cannot install them: " + installed.output});
  }
  // workerd keeps three files open for each object, so it gets fewer.
  return std::vector<counter_system>{
    {"workerd", "sqlite", 1'000, [](const std::string& data) { return start_rival("workerd", data); }},
    {"restate", "rocksdb", 10'000, [](const std::string& data) { return start_rival("restate", data); }}};
}

} // namespace troupe::bench

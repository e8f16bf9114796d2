// SPDX-License-Identifier: BSD-3-Clause
// `troupe cluster init`, `status`, `drain`, `resume`, `balance`, `kill` and `call` (docs/cluster.md).
#include "node/cluster/cluster_client.hpp"
#include "node/cluster/controller.hpp"
#include "node/node.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr std::size_t usual_nodes = 4;
constexpr std::chrono::seconds drain_limit{60};
constexpr std::chrono::milliseconds ask_again_every{50};
constexpr std::chrono::seconds kill_limit{20};     // a silent worker is lost after five seconds
constexpr std::chrono::seconds failover_limit{10}; // for a call whose node is moving

void print_status(const json::object& now) {
  std::cout << fmt::format("{:<12}{:<12}{:<7}{}\n", "worker", "state", "nodes", "host");
  for (const auto& each : now.at("workers").as_array()) {
    const auto& one = each.as_object();
    std::cout << fmt::format("{:<12}{:<12}{:<7}{}\n", text_in(one, "name"), text_in(one, "state"),
                             one.at("nodes").to_number<std::size_t>(), text_in(one, "host"));
  }
  std::cout << fmt::format("\n{:<12}{:<12}{:<12}{}\n", "node", "state", "worker",
                           "address, or why it does not run");
  for (const auto& each : now.at("nodes").as_array()) {
    const auto& one = each.as_object();
    const auto why = text_in(one, "why");
    const auto moved = text_in(one, "moved_why");
    std::cout << fmt::format("{:<12}{:<12}{:<12}{}{}\n", text_in(one, "name"), text_in(one, "state"),
                             text_in(one, "worker"), why.empty() ? text_in(one, "address") : why,
                             moved.empty() ? std::string{} : fmt::format(" (moved, as {})", moved));
  }
}

/// Whether another worker can take the nodes of this one.
bool can_drain(const json::object& now, const std::string& name) {
  return nodes_of(now, name).value_or(0) == 0 ||
         std::ranges::any_of(now.at("workers").as_array(), [&](const auto& each) {
           const auto& one = each.as_object();
           return text_in(one, "name") != name && text_in(one, "state") == "connected";
         });
}

void wait_a_moment() {
  pause(ask_again_every);
}

/// How many nodes of the worker do not run elsewhere yet. Those that could not start before only have to
/// move.
std::size_t left_to_move(const json::object& before, const json::object& now, const std::string& worker) {
  std::set<std::string> moving;
  for (const auto& each : before.at("nodes").as_array())
    if (const auto& one = each.as_object(); text_in(one, "worker") == worker && text_in(one, "why").empty())
      moving.insert(text_in(one, "name"));
  return static_cast<std::size_t>(std::ranges::count_if(now.at("nodes").as_array(), [&](const auto& each) {
    const auto& one = each.as_object();
    return text_in(one, "worker") == worker ||
           (moving.contains(text_in(one, "name")) && text_in(one, "state") != "running");
  }));
}

std::size_t losses_of(const json::object& now, const std::string& worker) {
  for (const auto& each : now.at("workers").as_array())
    if (text_in(each.as_object(), "name") == worker)
      return each.at("losses").to_number<std::size_t>();
  return 0;
}

} // namespace

int run_cluster_init(const cluster_options& options) {
  const bool is_new = !fs::exists(fs::path{options.folder} / "cluster.json");
  const auto nodes = options.nodes.value_or(is_new ? usual_nodes : 0);
  const auto made = cluster::make_cluster(options.folder, nodes, options.workers).and_then([&] {
    return cluster::read_cluster_file(options.folder);
  });
  if (!made)
    return cluster_failed(made.error().text);
  const auto other_folder =
    options.folder == cluster_options{}.folder ? std::string{} : " --folder " + options.folder;
  std::cout << fmt::format("{} has {} nodes, and certificates for {} workers ({}: troupe cluster up{})\n",
                           options.folder, made->nodes.size(), options.workers,
                           is_new ? "start it with" : "new nodes run from the next start", other_folder);
  return exit_ok;
}

int run_cluster_status(const cluster_options& options) {
  const auto now = ask_controller(options);
  if (!now)
    return cluster_failed(now.error().text);
  if (options.json)
    std::cout << json::serialize(*now) << '\n';
  else
    print_status(*now);
  return running_nodes(*now) == now->at("nodes").as_array().size() ? exit_ok : exit_partial;
}

int run_cluster_drain(const cluster_options& options) {
  const auto before = ask_controller(options);
  if (!before)
    return cluster_failed(before.error().text);
  if (!can_drain(*before, options.name))
    return cluster_failed(
      fmt::format("no other worker can take the nodes of {} (start one, or resume one)", options.name));
  if (const auto done = ask_controller(options, "POST", "/drain/" + options.name); !done)
    return cluster_failed(done.error().text);
  progress_line shown{options.name, 0};
  const auto until = std::chrono::steady_clock::now() + drain_limit;
  while (std::chrono::steady_clock::now() < until) {
    const auto now = ask_controller(options);
    if (!now)
      return cluster_failed(now.error().text);
    const auto left = left_to_move(*before, *now, options.name);
    if (left == 0) {
      shown.end();
      std::cout << fmt::format("{0} has no nodes now, and gets none until: troupe cluster resume {0}\n",
                               options.name);
      return exit_ok;
    }
    shown.say(fmt::format("{} nodes left", left));
    wait_a_moment();
  }
  return cluster_failed(
    fmt::format("not all nodes of {} run elsewhere (see troupe cluster status)", options.name));
}

int run_cluster_resume(const cluster_options& options) {
  const auto done = ask_controller(options, "POST", "/resume/" + options.name);
  return done ? exit_ok : cluster_failed(done.error().text);
}

int run_cluster_balance(const cluster_options& options) {
  const auto done = ask_controller(options, "POST", "/balance");
  return done ? exit_ok : cluster_failed(done.error().text);
}

int run_cluster_kill(const cluster_options& options) {
  const auto before = ask_controller(options);
  const auto done = before ? ask_controller(options, "POST", "/kill/" + options.name) : before;
  if (!done)
    return cluster_failed(done.error().text);
  const auto until = std::chrono::steady_clock::now() + kill_limit;
  while (std::chrono::steady_clock::now() < until) {
    const auto now = ask_controller(options);
    if (!now)
      return cluster_failed(now.error().text);
    if (losses_of(*now, options.name) > losses_of(*before, options.name)) // it may be back already
      return exit_ok;
    wait_a_moment();
  }
  return cluster_failed(fmt::format("{} has not ended (see troupe cluster status)", options.name));
}

int run_cluster_call(const cluster_options& options) {
  const auto at = find_controller(options);
  if (!at)
    return cluster_failed(at.error().text);
  runtime shared{1, cluster::configure};
  const auto client = cluster::client::connect(shared, fs::path{options.folder} / "certificates", at->listen);
  if (!client)
    return cluster_failed(client.error().text);
  const auto call_once = [&] {
    return ask<cluster::call_result>(
      [&](auto done) { (*client)->execute(options.name, options.words, done); });
  };
  const auto until = std::chrono::steady_clock::now() + failover_limit;
  auto told = call_once();
  while (!told && told.error().code == wire::ClusterFailure::not_running &&
         std::chrono::steady_clock::now() < until) {
    wait_a_moment();
    told = call_once();
  }
  if (!told)
    return cluster_failed(told.error().text);
  std::cout << *told << (told->empty() ? "" : "\n");
  return exit_ok;
}

} // namespace troupe::cli

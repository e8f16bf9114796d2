// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/cluster_status.hpp"

#include "actors/durable/api/limits.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace troupe::cluster {
namespace {

using boost::json::object;

object node_json(const placement::node_view& node) {
  constexpr std::array states{"starting", "running", "stopping"};
  return {{"name", node.now.name},
          {"state", states.at(static_cast<std::size_t>(node.now.state))},
          {"worker", node.worker},
          {"peer", node.now.peer},
          {"address", node.now.address},
          {"why", node.now.why.empty() && node.worker.empty() ? "no worker has it yet" : node.now.why},
          {"moves", node.moves},
          {"moved_why", node.moved_why}};
}

object worker_json(const placement::worker_view& worker, const cluster_view& view) {
  const auto connection = view.connections.find(worker.name);
  const bool is_connected = connection != view.connections.end();
  return {{"name", worker.name},
          {"host", worker.host},
          {"state", !worker.present  ? "lost"
                    : worker.drained ? "drained"
                                     : "connected"},
          {"why", worker.present ? worker.warning : worker.gone_why},
          {"losses", worker.losses},
          {"nodes", worker.nodes},
          {"process", is_connected ? fmt::format("{:016x}", connection->second.process) : ""},
          {"api", is_connected ? connection->second.api : ""}};
}

void add_standing(object& worker, const durable::member& entry, const durable::membership& place) {
  const auto say = [&](const char* state, const char* why) {
    if (state != nullptr)
      worker["state"] = state;
    worker["why"] = why;
  };
  const auto note = std::ranges::find(place.live, entry.name, &durable::member::name);
  worker["host"] = entry.host;
  worker["address"] = entry.address;
  worker["kinds"] = entry.kinds;
  worker["stopped"] = entry.standing == durable::standing::ended;
  worker["shards"] = note == place.live.end() ? 0 : note->shards;
  worker["planned_shards"] = place.plan->shards_of(entry.name);
  switch (entry.standing) {
  case durable::standing::active:
    if (entry.is_unstable)
      say(nullptr,
          "it keeps crashing, so it gets no shards for a while unless no other worker can take them");
    break;
  case durable::standing::other_build:
    if (worker["state"] != "lost")
      say(nullptr, entry.keeps_shards
                     ? "it still has the old version, and keeps only its own shards"
                     : "its kinds or its release differ from those in use, so it only passes calls on");
    break;
  case durable::standing::cut_off:
    say("cut-off", entry.has_loopback_address()
                     ? "it does not reach all other workers (see their logs; on several machines, its "
                       "address must not be on loopback)"
                     : "it does not reach all other workers (see their logs, and check its address)");
    break;
  case durable::standing::leaving:
    say("leaving", "");
    break;
  case durable::standing::incompatible:
    say("lost", "it runs another release of troupe than the controller");
    break;
  case durable::standing::lost:
    say("lost", "its lease has ended");
    break;
  case durable::standing::ended:
    say("lost", "it has been stopped");
    break;
  }
}

/// The controller's own note in `live` is as old as its last round that has succeeded.
std::string commit_trouble(const durable::membership& place) {
  for (const auto& each : place.live)
    if (!each.store_trouble.empty())
      return each.store_trouble;
  return place.self.store_trouble;
}

/// Says what another version waits for. Empty if none waits.
std::string pending_upgrade(const durable::membership& place, time_point now) {
  const auto* const upgraded = place.plan->find_upgraded();
  std::vector<std::string> holders;
  for (const auto& each : place.plan->members)
    if (const auto until = place.awaited_until.find(each.name); place.plan->holds_build(each))
      holders.push_back(
        until == place.awaited_until.end()
          ? each.name
          : fmt::format("{} (lost, and awaited for at most {} s more)", each.name,
                        std::max(until->second - now, duration::zero()) / std::chrono::seconds{1}));
  if (upgraded == nullptr || holders.empty())
    return {};
  return fmt::format(
    "the version of {} ({}) waits for {}: stop, drain or remove each, or give up the way back with "
    "`cluster upgrade --now`",
    upgraded->name, upgraded->kinds, fmt::join(holders, ", "));
}

} // namespace

std::string status_json(const cluster_view& view) {
  object status{{"cluster", view.id}};
  auto& nodes = status["nodes"].emplace_array();
  for (const auto& each : view.nodes.nodes)
    nodes.push_back(node_json(each));
  std::map<std::string, object> workers;
  for (const auto& each : view.nodes.workers)
    workers[each.name] = worker_json(each, view);
  if (const auto& place = view.place) {
    std::uint64_t held = 0;
    for (const auto& entry : place->plan->members) {
      auto& worker = workers[entry.name];
      if (worker.empty()) {
        worker = worker_json({entry.name, entry.host}, view);
        worker["state"] = "joining";
      }
      add_standing(worker, entry, *place);
      if (worker["state"] != "lost")
        held += std::min(worker["shards"].to_number<std::uint64_t>(),
                         worker["planned_shards"].to_number<std::uint64_t>());
    }
    status["controller"] = place->self.name;
    status["shards"] = place->plan->build == 0 && place->self.build == 0 ? 0 : durable::shard_count;
    status["shards_in_place"] = view.is_store_away ? 0 : held;
    status["upgrade"] = pending_upgrade(*place, view.now);
    status["build"] = fmt::format("{:016x}", place->plan->build);
    status["commits_fail"] = !commit_trouble(*place).empty();
  }
  auto& listed = status["workers"].emplace_array();
  for (auto& [name, worker] : workers)
    listed.push_back(std::move(worker));
  status["connections_refused"] = view.connections_refused;
  const auto trouble = view.place ? commit_trouble(*view.place) : "";
  status["trouble"] = !trouble.empty() ? trouble
                      : view.is_store_away
                        ? "the controller does not reach the store, or cannot write to it (its log says why)"
                        : view.save_error;
  return boost::json::serialize(status);
}

} // namespace troupe::cluster

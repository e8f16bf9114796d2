// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/placement.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::cluster {
namespace {

constexpr timer_id settle_timer{1};
constexpr std::size_t peers_told = 3; // enough for a node that starts to find all others

} // namespace

placement::placement(options how) : is_(std::move(how)) {
  for (const auto& name : is_.nodes)
    nodes_[name].now.name = name;
}

void placement::start(time_point) {
  effects_.push(arm{settle_timer, is_.workers > 0 ? is_.settle_max : is_.settle});
}

void placement::expire(timer_id, time_point) {
  settled_ = true;
  place_all();
}

std::string placement::handle(const joined& one, time_point now) {
  if (!workers_.contains(one.worker) && workers_.size() >= workers_max)
    return fmt::format("this cluster has had {} workers already: restart the controller", workers_max);
  workers_[one.worker] = {.host = one.host, .losses = workers_[one.worker].losses};
  for (const auto& each : one.nodes) {
    const auto known = nodes_.find(each.name);
    if (known == nodes_.end() || each.state != node_state::running)
      continue;
    // It went on running the node while it was not connected, so nobody else can have started it.
    auto& place = known->second;
    if (place.worker != one.worker && place.now.state != node_state::running) {
      place.worker = one.worker;
      place.moved_why.clear(); // after all, it has not moved
    }
  }
  const auto present = std::ranges::count_if(workers_, [](const auto& each) { return each.second.present; });
  settled_ |= is_.workers > 0 && static_cast<std::size_t>(present) >= is_.workers;
  handle(reported{one.worker, one.nodes}, now);
  place_all();
  give_orders(one.worker, true);
  return {};
}

void placement::handle(const reported& news, time_point) {
  for (const auto& each : news.nodes)
    if (const auto known = nodes_.find(each.name);
        known != nodes_.end() && known->second.worker == news.worker) {
      if (!each.why.empty() && each.why != known->second.now.why)
        effects_.push(note{note::level::warn,
                           fmt::format("{} does not run on {}: {}", each.name, news.worker, each.why)});
      known->second.now = each;
    }
  for (const auto& [name, one] : workers_)
    if (one.peers < peers_told) // so that the first nodes hear of each other
      give_orders(name, false);
}

void placement::handle(const left& one, time_point) {
  const auto known = workers_.find(one.worker);
  if (known == workers_.end())
    return;
  known->second.present = false;
  ++known->second.losses;
  known->second.gone_why = one.why;
  known->second.ordered.clear();
  effects_.push(note{note::level::warn, fmt::format("{} is lost: {}", one.worker, one.why)});
  for (auto& [name, place] : nodes_)
    if (place.worker == one.worker)
      place.now = {name, node_state::starting, place.now.peer, {}, "its worker is lost"};
  place_all();
}

void placement::handle(const drain& order, time_point) {
  if (workers_.contains(order.worker))
    is_.drained.insert(order.worker);
  place_all();
}

void placement::handle(const resume& order, time_point) {
  is_.drained.erase(order.worker);
  place_all();
}

void placement::handle(balance, time_point) {
  for (;;) {
    const auto to = least_loaded();
    const auto from = std::ranges::max_element(
      workers_, {}, [&](const auto& one) { return one.second.present ? load_of(one.first) : 0; });
    if (to.empty() || load_of(from->first) <= load_of(to) + 1)
      return place_all();
    const auto node =
      std::ranges::find_if(nodes_, [&](const auto& one) { return one.second.worker == from->first; });
    move(node->second, to, from->first + " had more nodes");
  }
}

void placement::move(node_view& node, const std::string& to, const std::string& why) {
  if (!node.worker.empty()) {
    node.moved_why = why;
    ++node.moves;
  }
  node.worker = to;
  node.now = {node.now.name, node_state::starting, node.now.peer};
}

/// Moves the nodes that are nowhere, or at a worker that is gone or drained.
void placement::place_all() {
  if (!settled_)
    return;
  for (auto& [name, place] : nodes_) {
    const auto at = workers_.find(place.worker);
    if (at != workers_.end() && at->second.present && !is_drained(place.worker))
      continue;
    const auto to = least_loaded();
    if (to.empty())
      continue; // it stays where it is until there is another worker
    move(place, to,
         place.worker + (at != workers_.end() && at->second.present ? " was drained" : " was lost"));
  }
  for (const auto& [name, one] : workers_)
    give_orders(name, false);
}

std::string placement::least_loaded() const {
  std::string best;
  std::size_t least = 0;
  for (const auto& [name, one] : workers_)
    if (one.present && !is_drained(name))
      if (const auto load = load_of(name); best.empty() || load < least) {
        best = name;
        least = load;
      }
  return best;
}

std::size_t placement::load_of(const std::string& worker) const {
  return static_cast<std::size_t>(
    std::ranges::count_if(nodes_, [&](const auto& one) { return one.second.worker == worker; }));
}

/// Tells the worker which nodes it should run, if that has changed.
void placement::give_orders(const std::string& to, bool again) {
  auto& one = workers_.at(to);
  if (!one.present)
    return;
  orders made{to, {}, {}};
  for (const auto& [name, place] : nodes_) {
    if (place.worker == to)
      made.nodes.push_back(name);
    if (place.now.state == node_state::running && made.peers.size() < peers_told)
      made.peers.push_back(place.now.address);
  }
  if (!again && made.nodes == one.ordered && made.peers.size() <= one.peers)
    return;
  one.ordered = made.nodes;
  one.peers = made.peers.size();
  effects_.push(std::move(made));
}

placement::view placement::snapshot() const {
  view made;
  for (const auto& [name, place] : nodes_)
    made.nodes.push_back(place);
  for (const auto& [name, one] : workers_)
    made.workers.push_back(
      {name, one.host, one.present, is_drained(name), one.gone_why, load_of(name), one.losses});
  return made;
}

std::string placement::worker_of(const std::string& node) const {
  const auto known = nodes_.find(node);
  return known == nodes_.end() || known->second.now.state != node_state::running ? std::string{}
                                                                                 : known->second.worker;
}

} // namespace troupe::cluster

// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/placement.hpp"

#include "node/cluster/addresses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace troupe::cluster {
namespace {

constexpr timer_id settle_timer{1};
constexpr timer_id groups_timer{2};
constexpr std::chrono::seconds groups_known_after{3}; // a worker looks at the groups of its nodes each second
constexpr std::size_t peers_told = 3; // enough for a node that starts to find all others

} // namespace

placement::placement(options how) : is_(std::move(how)), saved_{is_.records, is_.drained} {
  for (const auto& [name, record] : std::exchange(is_.records, {}))
    enter(name, record);
  for (const auto& name : is_.nodes)
    enter(name);
}

/// Does nothing if the node has a record already.
void placement::enter(const std::string& node, const node_record& record) {
  if ((record.is_removed || nodes_.size() < nodes_max) && is_.records.emplace(node, record).second &&
      !record.is_removed)
    nodes_[node].now = {node, node_state::starting, record.peer};
}

void placement::start(time_point) {
  effects_.push(arm{settle_timer, is_.workers > 0 ? is_.settle_max : is_.settle});
}

void placement::expire(timer_id timer, time_point) {
  (timer == groups_timer ? knows_groups_ : settled_) = true;
  place_all();
}

// ---- what workers say

std::string placement::handle(const joined& one, time_point now) {
  if (!workers_.contains(one.worker) && workers_.size() >= workers_max)
    return fmt::format("this cluster has had {} workers already: restart the controller", workers_max);
  auto& worker = workers_[one.worker];
  worker = {one.host, one.machine, one.probe, one.stored, {}, true, false, {}, worker.losses, worker.load};
  for (const auto& [name, record] : one.records)
    enter(name, record);
  for (const auto& name : one.listed)
    enter(name);
  for (const auto& each : one.nodes) {
    const auto known = nodes_.find(each.name);
    if (known == nodes_.end() || each.state != node_state::running)
      continue;
    // It went on running the node while it was not connected, so nobody else can have started it.
    auto& place = known->second;
    const bool is_same = place.now.peer.empty() || place.now.peer == each.peer;
    if (place.worker != one.worker && place.now.state != node_state::running && is_same) {
      assign(place, one.worker);
      place.moved_why.clear(); // after all, it has not moved
    }
  }
  const auto present = std::ranges::count_if(workers_, [](const auto& each) { return each.second.present; });
  settled_ |= is_.workers > 0 && static_cast<std::size_t>(present) >= is_.workers;
  handle(reported{one.worker, one.nodes}, now);
  give_orders(one.worker, true);
  return {};
}

void placement::handle(const reported& news, time_point) {
  workers_.at(news.worker).probes = news.probes;
  for (const auto& each : news.nodes)
    take_status(news.worker, each);
  std::erase_if(nodes_, [&](const auto& named) {
    return named.second.is_removed && named.second.worker == news.worker &&
           std::ranges::count(news.nodes, named.first, &node_status::name) == 0;
  });
  for (const auto& [name, place] : nodes_)
    update_holders(place);
  place_all();
}

void placement::take_status(const std::string& worker, const node_status& status) {
  const auto known = nodes_.find(status.name);
  if (known == nodes_.end() || known->second.worker != worker || known->second.is_removed)
    return;
  auto& place = known->second;
  auto& record = is_.records.at(status.name);
  if (!status.why.empty() && status.why != place.now.why)
    effects_.push(
      note{note::level::warn, fmt::format("{} does not run on {}: {}", status.name, worker, status.why)});
  const auto group =
    status.group.empty() && status.state != node_state::running ? place.now.group : status.group;
  // The copies of workers that are away, or do not find this one's probe, are out of date from now on.
  if (status.state == node_state::running && place.now.state != node_state::running)
    record.holders.clear();
  if (group != place.now.group || (status.state == node_state::running && place.now.state != status.state)) {
    knows_groups_ = false;
    effects_.push(arm{groups_timer, groups_known_after});
  }
  place.now = status;
  place.now.group = group;
  if (status.failures >= failures_max)
    place.failed_on.insert(worker);
  if (status.state == node_state::running && record.peer.empty())
    record.peer = status.peer;
  place.now.peer = record.peer;
  if (status.state != node_state::running)
    return;
  // So the fault was with those workers, and not with the node.
  for (const auto& name : std::exchange(place.failed_on, {}))
    if (const auto failed = workers_.find(name); failed != workers_.end())
      failed->second.is_failing = name != worker;
}

void placement::update_holders(const known_node& node) {
  if (is_.is_shared || node.is_removed || is_.records.at(node.now.name).peer.empty())
    return;
  auto& holders = is_.records.at(node.now.name).holders;
  const bool runs = node.now.state == node_state::running;
  if (runs)
    holders.insert(node.worker);
  for (const auto& holder : runs ? std::set{node.worker} : holders)
    if (const auto known = workers_.find(holder); known != workers_.end() && known->second.present)
      for (const auto& [name, other] : workers_) {
        const auto found = other.probes.find(known->second.probe);
        if (found != other.probes.end() && found->second)
          holders.insert(name);
        else if (found != other.probes.end() && runs)
          holders.erase(name);
      }
}

void placement::handle(const left& one, time_point) {
  const auto known = workers_.find(one.worker);
  if (known == workers_.end())
    return;
  known->second.present = false;
  ++known->second.losses;
  known->second.gone_why = one.why;
  effects_.push(note{note::level::warn, fmt::format("{} is lost: {}", one.worker, one.why)});
  std::erase_if(
    nodes_, [&](const auto& named) { return named.second.is_removed && named.second.worker == one.worker; });
  for (auto& [name, place] : nodes_)
    if (place.worker == one.worker)
      place.now = {name, node_state::starting, place.now.peer, {}, "its worker is lost", 0, place.now.group};
  place_all();
}

// ---- what the operator wants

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
  for (bool has_moved = true; std::exchange(has_moved, false);)
    for (auto& [name, place] : nodes_) {
      const auto from = workers_.find(place.worker);
      const auto to = best_worker(place);
      if (from == workers_.end() || to.empty() || place.is_removed || workers_.at(to).is_failing ||
          place.failed_on.contains(to) || workers_.at(to).load + 1 >= from->second.load ||
          other_voters(to, place) > other_voters(place.worker, place))
        continue;
      move(place, to, from->first + " had more nodes");
      has_moved = true;
    }
  place_all();
}

std::string placement::handle(const add& order, time_point) {
  if (const auto valid = check_node_name(order.node); !valid)
    return valid.error().text;
  if (nodes_.contains(order.node))
    return fmt::format("there is a node {} already", order.node);
  if (nodes_.size() >= nodes_max)
    return fmt::format("a cluster has at most {} nodes", nodes_max);
  is_.records.erase(order.node);
  for (auto& [name, worker] : workers_)
    if (!worker.present) // it may never come back
      worker.stored.erase(order.node);
  enter(order.node);
  place_all();
  return {};
}

std::string placement::handle(const remove& order, time_point) {
  const auto known = nodes_.find(order.node);
  if (known == nodes_.end() || known->second.is_removed)
    return fmt::format("there is no node {} (see troupe cluster status)", order.node);
  is_.records[order.node] = {.is_removed = true};
  auto& place = known->second;
  place.is_removed = true;
  place.now.state = node_state::stopping;
  const auto worker = workers_.find(place.worker);
  if (worker != workers_.end())
    --worker->second.load;
  if (worker == workers_.end() || !worker->second.present)
    nodes_.erase(known);
  place_all();
  return {};
}

void placement::handle(const forget& order, time_point) {
  workers_.erase(order.worker);
  is_.drained.erase(order.worker);
  for (auto& [name, place] : nodes_)
    if (place.worker == order.worker)
      place.worker.clear();
  place_all();
}

void placement::handle(saved done, time_point) {
  saved_ = std::move(done.content);
  place_all();
}

// ---- decisions

void placement::assign(known_node& node, const std::string& to) {
  if (const auto before = workers_.find(node.worker); before != workers_.end())
    --before->second.load;
  node.worker = to;
  ++workers_.at(to).load;
}

void placement::move(known_node& node, const std::string& to, const std::string& why) {
  if (!node.worker.empty()) {
    node.moved_why = why;
    ++node.moves;
  }
  assign(node, to);
  node.now = {.name = node.now.name, .peer = node.now.peer, .group = node.now.group};
}

/// Moves the nodes that are nowhere, or at a worker that is gone, is drained, or cannot start them.
void placement::place_all() {
  if (!settled_)
    return;
  for (auto& [name, place] : nodes_) {
    const auto at = workers_.find(place.worker);
    const bool is_there = at != workers_.end() && at->second.present;
    const bool fails = place.failed_on.contains(place.worker);
    if (place.is_removed || (is_there && !fails && !is_drained(place.worker)))
      continue;
    const auto to = best_worker(place);
    if (to.empty() || (is_there && place.failed_on.contains(to)))
      continue; // it stays where it is until there is another worker
    move(place, to,
         place.worker + (!is_there ? " was lost"
                         : fails   ? " could not start it"
                                   : " was drained"));
  }
  spread_voters();
  for (const auto& [name, one] : workers_)
    give_orders(name, false);
}

/// Moves at most one voter of each group, and only while all its other voters run. A node that is about
/// to start may be a voter, too.
void placement::spread_voters() {
  const auto is_about_to_start = [](const known_node& one) {
    return one.now.state == node_state::starting && one.now.why.empty() && !one.worker.empty();
  };
  if (!knows_groups_ || std::ranges::any_of(nodes_ | std::views::values, is_about_to_start))
    return;
  std::map<std::string, std::vector<known_node*>> groups;
  for (auto& [name, place] : nodes_)
    if (!place.now.group.empty() && !place.is_removed)
      groups[place.now.group].push_back(&place);
  for (const auto& [group, voters] : groups) {
    if (!std::ranges::all_of(voters, [this](const known_node* each) { return is_running(*each); }))
      continue;
    const auto neighbours = [&](const known_node* each) {
      return std::ranges::count(voters, each->worker, &known_node::worker) - 1;
    };
    for (auto* voter : voters)
      if (const auto to = neighbours(voter) > 0 ? best_worker(*voter) : "";
          !to.empty() && !workers_.at(to).is_failing &&
          other_voters(to, *voter) < other_voters(voter->worker, *voter)) {
        move(*voter, to, voter->worker + " had other voters of its group");
        break;
      }
  }
}

bool placement::can_take(const std::string& worker, const known_node& node) const {
  const auto& known = workers_.at(worker);
  const auto& name = node.now.name;
  const auto& record = is_.records.at(name);
  if (!known.present || is_drained(worker))
    return false;
  if (is_.is_shared)
    return true;
  if (node.now.state == node_state::running &&
      node.worker != worker) { // it may have come back with another folder
    const auto found = known.probes.find(workers_.at(node.worker).probe);
    return found != known.probes.end() && found->second;
  }
  if (!record.holders.empty())
    return record.holders.contains(worker);
  // It may have run before this cluster had a store.
  return known.stored.contains(name) || std::ranges::none_of(workers_, [&](const auto& other) {
           return other.second.stored.contains(name);
         });
}

/// Empty if none can take it.
std::string placement::best_worker(const known_node& node) const {
  std::string best;
  std::tuple<bool, bool, std::size_t, std::size_t> least;
  for (const auto& [name, one] : workers_)
    if (can_take(name, node))
      if (const std::tuple cost{node.failed_on.contains(name), one.is_failing, other_voters(name, node),
                                one.load};
          best.empty() || cost < least) {
        best = name;
        least = cost;
      }
  return best;
}

std::size_t placement::other_voters(const std::string& worker, const known_node& node) const {
  if (node.now.group.empty())
    return 0;
  return static_cast<std::size_t>(std::ranges::count_if(nodes_, [&](const auto& named) {
    return &named.second != &node && named.second.worker == worker &&
           named.second.now.group == node.now.group;
  }));
}

/// Tells the worker which nodes it should run, if that has changed.
void placement::give_orders(const std::string& to, bool again) {
  auto& one = workers_.at(to);
  if (!one.present)
    return;
  orders next{to, {}, {}};
  for (const auto& [name, place] : nodes_) {
    if (place.worker == to && !place.is_removed) {
      next.nodes.push_back(name);
      next.identities.push_back(place.now.peer);
    }
    if (!place.is_removed && !place.now.peer.empty())
      next.colleagues.push_back(place.now.peer);
    if (place.now.state == node_state::running && next.peers.size() < peers_told &&
        (!is_loopback_multiaddr(place.now.address) || workers_.at(place.worker).machine == one.machine))
      next.peers.push_back(place.now.address);
  }
  if (!is_.is_shared && !nodes_.empty())
    for (const auto& [name, other] : workers_)
      if (other.present && name != to)
        next.probes.push_back(other.probe);
  const auto& last = one.ordered;
  if (!again && next.nodes == last.nodes && next.identities == last.identities &&
      next.probes == last.probes && next.colleagues == last.colleagues &&
      next.peers.size() <= last.peers.size())
    return;
  one.ordered = next;
  effects_.push(std::move(next));
}

// ---- what others may see

bool placement::is_running(const known_node& node) const {
  const auto saved_record = saved_.nodes.find(node.now.name);
  return node.now.state == node_state::running &&
         node.now.peer == (saved_record == saved_.nodes.end() ? "" : saved_record->second.peer);
}

placement::view placement::snapshot() const {
  view all;
  std::set<std::string> on_loopback;
  for (const auto& [name, place] : nodes_) {
    auto& shown = all.nodes.emplace_back(place).now;
    const auto& holders = is_.records.at(name).holders;
    const auto worker = workers_.find(place.worker);
    if (shown.state == node_state::running && !is_running(place))
      shown.state = node_state::starting;
    if (!is_.is_shared && !holders.empty() && (worker == workers_.end() || !worker->second.present))
      shown.why = fmt::format("it waits for {}, where its data is", fmt::join(holders, " or "));
    if (is_loopback_multiaddr(shown.address))
      on_loopback.insert(place.worker);
  }
  for (const auto& [name, one] : workers_) {
    const auto is_elsewhere = [&here = one](const auto& other) {
      return other.second.present && other.second.machine != here.machine;
    };
    const auto* const warning =
      one.is_failing ? "nodes do not start there, so it gets none until it is started again"
      : on_loopback.contains(name) && std::ranges::any_of(workers_, is_elsewhere)
        ? "its nodes listen on loopback, where other machines cannot reach them (start it with --address)"
        : "";
    all.workers.push_back(
      {name, one.host, one.present, is_drained(name), one.gone_why, one.load, one.losses, warning});
  }
  return all;
}

std::string placement::worker_of(const std::string& node) const {
  const auto known = nodes_.find(node);
  return known == nodes_.end() || !is_running(known->second) ? std::string{} : known->second.worker;
}

} // namespace troupe::cluster

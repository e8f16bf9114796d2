// SPDX-License-Identifier: BSD-3-Clause
#include "tools/testbed/overlay_testbed.hpp"

#include "actors/overlay/overlay_interface.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "tools/process/pause.hpp"
#include "tools/testbed/testbed.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <future>

namespace troupe::testbed {
namespace {

namespace json = boost::json;
using view_ptr = std::shared_ptr<const overlay::hive::view>;

constexpr std::string_view nodes_path = "/api/v1/testbed/nodes";
constexpr std::chrono::milliseconds between_looks{100};

/// The node in a path such as /api/v1/testbed/nodes/i:8f4e12/disconnect. Empty if there is none.
std::string node_in(std::string_view path) {
  path.remove_prefix(std::min(path.size(), nodes_path.size() + 1));
  return std::string{path.substr(0, path.find('/'))};
}

/// Null if the node does not answer.
std::future<view_ptr> view_of(const node& of) {
  const auto told = std::make_shared<std::promise<view_ptr>>();
  overlay::nodes{of}.view([told](const auto& now) { told->set_value(now ? *now : nullptr); });
  return told->get_future();
}

http_response response_of(const overlay_testbed::outcome& how) {
  return how ? json_response(json::serialize(json::object{{"actor", *how}}))
             : http_error(409, how.error().text);
}

http_response response_of(const std::vector<overlay_testbed::standing>& all) {
  json::array nodes;
  for (const auto& one : all)
    nodes.push_back({{"actor", one.actor},
                     {"running", one.running},
                     {"healthy", one.healthy},
                     {"connected", one.connected},
                     {"depth", one.depth}});
  return json_response(json::serialize(json::object{{"nodes", std::move(nodes)}}));
}

} // namespace

overlay_testbed::overlay_testbed(std::shared_ptr<log_sink> log)
  : log_(std::move(log)), worker_([this](const std::stop_token& ended) { work(ended); }) {}

overlay_testbed::~overlay_testbed() {
  worker_ = {}; // ends it, as it may be using the nodes
  stop_together(running());
}

std::vector<node*> overlay_testbed::running() {
  std::vector<node*> made;
  for (const auto& each : nodes_)
    if (each.running)
      made.push_back(each.running.get());
  return made;
}

// ---- changes

overlay_testbed::member* overlay_testbed::find(const std::string& actor) {
  const auto found = std::ranges::find(nodes_, actor, &member::actor);
  return found == nodes_.end() || !found->running ? nullptr : &*found;
}

overlay_testbed::outcome overlay_testbed::add() {
  const std::lock_guard hold{nodes_guard_};
  if (std::ranges::count_if(nodes_, [](const auto& one) { return one.running != nullptr; }) ==
      std::ptrdiff_t{nodes_max})
    return unexpected(explained{fmt::format("there are {} nodes already: stop one first", nodes_max)});
  auto made = node::start(runtime_, {.config = testbed_config(), .log = log_});
  if (!made)
    return unexpected(made.error());
  const auto last =
    std::find_if(nodes_.rbegin(), nodes_.rend(), [](const auto& one) { return one.running != nullptr; });
  if (last != nodes_.rend())
    (*made)->connect(last->running->listen_addresses().front(), [](const node::outcome&) {});
  nodes_.push_back({short_name((*made)->self()), std::move(*made)});
  return nodes_.back().actor;
}

overlay_testbed::outcome overlay_testbed::stop(const std::string& actor) {
  const std::lock_guard hold{nodes_guard_};
  auto* const one = find(actor);
  if (!one)
    return unexpected(explained{"no such node is running"});
  if (one == &nodes_.front())
    return unexpected(explained{"this node serves the page: stop another one"});
  one->running.reset();
  return actor;
}

overlay_testbed::outcome overlay_testbed::disconnect(const std::string& actor) {
  const std::lock_guard hold{nodes_guard_};
  const auto* const one = find(actor);
  if (!one)
    return unexpected(explained{"no such node is running"});
  const auto peers = ask<std::vector<peer_status>>([&](auto done) { one->running->peers(std::move(done)); });
  // node::disconnect would also keep the node from dialling them again.
  for (const auto& each : peers)
    if (each.connected && !each.self)
      post(one->running->links().peers,
           peer::misbehaved{*parse_peer_id(each.peer), "the testbed cuts its connection", 0, true});
  return actor;
}

// ---- health

std::vector<overlay_testbed::standing> overlay_testbed::look() {
  const std::lock_guard hold{nodes_guard_};
  std::vector<std::future<view_ptr>> views; // all nodes are asked before the first one has answered
  std::vector<overlay::address> network;
  for (const auto& each : nodes_) {
    views.push_back(each.running ? view_of(*each.running) : std::future<view_ptr>{});
    if (each.running)
      network.push_back(overlay::address_of(each.running->self()).value());
  }
  std::vector<standing> made;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    auto& one = made.emplace_back(standing{nodes_[i].actor, nodes_[i].running != nullptr});
    if (const auto now = one.running ? views[i].get() : nullptr) {
      one.healthy = overlay::health_of(now->table, network).healthy;
      one.connected = now->table.connected_count();
      one.depth = now->table.depth();
    }
  }
  return made;
}

bool overlay_testbed::settle(std::chrono::steady_clock::time_point until,
                             const std::function<bool()>& ended) {
  const auto fine = [](const standing& one) { return one.healthy || !one.running; };
  while (!std::ranges::all_of(look(), fine)) {
    if (ended() || std::chrono::steady_clock::now() >= until)
      return false;
    pause(between_looks); // no node knows when all others are healthy
  }
  return true;
}

// ---- for the page

void overlay_testbed::work(const std::stop_token& ended) {
  std::unique_lock hold{orders_guard_};
  while (ordered_.wait(hold, ended, [this] { return !orders_.empty(); }) && !ended.stop_requested()) {
    const auto next = std::move(orders_.front());
    orders_.pop_front();
    hold.unlock();
    next();
    hold.lock();
  }
}

/// Other requests to the API go on while the worker starts or stops a node.
http_handler overlay_testbed::later(std::function<http_response(const std::string& actor)> answer) {
  return [this, answer = std::move(answer)](const http_request& asked, const http_reply& reply) {
    {
      const std::lock_guard hold{orders_guard_};
      orders_.push_back([answer, actor = node_in(asked.path), reply] { reply(answer(actor)); });
    }
    ordered_.notify_one();
  };
}

std::vector<api_route> overlay_testbed::routes() {
  const std::string nodes{nodes_path};
  return {{"/api/v1/testbed", later([this](const auto&) { return response_of(look()); })},
          {nodes, later([this](const auto&) { return response_of(add()); }), "POST"},
          {nodes + "/*", later([this](const auto& actor) { return response_of(stop(actor)); }), "DELETE"},
          {nodes + "/*/disconnect",
           later([this](const auto& actor) { return response_of(disconnect(actor)); }), "POST"}};
}

} // namespace troupe::testbed

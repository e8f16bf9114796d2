// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/node_routes.hpp"

#include "node/api/metrics_text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <map>
#include <set>

namespace troupe {
namespace {

namespace json = boost::json;

json::object peer_json(const peer_status& one) {
  json::array connections;
  for (const auto& each : one.connections)
    connections.push_back({{"address", each.address},
                           {"transport", each.transport},
                           {"direction", each.inbound ? "inbound" : "outbound"}});
  return {{"peer", one.peer},
          {"actor", one.actor},
          {"address", one.address},
          {"self", one.self},
          {"marks", json::value_from(one.marks)},
          {"connected", one.connected},
          {"session", one.session},
          {"agent", one.agent},
          {"connections", std::move(connections)}};
}

std::string peers_json(const std::vector<peer_status>& peers) {
  json::array all;
  for (const auto& each : peers)
    all.push_back(peer_json(each));
  return json::serialize(json::object{{"peers", all}});
}

/// What all nodes of this process know together.
std::string network_json(const std::vector<std::vector<peer_status>>& known) {
  std::map<std::string, peer_status> nodes;
  std::set<std::pair<std::string, std::string>> links;
  for (const auto& peers : known) {
    const auto self = std::ranges::find(peers, true, &peer_status::self);
    for (const auto& each : peers) {
      auto& merged = nodes.try_emplace(each.actor, each).first->second;
      const bool connected = merged.connected || each.connected || each.self;
      if (each.self) // it knows itself best
        merged = each;
      merged.connected = connected;
      if (each.connected && self != peers.end() && !each.self)
        links.insert(std::minmax(self->actor, each.actor));
    }
  }
  json::array all_nodes;
  for (const auto& [name, one] : nodes)
    all_nodes.push_back({{"node", name},
                         {"peer", one.peer},
                         {"address", one.address},
                         {"agent", one.agent},
                         {"local", one.self},
                         {"connected", one.connected}});
  json::array all_links;
  for (const auto& [from, to] : links)
    all_links.push_back(json::array{from, to});
  return json::serialize(json::object{{"nodes", all_nodes}, {"links", all_links}});
}

std::string actors_json(const std::vector<actor_status>& actors) {
  json::array all;
  for (const auto& each : actors)
    all.push_back({{"name", each.name},
                   {"restarts", each.restarts},
                   {"waiting", each.waiting},
                   {"busy_ms", std::chrono::duration_cast<std::chrono::milliseconds>(each.busy).count()},
                   {"running", each.running}});
  return json::serialize(json::object{{"actors", all}});
}

} // namespace

std::vector<guarded_route> node_routes(const node_sources& from) {
  const auto live = [](const http_request&, const http_reply& reply) { reply({200, "text/plain", "ok\n"}); };
  const auto ready = [ready = from.ready](const http_request&, const http_reply& reply) {
    reply(ready() ? http_response{200, "text/plain", "ready\n"}
                  : http_response{503, "text/plain", "starting\n"});
  };
  const auto status = [status = from.status](const http_request&, const http_reply& reply) {
    reply(json_response(status()));
  };
  const auto metrics = [ask = from.metrics](const http_request&, const http_reply& reply) {
    ask([reply](const std::vector<metric>& all) {
      reply({200, "text/plain; version=0.0.4", metrics_text(all)});
    });
  };
  const auto peers = [ask = from.peers](const http_request&, const http_reply& reply) {
    ask([reply](const std::vector<std::vector<peer_status>>& all) {
      reply(json_response(peers_json(all.front())));
    });
  };
  const auto peer = [ask = from.peers](const http_request& asked, const http_reply& reply) {
    ask([who = std::string{asked.last_segment()}, reply](const std::vector<std::vector<peer_status>>& all) {
      const auto known = std::ranges::find(all.front(), who, &peer_status::peer);
      reply(known == all.front().end() ? http_error(404, "this node does not know the peer")
                                       : json_response(json::serialize(peer_json(*known))));
    });
  };
  const auto network = [ask = from.peers](const http_request&, const http_reply& reply) {
    ask(
      [reply](const std::vector<std::vector<peer_status>>& all) { reply(json_response(network_json(all))); });
  };
  const auto actors = [list = from.actors](const http_request&, const http_reply& reply) {
    reply(json_response(actors_json(list())));
  };
  const auto events = [feed = from.events](const http_request&, const http_reply& reply) {
    reply(feed->subscribe());
  };
  return {{{"/livez", live}, api_guard::none},
          {{"/readyz", ready}, api_guard::none},
          {{"/statusz", status}},
          {{"/metrics", metrics}},
          {{"/api/v1/peers", peers}},
          {{.path = "/api/v1/peers/*", .serve = peer, .names_peer = true}},
          {{"/api/v1/network", network}},
          {{"/api/v1/actors", actors}},
          {{"/api/v1/events", events}}};
}

} // namespace troupe

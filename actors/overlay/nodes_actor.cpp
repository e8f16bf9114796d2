// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and what users see of the overlay: HTTP routes and console commands.
#include "actors/overlay/overlay_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::overlay {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds view_limit{5};
constexpr std::chrono::seconds lookup_limit{15};

std::string_view text_of(role as) {
  return as == role::full ? "full" : as == role::light ? "light" : "bootnode";
}

json::object node_json(const node_record& one) {
  json::array addresses;
  for (const auto& each : one.addresses)
    addresses.emplace_back(each.text());
  return {{"peer", to_base58(one.who)},
          {"actor", short_name(one.who)},
          {"overlay", to_hex(one.at)},
          {"addresses", std::move(addresses)}};
}

json::object found_json(const lookup::found& what) {
  json::array nodes;
  for (const auto& one : what.nodes)
    nodes.push_back(node_json(*one));
  return {{"nodes", std::move(nodes)}, {"hops", what.hops}};
}

/// Compares the table to the nodes that it knows.
table_health own_health(const kademlia& table) {
  std::vector<address> known;
  for (const auto& bin : table.known())
    for (const auto& one : bin)
      if (one.connected || one.tries < 4) // the others are probably gone
        known.push_back(one.at);
  return health_of(table, known);
}

json::object reach_json(const peer::reachability& reach) {
  constexpr std::array states{"unknown", "direct", "relayed", "unreachable"};
  json::array addresses;
  for (const auto& each : reach.relayed_addresses)
    addresses.emplace_back(each.text());
  return {{"state", states[static_cast<std::size_t>(reach.is)]},
          {"reason", reach.why},
          {"relayed_addresses", std::move(addresses)}};
}

bool is_cut_off(const peer::reachability& reach) {
  return reach.is == peer::reachability::state::unreachable;
}

std::string view_json(const hive::view& of, const peer::reachability& reach) {
  const auto& table = of.table;
  std::map<address, peer_id> names;
  json::array others;
  for (const auto& one : of.members) {
    names.emplace(one.at, one.who);
    if (one.as != role::full)
      others.push_back({{"actor", short_name(one.who)}, {"role", text_of(one.as)}});
  }
  json::array bins;
  for (std::size_t bin = 0; bin < table.known().size(); ++bin) {
    json::array connected;
    for (const auto& one : bin < table.connected().size() ? table.connected()[bin] : std::vector<address>{})
      connected.push_back({{"overlay", to_hex(one)}, {"actor", short_name(names[one])}});
    bins.push_back({{"bin", bin}, {"connected", std::move(connected)}, {"known", table.known()[bin].size()}});
  }
  const auto health = own_health(table);
  return json::serialize(json::object{{"overlay", to_hex(table.self())},
                                      {"role", text_of(of.as)},
                                      {"network", of.network},
                                      {"depth", table.depth()},
                                      {"saturation", table.saturation()},
                                      {"connected", table.connected_count()},
                                      {"known", table.known_count()},
                                      {"healthy", health.healthy && !is_cut_off(reach)},
                                      {"reachability", reach_json(reach)},
                                      {"neighbours_connected", health.connected},
                                      {"saturated", health.saturated},
                                      {"bins", std::move(bins)},
                                      {"others", std::move(others)},
                                      {"text", json::value_from(overlay::text_of(table))}});
}

std::string health_text(const hive::view& of, const peer::reachability& reach) {
  if (is_cut_off(reach))
    return "not healthy: nobody can dial this node, because " + reach.why;
  const auto health = own_health(of.table);
  if (of.table.known_count() == 0)
    return of.members.empty()
             ? "no other node is known yet: connect to one with peer <ip>:<port>"
             : "only bootnodes or light nodes are known yet: they will tell this node about others";
  const auto nodes = fmt::format("depth {}, {} of {} known nodes are connected", health.depth,
                                 of.table.connected_count(), of.table.known_count());
  if (health.healthy)
    return fmt::format("healthy: {}, among them all neighbours, and all bins have enough; {}", nodes,
                       reach.why);
  return fmt::format("not healthy yet: {}{}{}", nodes,
                     health.connected ? "" : ", a neighbour is missing (it may have left)",
                     health.saturated ? "" : ", a bin has too few");
}

} // namespace

// ---- nodes

nodes::nodes(const service_host& on) : nodes(on.links(), {}) {
  if (const auto* handles = on.handles_of("overlay"))
    parts_ = std::any_cast<const running&>(*handles);
}

void nodes::ask(look_up what, answer<lookup::found> done) const {
  if (!parts_.at)
    return done(unexpected(explained{"this node takes no part in the overlay"}));
  request_from<lookup::found>(
    caller_, parts_.at, lookup_limit, what, [done](const lookup::found& found) { done(found); },
    [done](const std::string& why) { done(unexpected(explained{why})); });
}

void nodes::find(const peer_id& who, answer<lookup::found> done) const {
  const auto at = address_of(who);
  if (who == self_)
    return done(unexpected(explained{"that is this node"}));
  if (!at)
    return done(unexpected(explained{"nodes of the overlay have Ed25519 keys, and this id has another one"}));
  ask({*at, true}, [done = std::move(done)](expected<lookup::found, explained> found) {
    if (found && found->nodes.empty())
      return done(unexpected(explained{"no node knows this one (it may be away, or in another network)"}));
    done(std::move(found));
  });
}

void nodes::closest(const address& to, answer<lookup::found> done) const {
  ask({to, false}, std::move(done));
}

void nodes::view(answer<std::shared_ptr<const hive::view>> done) const {
  if (!parts_.at)
    return done(unexpected(explained{"this node takes no part in the overlay"}));
  request_from<view_answer>(
    caller_, parts_.at, view_limit, get_view{}, [done](const view_answer& all) { done(all.what); },
    [done](const std::string& why) { done(unexpected(explained{why})); });
}

// ---- routes and commands

std::vector<api_route> overlay_routes(const nodes& of, const std::function<peer::reachability()>& reachable) {
  const auto table = [of, reachable](const http_request&, const http_reply& reply) {
    of.view([reply, reach = reachable()](const auto& now) {
      reply(now ? json_response(view_json(**now, reach)) : http_error(503, now.error().text));
    });
  };
  const auto answer = [](const http_reply& reply) {
    return [reply](const auto& found) {
      reply(found ? json_response(json::serialize(found_json(*found))) : http_error(404, found.error().text));
    };
  };
  const auto find = [of, answer](const http_request& asked, const http_reply& reply) {
    of.find(*parse_peer_id(asked.last_segment()), answer(reply));
  };
  const auto closest = [of, answer](const http_request& asked, const http_reply& reply) {
    const auto data = from_hex(typed::canonical_id(asked.last_segment()));
    address to{};
    if (!data || data->size() != to.size())
      return reply(http_error(400, "an address in the overlay has 64 hexadecimal digits"));
    std::ranges::copy(*data, to.begin());
    of.closest(to, answer(reply));
  };
  return {{"", table}, {.path = "/nodes/*", .serve = find, .names_peer = true}, {"/closest/*", closest}};
}

std::vector<console_command> overlay_commands(const nodes& of,
                                              const std::function<peer::reachability()>& reachable) {
  const auto with_view = [of](auto text) {
    return [of, text](const std::vector<std::string>&, const console_answer& done) {
      of.view(
        [text, done](const auto& now) { done(now.map([&](const auto& view) { return text(*view); })); });
    };
  };
  console_command table{"table", "help: table expects no arguments",
                        "show the known nodes of the overlay by their addresses in it, which are no ids"};
  table.run = with_view(
    [](const hive::view& now) { return fmt::format("{}", fmt::join(overlay::text_of(now.table), "\n")); });
  console_command health{
    "health", "help: health expects no arguments",
    "show whether this node is connected to all nodes that it needs, and can be dialled"};
  health.run = with_view([reachable](const hive::view& now) { return health_text(now, reachable()); });
  console_command find{"find", "help: find 12D3KooW..", "ask the network where the node <id> listens"};
  find.arguments = {console_command::argument::peer};
  find.arguments_min = 1;
  find.timeout = lookup_limit;
  find.run = [of](const std::vector<std::string>& given, const console_answer& done) {
    of.find(*parse_peer_id(given[0]), [done](const expected<lookup::found, explained>& found) {
      done(found.map([](const lookup::found& one) {
        std::string text;
        for (const auto& each : one.nodes.front()->addresses)
          text += (text.empty() ? "" : "\n") + each.text();
        return text;
      }));
    });
  };
  return {std::move(table), std::move(health), std::move(find)};
}

} // namespace troupe::overlay

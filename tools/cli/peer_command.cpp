// SPDX-License-Identifier: BSD-3-Clause
// `troupe peer`: the peers of a running node, and who exchanges the messages of its topics.
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>

namespace troupe::cli {

namespace json = boost::json;

namespace {

const char* state_of(const json::object& peer) {
  return peer.at("self").as_bool()        ? "self"
         : peer.at("session").as_bool()   ? "session"
         : peer.at("connected").as_bool() ? "connected"
                                          : "away";
}

/// A relayed address is too long for a table, and its /p2p would be mistaken for the peer's id.
std::string without_circuit(const std::string& address) {
  return address.substr(0, address.find("/p2p/"));
}

void print_peers(const json::object& answer) {
  constexpr auto row = "{:<10}{:<11}{:<47} {:<24}{}\n";
  std::cout << fmt::format(row, "short id", "state", "address", "agent", "peer id");
  for (const auto& each : answer.at("peers").as_array()) {
    const auto& one = each.as_object();
    std::cout << fmt::format(row, text_in(one, "actor"), state_of(one), text_in(one, "address"),
                             text_in(one, "agent"), text_in(one, "peer"));
  }
}

void print_connections(const json::array& peers) {
  constexpr auto row = "{:<10}{:<11}{:<47} {:<24}{:<53} {:<10} {}\n";
  std::cout << fmt::format(row, "short id", "state", "address", "agent", "peer id", "transport", "direction");
  for (const auto& each : peers) {
    const auto& peer = each.as_object();
    for (const auto& connection : peer.at("connections").as_array()) {
      const auto& one = connection.as_object();
      std::cout << fmt::format(row, text_in(peer, "actor"), state_of(peer),
                               without_circuit(text_in(one, "address")), text_in(peer, "agent"),
                               text_in(peer, "peer"), text_in(one, "transport"), text_in(one, "direction"));
    }
  }
}

/// For people, without the signs of JSON. Some texts come from strangers.
std::string field_text(const json::value& field) {
  if (field.is_string())
    return printable({field.get_string().data(), field.get_string().size()});
  if (field.is_object()) // a connection
    return field_text(field.at("address"));
  if (!field.is_array())
    return json::serialize(field);
  std::string all;
  for (const auto& each : field.get_array())
    all += (all.empty() ? "" : " ") + field_text(each);
  return all;
}

} // namespace

int run_peer_list(const api_options& options) {
  return print_answer("peer", ask_node(options, "GET", "/peers"), options.json, print_peers);
}

int run_peer_connections(const api_options& options) {
  return print_answer("peer", ask_node(options, "GET", "/peers"), false, [&](const json::object& answer) {
    json::array connected; // The API has no filter.
    for (const auto& each : answer.at("peers").as_array())
      if (each.at("connected").as_bool())
        connected.push_back(each);
    if (options.json)
      std::cout << json::serialize(json::object{{"peers", std::move(connected)}}) << '\n';
    else
      print_connections(connected);
  });
}

int run_peer_mesh(const api_options& options) {
  return print_answer(
    "peer", ask_node(options, "GET", "/pubsub"), options.json, [](const json::object& answer) {
      const auto& topics = answer.at("topics").as_array();
      for (const auto& each : topics) {
        const auto& one = each.as_object();
        const auto subscribers = one.at("subscribers").to_number<std::size_t>();
        std::cout << fmt::format("{} ({}{} peer{})\n", text_in(one, "name"),
                                 one.at("subscribed").as_bool() ? "subscribed, " : "", subscribers,
                                 subscribers == 1 ? "" : "s");
        for (const auto& peer : one.at("peers").as_array())
          std::cout << fmt::format("  {:<10}{}\n", text_in(peer.as_object(), "actor"),
                                   peer.as_object().at("in_mesh").as_bool() ? "mesh" : "hears of messages");
      }
      if (topics.empty())
        std::cout << "no topics yet\n";
    });
}

int run_peer_scores(const api_options& options) {
  return print_answer("peer", ask_node(options, "GET", "/pubsub"), false, [&](const json::object& answer) {
    const auto& peers = answer.at("scores").as_array();
    const bool is_scoring = answer.at("scoring").as_bool();
    if (options.json) {
      std::cout << json::serialize(json::object{{"peers", peers}, {"scoring", is_scoring}}) << '\n';
      return;
    }
    if (!is_scoring) {
      std::cout << "this node does not score its peers (pubsub.scoring is off)\n";
      return;
    }
    std::cout << (peers.empty()
                    ? "no peer has a score\n"
                    : fmt::format("{:<10}{:>12}  {:<24}{}\n", "short id", "score", "state", "parts"));
    for (const auto& each : peers) {
      const auto& one = each.as_object();
      std::string parts;
      for (const auto& [name, value] : one.at("parts").as_object())
        if (const auto points = value.to_number<double>(); points != 0)
          parts += fmt::format("{}{} {:+.3f}", parts.empty() ? "" : ", ", std::string_view{name}, points);
      const auto state = text_in(one, "state") + (one.at("connected").as_bool() ? "" : ", away");
      std::cout << fmt::format("{:<10}{:>12.3f}  {:<24}{}\n", text_in(one, "actor"),
                               one.at("score").to_number<double>(), state, parts);
    }
  });
}

int run_peer_table(const api_options& options) {
  return print_answer("peer", ask_node(options, "GET", "/overlay"), options.json,
                      [](const json::object& now) {
                        const auto role = text_in(now, "role");
                        std::cout << fmt::format("overlay address {}, {}, {}\n", text_in(now, "overlay"),
                                                 role == "bootnode" ? role : role + " node",
                                                 now.at("healthy").as_bool() ? "healthy" : "not healthy yet");
                        if (const auto* reach = now.if_contains("reachability");
                            reach && reach->at("state") == "unreachable")
                          std::cout << "nobody can dial this node, because "
                                    << text_in(reach->as_object(), "reason") << '\n';
                        for (const auto& line : now.at("text").as_array())
                          std::cout << std::string_view{line.as_string()} << '\n';
                      });
}

int run_peer_find(const api_options& options, const std::string& peer) {
  return print_answer("peer", ask_node(options, "GET", "/overlay/nodes/" + peer), options.json,
                      [](const json::object& found) {
                        for (const auto& node : found.at("nodes").as_array())
                          for (const auto& address : node.at("addresses").as_array())
                            std::cout << std::string_view{address.as_string()} << '\n';
                      });
}

int run_peer_info(const api_options& options, const std::string& peer) {
  const auto known = ask_node(options, "GET", "/peers/" + peer);
  auto about = known ? json::parse(*known).as_object() : json::object{};
  const auto found = ask_node(options, "GET", "/overlay/nodes/" + peer);
  if (!found && !known)
    return print_answer("peer", found, options.json, [](const json::object&) {});
  if (found) {
    const auto node = json::parse(*found).at("nodes").at(0).as_object();
    for (const auto* key : {"peer", "actor", "overlay", "addresses"})
      about[key] = node.at(key);
  }
  return print_answer("peer", expected<std::string, explained>{json::serialize(about)}, options.json,
                      [](const json::object& known_of) {
                        for (const auto& [key, value] : known_of)
                          if (const auto text = field_text(value); !text.empty())
                            std::cout << fmt::format("{:<10} {}\n", std::string_view{key}, text);
                      });
}

} // namespace troupe::cli

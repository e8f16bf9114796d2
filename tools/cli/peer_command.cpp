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

/// `wanted`: which peers to print. The API has no filter, so JSON is filtered here as well.
int print_peers(const api_options& options, bool (*wanted)(const json::object&)) {
  const auto body = ask_node(options, "GET", "/peers");
  return print_answer("peer", body, false, [&](const json::object& answer) {
    json::array chosen;
    for (const auto& each : answer.at("peers").as_array())
      if (wanted(each.as_object()))
        chosen.push_back(each);
    if (options.json) {
      std::cout << json::serialize(json::object{{"peers", std::move(chosen)}}) << '\n';
      return;
    }
    std::cout << fmt::format("{:<10}{:<11}{:<48}{:<24}{}\n", "short id", "state", "address", "agent",
                             "peer id");
    for (const auto& each : chosen) {
      const auto& one = each.as_object();
      const auto* state = one.at("self").as_bool()        ? "self"
                          : one.at("session").as_bool()   ? "session"
                          : one.at("connected").as_bool() ? "connected"
                                                          : "away";
      std::cout << fmt::format("{:<10}{:<11}{:<48}{:<24}{}\n", text_in(one, "actor"), state,
                               text_in(one, "address"), text_in(one, "agent"), text_in(one, "peer"));
    }
  });
}

/// For people, without the signs of JSON. Some texts come from strangers.
std::string field_text(const json::value& field) {
  if (field.is_string())
    return printable({field.get_string().data(), field.get_string().size()});
  if (!field.is_array())
    return json::serialize(field);
  std::string all;
  for (const auto& each : field.get_array())
    all += (all.empty() ? "" : " ") + field_text(each);
  return all;
}

} // namespace

int run_peer_list(const api_options& options) {
  return print_peers(options, [](const json::object&) { return true; });
}

int run_peer_connections(const api_options& options) {
  return print_peers(options, [](const json::object& one) { return one.at("connected").as_bool(); });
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
    const auto* listed = answer.if_contains("scores"); // a node of an earlier release has none
    const auto peers = listed ? listed->as_array() : json::array{};
    if (options.json) {
      std::cout << json::serialize(json::object{{"peers", peers}}) << '\n';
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
                            std::cout << fmt::format("{:<11}{}\n", std::string_view{key}, text);
                      });
}

} // namespace troupe::cli

// SPDX-License-Identifier: BSD-3-Clause
// `call`, and the commands of `durable` that look at the actors of a running node.
#include "tools/cli/durable_requests.hpp"

#include "actors/durable/api/limits.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>

namespace troupe::cli {
namespace {

using json_object = boost::json::object;

/// Returns the value of the header for an idempotency key. The node would take a key with a comma for two
/// keys, and one with a quote for a malformed String, so such a key is sent in quotes. Quotes around the
/// whole key are no part of the key.
std::string idempotency_header(std::string_view key) {
  if (key.find_first_of("\",") == std::string_view::npos)
    return std::string{key};
  if (key.size() >= 2 && key.starts_with('"') && key.ends_with('"'))
    key = key.substr(1, key.size() - 2);
  std::string quoted{'"'};
  for (const char letter : key)
    quoted.append(letter == '"' || letter == '\\' ? "\\" : "").push_back(letter);
  return quoted + '"';
}

void print_durable_status(const json_object& answer) {
  for (const auto& entry : answer.at("kinds").as_array()) {
    const auto& kind = entry.as_object();
    std::vector<std::string> messages;
    for (const auto& message : kind.at("messages").as_array())
      messages.push_back(text_in(message.as_object(), "name"));
    std::cout << fmt::format("{} ({}) takes {}\n", text_in(kind, "name"),
                             kind.at("stored").as_bool()
                               ? fmt::format("version {}", number_in(kind, "version").value())
                               : "in memory",
                             fmt::join(messages, ", "));
  }
  std::map<std::string, std::uint64_t> sums;
  const auto& shards = answer.at("shards").as_array();
  for (const auto& shard : shards) {
    sums["held"] += number_in(shard.as_object(), "epoch").value() != 0 ? 1U : 0U;
    for (const auto* name : {"loaded", "turns", "messages", "tasks", "dead_letters", "flows", "stuck_flows"})
      sums[name] += number_in(shard.as_object(), name).value();
  }
  std::cout << fmt::format(
    "\nshards        {} of {}\nloaded actors {}\nturns         {}\nmessages      {} waiting\n"
    "tasks         {} running or waiting\ndead letters  {}\n",
    sums["held"], shards.size(), sums["loaded"], sums["turns"], sums["messages"], sums["tasks"],
    sums["dead_letters"]);
  const auto has_flows = [](const boost::json::value& kind) { return kind.as_object().contains("flows"); };
  if (sums["flows"] > 0 || std::ranges::any_of(answer.at("kinds").as_array(), has_flows))
    std::cout << fmt::format("flows         {} open, {} of them stuck\n", sums["flows"], sums["stuck_flows"]);
  for (bool is_first = true; const auto& actor : answer.at("busiest").as_array())
    std::cout << fmt::format("{}{:>10}  {}\n",
                             std::exchange(is_first, false) ? "\n     turns  busiest actors\n" : "",
                             number_in(actor.as_object(), "turns").value(), actor_in(actor));
  if (const auto* const blocked = answer.if_contains("blocked"))
    for (bool is_first = true; const auto& actor : blocked->as_array())
      std::cout << (std::exchange(is_first, false) ? "\n" : "") << "blocked: " << actor_in(actor) << '\n';
  for (const auto& kind : answer.at("kinds").as_array())
    if (kind.as_object().contains("trouble"))
      std::cout << '\n' << text_in(kind.as_object(), "trouble") << '\n';
}

void print_paused(const json_object& answer) {
  for (bool is_first = true; const auto& entry : answer.at("paused").as_array()) {
    const auto& name = entry.as_object();
    std::cout << (std::exchange(is_first, false) ? "\n" : "") << "paused: "
              << (!name.at("key").is_null()            ? actor_in(entry)
                  : name.at("in_all_shards").as_bool() ? "the kind " + text_in(name, "kind")
                                                       : "a part of the kind " + text_in(name, "kind"))
              << '\n';
  }
}

} // namespace

int run_call(const durable_options& options) {
  auto body = options.body;
  if (body == "-") {
    body.resize(8 * durable::message_max + 1); // the node refuses so much
    body.resize(static_cast<std::size_t>(
      std::cin.read(body.data(), static_cast<std::streamsize>(body.size())).gcount()));
    if (std::cin.bad())
      return fail("call", "standard input cannot be read");
  }
  if (printable(options.idempotency_key) != options.idempotency_key)
    return usage_error("call", "--idempotency-key must be text without control characters");
  http_request request{"POST", "", {}, {{"Content-Type", "application/json"}}};
  if (!options.idempotency_key.empty())
    request.headers.emplace_back("Idempotency-Key", idempotency_header(options.idempotency_key));
  // A flow then tells its id at once. Without the id, a restart of the node would lose the result.
  request.headers.emplace_back("Prefer", "respond-async");
  const auto answer = durable_response(options, request, {options.kind, options.key, options.message}, body);
  if (!answer)
    return fail("call", answer.error().text);
  return answer->status == 202 ? follow_flow(options, answer->body)
                               : print_answer("call", answer->body, true, nullptr);
}

int run_durable_status(const durable_options& options) {
  const auto overview = ask_durable(options, {"GET", ""}, {});
  // A node that has lost its store cannot answer this.
  const auto paused = overview ? transfer(options, {"GET", "/durable/_paused"}, std::chrono::seconds{2})
                               : unexpected(explained{});
  return print_answer("durable status", overview, false, [&](json_object answer) {
    if (paused && paused->status == 200)
      answer["paused"] = boost::json::parse(paused->body).as_object().at("paused");
    if (options.json) {
      std::cout << boost::json::serialize(answer) << '\n';
      return;
    }
    print_durable_status(answer);
    if (answer.contains("paused"))
      print_paused(answer);
  });
}

int run_durable_keys(const durable_options& options) {
  auto query = options.query;
  if (options.is_backward)
    query.emplace_back("backward", "true");
  return print_pages("durable keys", options, options.kind, query, "actors",
                     [](const json_object& actor) { std::cout << text_in(actor, "key") << '\n'; });
}

int run_durable_show(const durable_options& options) {
  const auto answer = ask_durable(options, {"GET", ""}, {options.kind, options.key});
  return print_answer("durable show", answer, options.json, [](const json_object& actor) {
    const auto& state = actor.at("state");
    std::cout << (state.is_null() ? "no stored state" : printable(boost::json::serialize(state))) << '\n';
    if (const auto* const kept = actor.if_contains("collections"))
      for (const auto& each : kept->as_array()) {
        if (const auto& one = each.as_object(); one.contains("last"))
          std::cout << fmt::format("log {} has {} entries, up to number {}\n", text_in(one, "name"),
                                   number_in(one, "last").value() + 1 - number_in(one, "first").value(),
                                   number_in(one, "last").value());
        else
          std::cout << "map " << text_in(one, "name") << '\n';
      }
    if (const auto flows = number_in(actor, "flows"))
      std::cout << fmt::format("{} open flow{}\n", *flows, *flows == 1 ? "" : "s");
    const auto now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
    for (const auto& timer : actor.at("timers").as_array())
      std::cout << fmt::format("timer {} is due in {:.1f} s\n", text_in(timer.as_object(), "name"),
                               static_cast<double>(timer.at("due_ms").to_number<std::int64_t>() - now_ms) /
                                 1000);
  });
}

} // namespace troupe::cli

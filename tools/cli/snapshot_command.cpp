// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/snapshot_command.hpp"

#include "messages/codec/utf8.hpp"
#include "node/cluster/addresses.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/progress_line.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

constexpr auto durable_snapshot_path = "/durable/_snapshot";
constexpr std::chrono::minutes snapshot_silence_max{2}; // a large store may take long to answer
constexpr std::chrono::seconds worker_probe_max{2};

void print_snapshot_totals(const json::array& totals) {
  constexpr auto row = "{:<13} {:<15} {:<15} {:>9}  {}\n";
  std::cout << '\n' << fmt::format(row, "", "kind", "type", "count", "sums");
  for (const auto& each : totals) {
    const auto& total = each.as_object();
    std::string sums;
    for (const auto& sum : total.at("sums").as_object())
      sums += fmt::format("{}{} {}", sums.empty() ? "" : ", ", printable(sum.key()),
                          sum.value().is_null() ? "too large" : json::serialize(sum.value()));
    std::cout << fmt::format(row, text_in(total, "list"), text_in(total, "kind"), text_in(total, "type"),
                             number_in(total, "count").value(), sums);
  }
}

std::string snapshot_verdict(const json::object& snapshot) {
  if (snapshot.at("consistent").as_bool())
    return "consistent";
  return fmt::format("{} ({})", text_in(snapshot, "state") == "aborted" ? "aborted" : "not consistent",
                     text_in(snapshot, "why"));
}

void print_snapshot_summary(const json::object& snapshot) {
  const auto verdict = snapshot_verdict(snapshot);
  const auto participants = snapshot.at("participants").as_array().size();
  const auto in_flight = number_in(snapshot, "in_flight").value();
  std::cout << fmt::format("{}: {}, {} participant{}, {} message{} in flight, {:.1f} ms\n",
                           text_in(snapshot, "id"), verdict, participants, participants == 1 ? "" : "s",
                           in_flight, in_flight == 1 ? "" : "s", snapshot.at("ms").to_number<double>());
  for (const auto& sentence : snapshot.at("checked").as_array())
    std::cout << "checked: " << printable(json::value_to<std::string>(sentence)) << '\n';
  for (const auto& part : snapshot.at("left_out").as_array()) {
    const auto name = text_in(part.as_object(), "node");
    std::cout << "left out: " << name << (name.empty() ? "" : ": ") << text_in(part.as_object(), "why")
              << '\n';
  }
  // Only a snapshot of durable actors has totals.
  if (const auto* const totals = snapshot.if_contains("totals"); totals && !totals->as_array().empty())
    print_snapshot_totals(totals->as_array());
}

struct snapshot_failure : explained {
  bool has_printed = false;
};

/// Returns the exit code. Only the last line of the answer is kept: it has the summary of durable actors, or
/// all of a snapshot of nodes.
expected<int, snapshot_failure> take_and_print_snapshot(const api_options& options, const std::string& path) {
  http_request request{"POST", path};
  if (!options.json)
    request.query.emplace_back("limit", "0");
  std::string line;
  progress_line progress{options.json ? "" : "snapshot", 0};
  progress.show("reading");
  const auto take = [&](const http_response&, std::string_view piece) -> expected<void, explained> {
    line += piece;
    line.erase(0, std::string_view{line}.substr(0, line.size() - 1).rfind('\n') + 1);
    if (options.json && !(std::cout << piece << std::flush)) {
      const std::string why = std::strerror(errno);
      std::clearerr(stdout); // or main reports it again
      return unexpected(explained{"the output cannot be written: " + why});
    }
    return {};
  };
  const auto answer = transfer_patiently(options, request, snapshot_silence_max, take);
  progress.end();
  if (!answer) {
    snapshot_failure failure{answer.error(), options.json && !line.empty()};
    if (failure.has_printed && std::cout)
      failure.text += " (a node also hangs up if the output is not read for 10 s: write it to a file)";
    return unexpected(std::move(failure));
  }
  if (answer->status == 404 && path == durable_snapshot_path)
    return unexpected(snapshot_failure{{"the node runs without durable actors"}});
  if (answer->status != 200)
    return unexpected(snapshot_failure{{refusal(*answer)}});
  try {
    json::parse_options deep;
    deep.max_depth = 128; // the states of services are within it
    const auto snapshot = json::parse(line.starts_with('{') ? line : '{' + line, {}, deep).as_object();
    if (!options.json)
      print_snapshot_summary(snapshot);
    else if (!line.ends_with('\n'))
      std::cout << '\n';
    if (snapshot.at("consistent").as_bool())
      return exit_ok;
    if (options.json)
      complain("snapshot: " + snapshot_verdict(snapshot));
    return exit_partial;
  } catch (const std::exception&) { // a field is missing or of another type
    return unexpected(snapshot_failure{unreadable_answer(), true});
  }
}

/// The addresses that this machine can reach, with its own first.
std::vector<std::string> apis_of_workers(const json::object& status) {
  std::vector<std::string> apis;
  for (const auto& each : status.at("workers").as_array()) {
    const auto& entry = each.as_object();
    const auto url = entry.contains("api") ? text_in(entry, "api") : "";
    const auto address = transport::parse_http_address(url.substr(url.rfind('/') + 1));
    if (!address || text_in(entry, "state") == "lost")
      continue;
    if (const bool is_here = text_in(entry, "host") == cluster::host_name(); is_here || !address->loopback())
      apis.insert(is_here ? apis.begin() : apis.end(), url);
  }
  return apis;
}

} // namespace

int run_snapshot(const durable_options& options) {
  const auto code = take_and_print_snapshot(options, "/snapshot");
  return code ? *code : fail("snapshot", code.error().text);
}

int run_durable_snapshot(const durable_options& options) {
  const auto code = take_and_print_snapshot(options, durable_snapshot_path);
  return code ? *code : fail("durable snapshot", code.error().text);
}

int run_cluster_snapshot(const cluster_options& options, api_options access) {
  const auto status = cluster_line{options}.ask();
  if (!status)
    return cluster_failed(status.error().text);
  if (number_in(*status, "shards").value_or(0) == 0)
    return cluster_failed("it has no durable actors (for whole nodes: troupe cluster call NODE snapshot)");
  std::string why = "no worker has an API that this machine can reach (see troupe cluster status)";
  for (const auto& api : apis_of_workers(*status)) {
    access.api = api;
    access.json = options.json;
    const auto probe = [](const auto& at) {
      return transport::http_fetch(at, {"GET", "/livez"}, worker_probe_max);
    };
    // A frozen worker still accepts connections, and a snapshot may be silent for long.
    if (const auto alive = api_address_of(access).and_then(probe); !alive) {
      why = alive.error().text;
      continue;
    }
    const auto code = take_and_print_snapshot(access, durable_snapshot_path);
    if (code)
      return *code;
    why = code.error().text;
    if (code.error().has_printed)
      break;
  }
  return cluster_failed(why);
}

} // namespace troupe::cli

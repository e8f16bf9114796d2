// SPDX-License-Identifier: BSD-3-Clause
// The commands of `troupe cluster` that neither start nor end processes (docs/guides/clusters.md).
#include "node/cluster/cluster_file.hpp"
#include "node/peer_layer.hpp"
#include "node/program.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"
#include "transport/tls/cluster_authority.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr std::size_t usual_nodes = 4;
constexpr std::chrono::seconds move_limit{60};
constexpr std::chrono::milliseconds ask_again_every{50};
constexpr std::chrono::seconds kill_limit{20}; // a silent worker is lost after five seconds

void print_workers(const json::object& now) {
  const bool has_store = now.contains("shards");
  const auto field = [](const json::object& of, std::string_view name) {
    return of.contains(name) ? text_in(of, name) : "";
  };
  std::cout << fmt::format("{:<12}{:<12}{}{:<7}{}\n", "worker", "state", has_store ? "shards  " : "", "nodes",
                           has_store ? "address                API" : "host");
  for (const auto& each : now.at("workers").as_array()) {
    const auto& one = each.as_object();
    const auto name = text_in(one, "name");
    const auto why = text_in(one, "why");
    std::cout << fmt::format(
      "{:<12}{:<12}{}{:<7}{}{}{}\n", name, text_in(one, "state"),
      has_store ? fmt::format("{:<8}", number_in(one, "shards").value_or(0)) : "",
      number_in(one, "nodes").value_or(0),
      has_store ? fmt::format("{:<22} {}", field(one, "address"), field(one, "api")) : text_in(one, "host"),
      name == field(now, "controller") ? " (controller)" : "", why.empty() ? "" : fmt::format(" ({})", why));
  }
  if (!are_shards_in_place(now))
    std::cout << fmt::format("\nonly {} of {} shards are in place\n", *number_in(now, "shards_in_place"),
                             *number_in(now, "shards"));
  for (const auto* remark : {"trouble", "upgrade"})
    if (!field(now, remark).empty())
      std::cout << '\n' << field(now, remark) << '\n';
}

void print_nodes(const json::object& now) {
  std::cout << fmt::format("\n{:<12}{:<12}{:<12}{}\n", "node", "state", "worker",
                           "address, or why it does not run");
  for (const auto& each : now.at("nodes").as_array()) {
    const auto& one = each.as_object();
    const auto why = text_in(one, "why");
    const auto moved = text_in(one, "moved_why");
    std::cout << fmt::format("{:<12}{:<12}{:<12}{}{}\n", text_in(one, "name"), text_in(one, "state"),
                             text_in(one, "worker"), why.empty() ? text_in(one, "address") : why,
                             moved.empty() ? std::string{} : fmt::format(" (moved, as {})", moved));
  }
}

/// Asks for the status until `missing` returns an empty text. Returns the last status.
expected<json::object, explained>
wait_for_status(cluster_line& line, const std::string& subject, std::chrono::seconds limit,
                const std::function<std::string(const json::object&)>& missing) {
  progress_line shown{subject, 0};
  const auto until = std::chrono::steady_clock::now() + limit;
  for (;; pause(ask_again_every)) {
    auto now = line.ask();
    const auto why = now ? missing(*now) : now.error().text;
    if (why.empty())
      return now;
    if (std::chrono::steady_clock::now() >= until)
      return unexpected(explained{fmt::format("{}: {} (see troupe cluster status)", subject, why)});
    shown.say(why);
  }
}

bool can_drain(const json::object& now, const std::string& name) {
  const auto worker = entry_of(now, "workers", name);
  return number_in(worker, "nodes").value_or(0) + number_in(worker, "shards").value_or(0) == 0 ||
         std::ranges::any_of(now.at("workers").as_array(), [&](const auto& each) {
           const auto& one = each.as_object();
           return text_in(one, "name") != name && text_in(one, "state") == "connected";
         });
}

/// What a drained worker still has, or has given up and does not run elsewhere yet. Nodes that could not
/// start before only have to move.
std::string left_to_move(const json::object& before, const json::object& now, const std::string& worker) {
  if (number_in(entry_of(now, "workers", worker), "shards").value_or(0) > 0 || !are_shards_in_place(now))
    return "not all of its shards are elsewhere";
  const auto left = std::ranges::count_if(now.at("nodes").as_array(), [&](const auto& each) {
    const auto& one = each.as_object();
    if (text_in(one, "worker") == worker)
      return !now.contains("shards"); // with a store, only it has the data of a node that has stayed
    const auto earlier = entry_of(before, "nodes", text_in(one, "name"));
    return !earlier.empty() && text_in(earlier, "worker") == worker && text_in(earlier, "why").empty() &&
           text_in(one, "state") != "running";
  });
  return left == 0 ? "" : fmt::format("{} of its nodes do not run elsewhere", left);
}

int exit_code_of(const expected<json::object, explained>& outcome) {
  return outcome ? exit_ok : cluster_failed(outcome.error().text);
}

int refuse_whole_nodes() {
  return usage_error("cluster",
                     "whole nodes run peer-to-peer services, and this program has none (its durable "
                     "actors only need workers)");
}

} // namespace

int run_cluster_init(const cluster_options& options) {
  if (options.nodes > 0U && linked_peer_layer() == nullptr)
    return refuse_whole_nodes();
  const bool is_new = !fs::exists(fs::path{options.folder} / "cluster.json");
  const auto nodes = options.nodes.value_or(is_new && this_program().kinds.empty() ? usual_nodes : 0);
  for (const auto& name : options.names)
    if (const auto valid = cluster::check_worker_name(name); !valid)
      return usage_error("cluster", valid.error().text);
  const auto numbered = options.names.empty() || options.has_workers ? options.workers : 0;
  auto certified = cluster::make_cluster(options.folder, nodes, numbered);
  for (const auto& name : options.names)
    certified = certified.and_then([&] { return cluster::certify_worker(options.folder, name); });
  if (!options.group_changes.empty())
    certified =
      certified.and_then([&] { return cluster::found_group(options.folder, options.group_changes); });
  const auto made = certified.and_then([&] { return cluster::read_cluster_file(options.folder); });
  if (!made)
    return cluster_failed(made.error().text);
  if (!is_new && !options.names.empty()) {
    std::cout << fmt::format("{} has a certificate for {}\n", options.folder, fmt::join(options.names, ", "));
    return exit_ok;
  }
  const auto other_folder =
    options.folder == cluster_options{}.folder ? std::string{} : " --folder " + options.folder;
  std::cout << fmt::format("{} has {} nodes, and certificates for {} workers ({}: {} cluster up{})\n",
                           options.folder, made->nodes.size(), numbered + options.names.size(),
                           is_new ? "start it with" : "new nodes run from the next start", program_path(),
                           other_folder);
  return exit_ok;
}

int run_cluster_renew(const cluster_options& options) {
  const auto folder = fs::path{options.folder} / "certificates";
  std::set<std::string> names{"authority"};
  std::error_code none;
  for (const auto& file : fs::directory_iterator{folder, none})
    if (file.path().extension() == ".pem")
      names.insert(file.path().stem());
  for (const auto& name : names)
    if (const auto renewed = transport::tls::renew_cluster_certificate(folder, name); !renewed)
      return cluster_failed(renewed.error().text);
  std::cout << fmt::format(
    "{} certificates are valid for {} days from now (copy {}/*.pem to the other machines)\n", names.size(),
    transport::tls::cluster_certificates_last.count(), folder.string());
  return exit_ok;
}

int run_cluster_status(const cluster_options& options) {
  const auto now = cluster_line{options}.ask();
  if (!now)
    return cluster_failed(now.error().text);
  const auto nodes = now->at("nodes").as_array().size();
  if (options.json)
    std::cout << json::serialize(*now) << '\n';
  else
    print_workers(*now);
  if (!options.json && nodes > 0)
    print_nodes(*now);
  const bool do_commits_fail = now->contains("commits_fail") && now->at("commits_fail").as_bool();
  return running_nodes(*now) == nodes && are_shards_in_place(*now) && !do_commits_fail ? exit_ok
                                                                                       : exit_partial;
}

int run_cluster_upgrade(const cluster_options& options) {
  const auto pending = [](const json::object& now) {
    return now.contains("upgrade") ? text_in(now, "upgrade") : "";
  };
  cluster_line line{options};
  auto now = line.ask();
  if (now && options.upgrades_now)
    now = line.ask("upgrade").and_then([&](const auto&) {
      return wait_for_status(line, "upgrade", move_limit, [&](const json::object& later) {
        return later.contains("build") && text_in(later, "build") == text_in(*now, "build")
                 ? "the old version is still in use"
               : are_shards_in_place(later) ? ""
                                            : "not all shards have moved";
      });
    });
  if (!now)
    return cluster_failed(now.error().text);
  std::cout << (options.upgrades_now    ? "the new version is in use: go on to replace the other workers"
                : pending(*now).empty() ? "no worker waits with another version"
                                        : pending(*now))
            << '\n';
  return exit_ok;
}

int run_cluster_drain(const cluster_options& options) {
  cluster_line line{options};
  const auto before = line.ask();
  if (before && !can_drain(*before, options.name))
    return cluster_failed(
      fmt::format("no other worker can take the work of {} (start one, or resume one)", options.name));
  const auto after =
    before.and_then([&](const auto&) { return line.ask("drain", options.name); }).and_then([&](const auto&) {
      return wait_for_status(line, options.name, move_limit, [&](const json::object& now) {
        return left_to_move(*before, now, options.name);
      });
    });
  if (!after)
    return cluster_failed(after.error().text);
  const auto kept = number_in(entry_of(*after, "workers", options.name), "nodes").value_or(0);
  std::cout << fmt::format("{0} has no {1} now, and gets none until: {2} cluster resume {0}\n", options.name,
                           kept > 0                    ? "shards"
                           : after->contains("shards") ? "shards or nodes"
                                                       : "nodes",
                           program_path());
  if (kept > 0)
    std::cout << fmt::format("{} nodes stay there, as no other worker sees their data\n", kept);
  return exit_ok;
}

int run_cluster_resume(const cluster_options& options) {
  return exit_code_of(cluster_line{options}.ask("resume", options.name));
}

int run_cluster_balance(const cluster_options& options) {
  return exit_code_of(cluster_line{options}.ask("balance"));
}

int run_cluster_kill(const cluster_options& options) {
  cluster_line line{options};
  const auto before = line.ask();
  if (const auto told = before.and_then([&](const auto&) { return line.ask("kill", options.name); }); !told)
    return cluster_failed(told.error().text);
  const auto killed = entry_of(*before, "workers", options.name);
  return exit_code_of(wait_for_status(line, options.name, kill_limit, [&](const json::object& now) {
    const auto worker = entry_of(now, "workers", options.name); // it may be back already
    const auto has_changed = [&](const char* field) {
      return killed.contains(field) && (!worker.contains(field) || worker.at(field) != killed.at(field));
    };
    return has_changed("losses") || has_changed("process") ? "" : "it has not ended";
  }));
}

int run_cluster_add(const cluster_options& options) {
  if (linked_peer_layer() == nullptr)
    return refuse_whole_nodes();
  cluster_line line{options};
  if (const auto valid = cluster::check_node_name(options.name); !valid)
    return usage_error("cluster", valid.error().text);
  return exit_code_of(line.ask("add", options.name).and_then([&](const auto&) {
    return wait_for_status(line, options.name, move_limit, [&](const json::object& now) -> std::string {
      const auto node = entry_of(now, "nodes", options.name);
      if (node.empty())
        return "it has been removed again";
      return text_in(node, "state") == "running" ? ""
                                                 : "it is added, but does not run: " + text_in(node, "why");
    });
  }));
}

int run_cluster_remove(const cluster_options& options) {
  cluster_line line{options};
  return exit_code_of(line.ask("remove", options.name).and_then([&](const auto&) {
    return wait_for_status(line, options.name, move_limit, [&](const json::object& now) {
      return entry_of(now, "nodes", options.name).empty() && entry_of(now, "workers", options.name).empty()
               ? ""
               : "it is still there";
    });
  }));
}

int run_cluster_call(const cluster_options& options) {
  auto words = options.words;
  if (!options.operation_id.empty())
    words.push_back("--id=" + options.operation_id);
  if (options.is_confirmed)
    words.emplace_back("--force");
  const auto told = cluster_line{options}.call(
    [&](const cluster::client& to, const auto& done) { to.execute(options.name, words, done); });
  if (!told)
    return cluster_failed(told.error().text);
  std::cout << *told << (told->empty() ? "" : "\n");
  return exit_ok;
}

} // namespace troupe::cli

// SPDX-License-Identifier: BSD-3-Clause
// `troupe cluster up` and `down`: the controller and workers of this machine, in the background.
// FOLDER/processes.json lists them.
#include "actors/store/posix_file.hpp"
#include "node/cluster/controller.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/progress_line.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iostream>
#include <limits>
#include <tuple>

#include <fcntl.h>
#include <sys/file.h>

namespace troupe::cli {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr std::chrono::seconds cluster_start_limit{60};
constexpr child_process::seconds cluster_stop_limit{20};
constexpr std::chrono::milliseconds between_looks{50};

fs::path file_of_processes(const cluster_options& options) {
  return fs::path{options.folder} / "processes.json";
}

/// Whether the controller is connected to any worker.
bool workers_left(const cluster_options& options) {
  const auto now = ask_controller(options);
  return now && std::ranges::any_of(now->at("workers").as_array(), [](const auto& one) {
           return text_in(one.as_object(), "state") != "lost";
         });
}

struct started_process {
  std::string name;
  background_process process;
};

expected<void, explained> write_processes(const cluster_options& options,
                                          const std::vector<started_process>& all) {
  json::array list;
  for (const auto& one : all)
    list.push_back({{"name", one.name}, {"pid", one.process.pid}, {"started", one.process.started}});
  return write_object(file_of_processes(options), {{"processes", std::move(list)}});
}

/// Those that `up` has started on this machine.
std::vector<started_process> read_processes(const cluster_options& options) {
  std::vector<started_process> all;
  const auto file = read_object(file_of_processes(options));
  if (const auto* list = file.if_contains("processes"))
    for (const auto& each : list->as_array()) {
      const auto& one = each.as_object();
      all.push_back({text_in(one, "name"),
                     {one.at("pid").to_number<int>(), one.at("started").to_number<std::uint64_t>()}});
    }
  return all;
}

void end_all(const std::vector<started_process>& all) {
  for (auto one = all.rbegin(); one != all.rend(); ++one) // the controller last
    end_process(one->process, cluster_stop_limit);
}

/// Starts `troupe cluster WORDS..` in the background. Its log is FOLDER/NAME.log.
expected<void, explained> start_part(const cluster_options& options, const std::string& name,
                                     std::vector<std::string> words, std::vector<started_process>& all) {
  words.insert(words.begin(), {fs::read_symlink("/proc/self/exe").string(), "cluster"});
  words.insert(words.end(), {"--folder", fs::absolute(options.folder).string()});
  const auto log = (fs::path{options.folder} / (name + ".log")).string();
  const auto started = start_in_background(words, {}, log);
  if (started.pid <= 0)
    return unexpected(explained{fmt::format("{} cannot be started", name)});
  all.push_back({name, started});
  return write_processes(options, all);
}

/// The last line that a process has written, which says why it has ended.
std::string last_words(const cluster_options& options, const std::string& name) {
  std::ifstream log{fs::path{options.folder} / (name + ".log")};
  std::string last;
  for (std::string line; std::getline(log, line);)
    if (!line.empty())
      last = line;
  return last;
}

/// Waits until `missing` returns 0. Gives up if that number has not fallen for a minute, or a process has
/// ended.
expected<void, explained> wait_for(const cluster_options& options, const std::vector<started_process>& all,
                                   const std::function<std::size_t()>& missing, const std::string& what) {
  auto until = std::chrono::steady_clock::now() + cluster_start_limit;
  for (auto left = missing(), least = left; left > 0; left = missing()) {
    if (left < least) {
      least = left;
      until = std::chrono::steady_clock::now() + cluster_start_limit;
    }
    for (const auto& one : all)
      if (!is_running(one.process))
        return unexpected(
          explained{fmt::format("{} has ended: {}", one.name, last_words(options, one.name))});
    if (std::chrono::steady_clock::now() > until)
      return unexpected(explained{fmt::format("{} within {} s: see the logs in {}", what,
                                              cluster_start_limit.count(), options.folder)});
    ends_within(all.back().process, between_looks);
  }
  return {};
}

expected<void, explained> start_all(const cluster_options& options, std::vector<started_process>& all) {
  const auto missing = [&] { // the file may still be that of an earlier one that was killed
    const auto found = find_controller(options);
    return found && found->process == all.front().process ? 0u : 1u;
  };
  auto ready = start_part(options, "controller",
                          {"controller", "--listen", options.listen, "--api", options.api, "--workers",
                           std::to_string(options.workers)},
                          all)
                 .and_then([&] { return wait_for(options, all, missing, "the controller has not started"); });
  const auto join = ready ? find_controller(options).value().listen : std::string{};
  const auto drained = cluster::read_drained(options.folder);
  for (std::size_t i = 1; ready && i <= options.workers; ++i) {
    const auto name = fmt::format("worker-{}", i);
    if (drained.contains(name)) // whoever starts a worker here wants it to run nodes
      std::ignore = ask_controller(options, "POST", "/resume/" + name);
    ready = start_part(options, name, {"worker", "--join", join, "--name", name}, all);
  }
  if (!ready || options.workers == 0)
    return ready;
  progress_line shown{options.json ? std::string{} : "nodes", 0};
  return wait_for(
    options, all,
    [&]() -> std::size_t {
      const auto now = ask_controller(options);
      if (!now)
        return std::numeric_limits<std::size_t>::max();
      const auto count = now->at("nodes").as_array().size();
      const auto running = running_nodes(*now);
      shown.say(fmt::format("{} of {} nodes run", running, count));
      // A node that has failed to start is no reason to end the others: the status shows it.
      return static_cast<std::size_t>(
        std::ranges::count_if(now->at("nodes").as_array(), [](const auto& each) {
          const auto& one = each.as_object();
          return text_in(one, "state") != "running" &&
                 (text_in(one, "worker").empty() || text_in(one, "why").empty());
        }));
    },
    "not all nodes run");
}

} // namespace

int run_cluster_up(const cluster_options& options) {
  if (const auto known = cluster::read_cluster_file(options.folder); !known)
    return cluster_failed(known.error().text);
  // Two at once would overwrite each other's list of processes. Other errors show in the next steps.
  const auto lock = store::open_file(fs::path{options.folder} / "up.lock", O_RDWR | O_CREAT);
  if (lock && ::flock(lock->get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return cluster_failed(
      fmt::format("{} is being started already (see troupe cluster status)", options.folder));
  auto all = read_processes(options);
  if (std::ranges::any_of(all, [](const auto& one) { return is_running(one.process); }))
    return cluster_failed(fmt::format(
      "{} is up already (see troupe cluster status, or end it with: troupe cluster down)", options.folder));
  if (const auto made = cluster::make_cluster(options.folder, 0, options.workers); !made)
    return cluster_failed(made.error().text);
  all.clear();
  if (const auto ready = start_all(options, all); !ready) {
    end_all(all);
    return cluster_failed(ready.error().text);
  }
  const int code = run_cluster_status(options);
  if (!options.json)
    std::cout << fmt::format("\npage: http://{}\n", find_controller(options).value().api);
  return code;
}

int run_cluster_down(const cluster_options& options) {
  auto all = read_processes(options);
  const auto told = ask_controller(options, "POST", "/end"); // also the workers on other machines
  if (!told && std::ranges::none_of(all, [](const auto& one) { return is_running(one.process); }))
    return cluster_failed(told.error().text);
  if (told) // it may not be one that `up` has started
    all.insert(all.begin(), {"controller", find_controller(options).value().process});
  const auto until = std::chrono::steady_clock::now() + cluster_stop_limit;
  while (told && workers_left(options) && std::chrono::steady_clock::now() < until)
    ends_within(all.front().process, between_looks);
  end_all(all);
  std::error_code ignored;
  fs::remove(file_of_processes(options), ignored);
  std::cout << "the cluster is down; its nodes and their data are still in " << options.folder << '\n';
  return exit_ok;
}

} // namespace troupe::cli

// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/gossip/gossip_command.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>

#include <unistd.h>

namespace troupe::lab {
namespace {

constexpr auto gossip_row = "{:>5}  {:<13}{:<11}{:<8}{:>9}{:>8}{:>8}{:>8}{:>8}{:>8}{:>8}  {}\n";

template <class Enum, std::size_t Count>
Enum named(const std::array<std::string_view, Count>& names, const std::string& name) {
  return static_cast<Enum>(std::ranges::find(names, name) - names.begin());
}

std::vector<gossip_trial> trials_of(const gossip_command& options) {
  std::vector<gossip_trial> trials;
  for (const auto nodes : options.nodes)
    for (const auto& fault : options.faults)
      for (const auto& strategy : options.strategies)
        for (const auto& scoring : options.scorings) {
          auto& trial = trials.emplace_back(options.trial);
          trial.nodes = nodes;
          trial.fault = named<gossip_fault>(gossip_fault_names, fault);
          trial.routing = named<pubsub::forwarding>(pubsub::strategy_names, strategy);
          trial.has_scoring = scoring == "on";
        }
  return trials;
}

gossip_result run_with_progress(const gossip_trial& trial) {
  if (::isatty(STDERR_FILENO) == 0)
    return run_trial(trial);
  const auto result =
    run_trial(trial, [](double done) { std::cerr << fmt::format("\r{:3.0f}%", 100 * done); });
  std::cerr << "\r    \r";
  return result;
}

} // namespace

int run(const gossip_command& options) {
  if (!options.json)
    std::cout << fmt::format(gossip_row, "nodes", "fault", "strategy", "scoring", "coverage", "p50 ms",
                             "p99 ms", "max ms", "copies", "bytes", "honest", "result")
              << std::flush;
  boost::json::array rows;
  bool all_hold = true;
  for (const auto& trial : trials_of(options)) {
    const auto result = run_with_progress(trial);
    all_hold &= result.holds();
    const auto fault = gossip_fault_names.at(static_cast<std::size_t>(trial.fault));
    const auto strategy = pubsub::strategy_names.at(static_cast<std::size_t>(trial.routing));
    const auto coverage = 1 - static_cast<double>(result.lost) / static_cast<double>(result.expected);
    const auto ms = [](duration time) { return time / std::chrono::milliseconds{1}; };
    rows.push_back({{"nodes", trial.nodes},
                    {"fault", fault},
                    {"strategy", strategy},
                    {"scoring", trial.has_scoring},
                    {"expected", result.expected},
                    {"lost", result.lost},
                    {"coverage", coverage},
                    {"p50_ms", ms(result.p50)},
                    {"p99_ms", ms(result.p99)},
                    {"max_ms", ms(result.slowest)},
                    {"copies", result.copies},
                    {"bytes", result.traffic},
                    {"honest_share", result.honest_share},
                    {"holds", result.holds()}});
    const auto verdict = result.holds()    ? "ok"
                         : result.lost > 0 ? fmt::format("{} lost", result.lost)
                                           : "too slow";
    if (!options.json)
      std::cout << fmt::format(gossip_row, trial.nodes, fault, strategy, trial.has_scoring ? "on" : "off",
                               fmt::format("{:.2f}%", 100 * coverage), ms(result.p50), ms(result.p99),
                               ms(result.slowest), fmt::format("{:.1f}", result.copies),
                               fmt::format("{:.0f}", result.traffic),
                               fmt::format("{:.0f}%", 100 * result.honest_share), verdict)
                << std::flush;
  }
  if (options.json)
    std::cout << boost::json::serialize(boost::json::object{{"runs", std::move(rows)}}) << '\n';
  return all_hold ? 0 : 1;
}

} // namespace troupe::lab

// SPDX-License-Identifier: BSD-3-Clause
// The program troupe-bench, which `troupe bench` runs with its own arguments. It also has the other commands,
// as benchmarks start this same program as their nodes and workers.
#include "tools/bench/counter_kinds.hpp"
#include "tools/bench/flows_bench.hpp"
#include "tools/cli/bench_flags.hpp"

#include <algorithm>

int main(int argc, char** argv) {
  using namespace troupe::cli;
  constexpr benchmarks all{.link = run_bench_link,
                           .link_listener = run_bench_link_listener,
                           .sim = run_bench_sim,
                           .brb = run_bench_brb,
                           .snapshot = run_bench_snapshot,
                           .gossip = run_bench_gossip,
                           .gossip_member = run_bench_gossip_member,
                           .blocks = run_bench_blocks,
                           .overlay = run_bench_overlay,
                           .chunks = run_bench_chunks,
                           .cluster = run_bench_cluster,
                           .cluster_member = run_bench_cluster_member,
                           .durable = run_bench_durable,
                           .durable_node = run_bench_durable_node};
  auto commands = network_commands();
  commands.emplace_back([&all](CLI::App& app, action& chosen) { add_bench(app, chosen, all); });
  // Only the workers of `bench durable` get kinds. In any other node, their shards would change the figures.
  const std::vector<std::string_view> words{argv, argv + argc};
  constexpr std::array<std::string_view, 2> asks_for_counters{"--kinds", "bench"};
  troupe::program additions;
  if (!std::ranges::search(words, asks_for_counters).empty())
    additions.kinds = troupe::bench::with_flow_kinds(troupe::bench::counter_kinds());
  return run_command_line(argc, argv, std::move(additions), commands);
}

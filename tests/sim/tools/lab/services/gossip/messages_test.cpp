// SPDX-License-Identifier: BSD-3-Clause
// The workloads that send messages to all nodes, and what a run tells of them.
#include "tools/lab/result/results_json.hpp"
#include "tools/lab/run/experiment.hpp"
#include "tools/lab/scenario/scenario_loader.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace lab_messages_test {

using namespace troupe::lab;
using namespace std::chrono_literals;

run_record played(std::string_view workload, std::string_view more = "") {
  const auto text = fmt::format(R"(
format = 1
name = "test"
nodes = 8
voters = 3
load = "4s"
checks = ["all", "coverage"]

[[workload]]
kind = "{}"
count = 10
{}
)",
                                workload, more);
  const auto what = parse_scenario(text, "test.toml");
  if (!what)
    FAIL(what.error().front().text);
  return play(*what, {});
}

const check_result& coverage_in(const run_record& run) {
  return *std::ranges::find(run.checks, "coverage", &check_result::name);
}

TEST_CASE("lab messages: all nodes get them, and the run tells how", "[sim][lab]") {
  const std::string kind = GENERATE("pubsub", "broadcast");
  const auto run = played(kind);
  for (const auto& each : run.checks) {
    INFO(each.name << ": " << each.detail);
    CHECK(each.passed);
  }
  REQUIRE(run.spreads.size() == 1);
  const auto& spread = run.spreads.front();
  CHECK(spread.workload == kind);
  CHECK(spread.messages == 10);
  CHECK(spread.wanted == 70);
  CHECK(spread.reached == 70);
  CHECK(spread.copies >= 1);
  CHECK(spread.hops >= 1);
  CHECK(spread.hops_max < 8);
  CHECK(spread.latency_p99 >= spread.latency_p50);
  CHECK(spread.latency_p50 > 0ms);
  CHECK(count(run).ok == 10);
  const auto stored = results_object(run, figures_of(run), "");
  CHECK(stored.at("spreads").as_array().front().at("reached").to_number<int>() == 70);
}

TEST_CASE("lab messages: nodes that do not get a message are counted", "[sim][lab]") {
  const auto run = played("pubsub", R"(
[network]
detection = "1s"

[[fault]]
kind = "partition"
at = "1500ms"
lasts = "40s"
nodes = ["n8"]
)");
  // The load ends after 4 s, but gossip has forgotten the first messages by the time that n8 is back.
  CHECK_FALSE(coverage_in(run).passed);
  CHECK(run.spreads.front().reached < run.spreads.front().wanted);
  CHECK(count(run).failed > 0);
}

TEST_CASE("lab messages: a node that is back before its crash is noticed is not ready yet", "[sim][lab]") {
  const auto run = played("pubsub", R"(
first = "2200ms"
every = "50ms"

[[fault]]
kind = "crash"
at = "100ms"
lasts = "50ms"
nodes = ["n2"]
)");
  INFO(coverage_in(run).detail);
  CHECK(coverage_in(run).passed);
}

} // namespace lab_messages_test

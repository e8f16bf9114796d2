// SPDX-License-Identifier: BSD-3-Clause
// The workload that puts files and downloads them, and the nodes that spoil that.
#include "tools/lab/run/experiment.hpp"
#include "tools/lab/scenario/scenario_loader.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace lab_files_test {

using namespace troupe::lab;

run_record played(std::string_view head, std::string_view keys, std::string_view more = "") {
  const auto text = fmt::format(R"(
format = 1
name = "test"
voters = 1
load = "4s"
randomise = false
{}

[network]
bandwidth = 2_000_000

[[workload]]
kind = "files"
count = 1
{}
{}
)",
                                head, keys, more);
  const auto what = parse_scenario(text, "test.toml");
  if (!what)
    FAIL(what.error().front().text);
  return play(*what, {});
}

void check_all(const run_record& run) {
  for (const auto& each : run.checks) {
    INFO(each.name << ": " << each.detail);
    CHECK(each.passed);
  }
}

TEST_CASE("lab files: those who download a file pass its parts on", "[sim][lab]") {
  const auto run = played(R"(nodes = 21
checks = ["all", "no-part-twice", "many-sources", "fair-blame"])",
                          R"(bytes = 6_000_000
from = ["n1"])");
  check_all(run);
  REQUIRE(run.operations.size() == 1);
  CHECK(run.operations.front().outcome == operation_record::result::ok);
}

TEST_CASE("lab files: a node that exchanges parts badly is blamed if it can be, and delays others by seconds",
          "[sim][lab]") {
  const auto [role, is_blamed] = GENERATE(table<std::string, bool>({{"false-parts", true},
                                                                    {"false-proofs", true},
                                                                    {"greedy-reader", true},
                                                                    {"withhold-parts", false},
                                                                    {"drip-parts", false}}));
  INFO(role);
  const auto run = played(R"(nodes = 4
checks = ["all", "fair-blame"])",
                          R"(bytes = 3_500_000
within = "10s")",
                          fmt::format("[[byzantine]]\nnode = \"n4\"\nrole = \"{}\"", role));
  check_all(run);
  CHECK(run.checks.back().detail == (is_blamed ? "1 liars blamed" : "0 liars blamed"));
}

TEST_CASE("lab files: a seller of false parts and a forger are banned, and earn nothing", "[sim][lab]") {
  const std::string role = GENERATE("false-parts", "forge-payments");
  const auto run =
    played("nodes = 4\nchecks = [\"all\", \"fair-payments\", \"fair-blame\"]", "bytes = 3_500_000\nprice = 2",
           fmt::format("[[byzantine]]\nnode = \"n4\"\nrole = \"{}\"", role));
  check_all(run);
  CHECK(run.checks.back().detail == "1 liars blamed");
}

TEST_CASE("lab files: a download that takes too long fails", "[sim][lab]") {
  const auto run = played(R"(nodes = 2
checks = ["whole-files"])",
                          R"(bytes = 2_000_000
within = "500ms")");
  CHECK_FALSE(run.checks.front().passed);
  CHECK(count(run).failed == 1);
}

TEST_CASE("lab files: a store may end while the laboratory keeps it from opening its disk", "[sim][lab]") {
  const auto crashes = load_scenario(troupe::in_source_tree("tools/lab/scenarios/files-crashes.toml"));
  REQUIRE(crashes);
  experiment_options options;
  options.seed = GENERATE(127678012u, 123292382u);
  check_all(play(*crashes, options));
}

TEST_CASE("lab files: a store that restarts while it is asked has lost no file", "[sim][lab]") {
  experiment_options options;
  options.seed = 125;
  check_all(play(load_scenario(troupe::in_source_tree("tools/lab/scenarios/payments-crashes.toml")).value(),
                 options));
}

} // namespace lab_files_test

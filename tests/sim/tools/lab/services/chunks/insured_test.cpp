// SPDX-License-Identifier: BSD-3-Clause
// Why faulty insurers are blamed, and the ways in which the checks of insured chunks fail. The tier `lab`
// shows that the scenarios pass with other seeds, too.
#include "tools/lab/run/experiment.hpp"
#include "tools/lab/scenario/scenario_loader.hpp"
#include "tools/lab/scenario/scenario_text.hpp"
#include "tools/lab/services/chunks/insured.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>

namespace lab_insured_test {

using namespace troupe::lab;
using Catch::Matchers::Contains;

namespace {

scenario shipped(const std::string& name) {
  const auto what = load_scenario(troupe::in_source_tree("tools/lab/scenarios/insured-" + name + ".toml"));
  REQUIRE(what);
  return *what;
}

/// What all checks say.
std::string report(const scenario& what, verdict expected = verdict::passed, std::uint64_t seed = 1) {
  experiment_options how;
  how.seed = seed;
  const auto run = play(what, how);
  std::string all;
  for (const auto& check : run.checks)
    all += check.name + ": " + check.detail + "\n";
  INFO(all);
  CHECK(run.outcome == expected);
  return all;
}

/// The length of a chain depends on the keys, which come from the seed.
std::string report_with(const std::string& words, const scenario& what) {
  std::string said;
  for (std::uint64_t seed = 1; seed <= 30 && said.find(words) == std::string::npos; ++seed)
    said = report(what, verdict::passed, seed);
  CHECK_THAT(said, Contains(words));
  return said;
}

} // namespace

TEST_CASE("lab insured: a false pointer or a fork convicts its maker", "[sim][lab]") {
  const auto [name, reason] = GENERATE(table<std::string, std::string>({
    {"point-back", "points to a node that is not closer to the chunk"},
    {"point-outside", "shows a receipt that does not cover the chunk"},
    {"stranger", "points to a node that is no insurer of this policy"},
    {"fork", "has signed two roots for one log and size"},
  }));
  CHECK_THAT(report(shipped(name)),
             Contains(": 1 cheats, 2 policies without them; n3 is guilty: it " + reason));
}

TEST_CASE("lab insured: a node that ignores challenges is silent, and no cheat", "[sim][lab]") {
  CHECK_THAT(report(shipped("silence")), Contains(": 0 cheats") && Contains("n3 is silent"));
}

TEST_CASE("lab insured: the third node of a chain holds the chunk, or is guilty", "[sim][lab]") {
  auto what = shipped("dropped");
  CHECK_THAT(report_with("n4 is guilty: it has signed that it lacks the chunk (after 2 pointers)", what),
             Contains(": 1 cheats, 3 policies without them") && !Contains("losses-blamed: 0 of"));
  what.roles.clear();
  CHECK_THAT(report_with("held after up to 2 pointers", what), Contains("losses-blamed: 0 of 12"));
}

TEST_CASE("lab insured: an honest node that loses its chunks may be guilty", "[sim][lab]") {
  auto what = shipped("dropped");
  what.roles.clear();
  what.workloads.front().as<insured_spec>()->sync = false;
  auto& loss = what.faults.emplace_back();
  loss.at = std::chrono::milliseconds{1'500};
  loss.lasts = std::chrono::milliseconds{100};
  loss.nodes = {3};
  loss.style = "lose-chunks";
  CHECK_THAT(report(what), Contains("n4 is guilty: it has signed that it lacks the chunk"));
}

TEST_CASE("lab insured: full stores delete only other chunks", "[sim][lab]") {
  CHECK_THAT(report(shipped("full-disks")),
             Contains("losses-blamed: 0 of") && !Contains(" 0 chunks deleted"));
}

TEST_CASE("lab insured: the checks fail if there was nothing to find", "[sim][lab]") {
  auto what = shipped("stranger");
  auto& keys = *what.workloads.front().as<insured_spec>();
  keys.insurers = {0, 1};
  CHECK_THAT(report(what, verdict::failed), Contains("n3 has the role point-to-stranger, but was not found"));
  keys.insurers = {2};
  what.roles.front().what = "mute";
  CHECK_THAT(report(what, verdict::failed), Contains("no file was insured"));
  what.workloads.clear();
  CHECK_THAT(report(what, verdict::failed), Contains("needs a workload of kind \"insured\""));
}

TEST_CASE("lab insured: the workload needs real signatures, and one list that nodes accept", "[sim][lab]") {
  auto what = shipped("fork");
  REQUIRE(parse_scenario(to_toml(what), "test.toml"));
  SECTION("stubs") {
    what.signatures = signatures::stub;
  }
  SECTION("two lists") {
    what.workloads.emplace_back(insured_spec{});
  }
  SECTION("too many insurers") {
    what.nodes = 513;
  }
  CHECK_FALSE(parse_scenario(to_toml(what), "test.toml"));
}

} // namespace lab_insured_test

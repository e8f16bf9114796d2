// SPDX-License-Identifier: BSD-3-Clause
// The ways in which the checks of feeds, folders and parity fail. The tier `lab` shows that they can pass.
#include "tools/lab/run/experiment.hpp"
#include "tools/lab/scenario/scenario_loader.hpp"
#include "tools/lab/services/chunks/uploads.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <fstream>

namespace lab_feeds_and_folders_test {

using namespace troupe::lab;
using Catch::Matchers::Contains;

namespace {

const std::string updates_of_n2 = R"(
[[workload]]
kind = "feeds"
count = 40
first = "500ms"
every = "100ms"
from = ["n2"]
)";

std::string text_with(std::string_view check, const std::string& entries,
                      std::string_view signing = "ed25519") {
  return fmt::format(R"(
format = 1
name = "test"
signatures = "{}"
nodes = 3
voters = 1
load = "12s"
settle = "30s"
randomise = false
checks = ["{}"]
{}
)",
                     signing, check, entries);
}

scenario parsed(const std::string& text) {
  const auto what = parse_scenario(text, "test.toml");
  if (!what)
    FAIL(what.error().front().text);
  return *what;
}

/// Of the first check that fails.
std::string complaint(const scenario& what) {
  for (const auto& check : play(what, {}).checks)
    if (!check.passed)
      return check.detail;
  return {};
}

std::string crash(std::string_view node, std::string_view style, std::string_view at,
                  std::string_view lasts) {
  return fmt::format(
    "[[fault]]\nkind = \"crash\"\nnodes = [\"{}\"]\nstyle = \"{}\"\nat = \"{}\"\nlasts = \"{}\"\n", node,
    style, at, lasts);
}

std::string role_of_n3(std::string_view role) {
  return fmt::format("[[byzantine]]\nnode = \"n3\"\nrole = \"{}\"\n", role);
}

std::string feed_complaint(const std::string& faults) {
  return complaint(parsed(text_with("feeds-followed", updates_of_n2 + faults)));
}

} // namespace

TEST_CASE("lab feeds: the check fails if an owner uses a number again", "[sim][lab]") {
  const auto alone = crash("n1", "restart", "1s", "9s") + crash("n3", "restart", "1s", "9s");
  CHECK(feed_complaint(alone + crash("n2", "restart", "2s", "100ms")).empty());
  CHECK_THAT(feed_complaint(alone + crash("n2", "lose-chunks", "2s", "100ms")),
             Contains("as number 1, which was \"text 1\" before"));
}

TEST_CASE("lab feeds: the check fails if a follower lacks an update", "[sim][lab]") {
  const auto only_n3 = crash("n1", "restart", "1s", "10s") + crash("n2", "lose-disk", "9s", "1h");
  CHECK_THAT(feed_complaint(only_n3 + role_of_n3("withhold-share")), Contains("has skipped number"));
  CHECK_THAT(feed_complaint(only_n3 + role_of_n3("false-confirmations")), Contains("n1 has not got update"));
}

TEST_CASE("lab feeds: a forger is blamed", "[sim][lab]") {
  const auto run = play(parsed(text_with("fair-blame", updates_of_n2 + role_of_n3("forge-updates"))), {});
  CHECK(run.checks.front().detail == "1 liars blamed");
}

TEST_CASE("lab feeds: the check needs one workload, with real signatures", "[sim][lab]") {
  CHECK_THAT(complaint(parsed(text_with("feeds-followed", ""))), Contains("a workload of kind \"feeds\""));
  CHECK_FALSE(parse_scenario(text_with("all", updates_of_n2, "stub"), "test.toml"));
  CHECK_FALSE(parse_scenario(text_with("all", updates_of_n2 + updates_of_n2), "test.toml"));
}

TEST_CASE("lab folders: the scenario uploads-parity fails without parity", "[sim][lab]") {
  std::ifstream file{troupe::in_source_tree("tools/lab/scenarios/uploads-parity.toml")};
  auto what = parsed({std::istreambuf_iterator<char>{file}, {}});
  what.workloads.front().as<uploads_spec>()->parity = 0;
  CHECK_THAT(complaint(what), Contains("n1 cannot read file 1"));
}

TEST_CASE("lab folders: the check fails if only the listings arrive in time", "[sim][lab]") {
  const auto complaint_with = [](std::size_t size) {
    const std::string slow_folder = R"(
[network]
bandwidth = 10_000
[[workload]]
kind = "files"
count = 1
entries = 5
within = "5s"
bytes = )";
    return complaint(parsed(text_with("whole-files", slow_folder + std::to_string(size))));
  };
  CHECK(complaint_with(100).empty());
  CHECK_THAT(complaint_with(100'000), Contains("whole on"));
}

} // namespace lab_feeds_and_folders_test

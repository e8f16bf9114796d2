// SPDX-License-Identifier: BSD-3-Clause
// The workload "uploads", and the ways in which the check of acknowledged files fails.
#include "tools/lab/run/experiment.hpp"
#include "tools/lab/scenario/scenario_loader.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace lab_uploads_test {

using namespace troupe::lab;
using Catch::Matchers::StartsWith;

namespace {

constexpr std::string_view one_upload = R"(
[[workload]]
kind = "uploads"
rounds = 1
first = "1s"
from = ["n1"]
)";

/// The result of the check.
check_result judged(int nodes, std::string_view entries) {
  const auto text = fmt::format(R"(
format = 1
name = "test"
nodes = {}
voters = 1
load = "4s"
randomise = false
checks = ["acknowledged-readable"]
{}
)",
                                nodes, entries);
  const auto what = parse_scenario(text, "test.toml");
  if (!what)
    FAIL(what.error().front().text);
  return play(*what, {}).checks.front();
}

std::string damage_on(std::string_view node) {
  return fmt::format("[[fault]]\nkind = \"damage-chunks\"\nat = \"3s\"\namount = 1.0\nnodes = [\"{}\"]\n",
                     node);
}

} // namespace

TEST_CASE("lab uploads: one intact copy is enough", "[sim][lab]") {
  const auto found = judged(2, std::string{one_upload} + damage_on("n1"));
  CHECK(found.passed);
  CHECK(found.detail == "1 files read everywhere, 0 chunks deleted to make room");
}

TEST_CASE("lab uploads: the check fails if the other copy is damaged, or was never stored", "[sim][lab]") {
  const auto other =
    GENERATE(damage_on("n2"), std::string{"[[byzantine]]\nnode = \"n2\"\nrole = \"false-confirmations\"\n"});
  INFO(other);
  const auto found = judged(2, std::string{one_upload} + damage_on("n1") + other);
  CHECK_FALSE(found.passed);
  CHECK_THAT(found.detail, Catch::Matchers::Contains("cannot read file 1, which n1 has acknowledged"));
}

TEST_CASE("lab uploads: the check fails if nothing was acknowledged", "[sim][lab]") {
  const auto alone = judged(1, one_upload);
  CHECK_FALSE(alone.passed);
  CHECK_THAT(alone.detail, StartsWith("0 of 1 files were acknowledged, but at least 1 must be"));
  CHECK_FALSE(judged(2, "").passed);
}

TEST_CASE("lab uploads: the check fails if the run ends before the files are read", "[sim][lab]") {
  CHECK_FALSE(judged(2, "settle = \"1s\"" + std::string{one_upload}).passed);
}

} // namespace lab_uploads_test

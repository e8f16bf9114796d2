// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/brb_runs.hpp"

#include <catch2/catch.hpp>

namespace brb_runs_test {

using namespace troupe::bench;
namespace json = boost::json;

namespace {

const run_spec batched{own_name, 4, 64, 256, true, placement::processes};
const run_spec rival{original_name, 4, 64, 1, false, placement::processes};

member_figures member(double seconds, member_counts counts, std::vector<double> latencies = {},
                      double rss_mb = 1) {
  return {seconds, counts, 0, rss_mb, std::move(latencies)};
}

run_samples with_ops(double ops_s) {
  run_samples all;
  all.taken = 1;
  all.ops_s = {ops_s};
  return all;
}

std::vector<std::string> keys_of(const json::object& of) {
  std::vector<std::string> all;
  for (const auto& field : of)
    all.emplace_back(field.key());
  return all;
}

} // namespace

TEST_CASE("brb runs: the slowest member counts", "[unit][bench]") {
  REQUIRE(ops_per_second({member(2, {300}), member(1, {100}), member(4, {1000})}) == 100);
  REQUIRE(ops_per_second({}) == 0);
  REQUIRE(ops_per_second({member(0, {5})}) == 0);
}

TEST_CASE("brb runs: a refused command makes the run invalid", "[unit][bench]") {
  auto refused = member(1, {100});
  refused.failed = 1;
  REQUIRE(ops_per_second({member(1, {100}), refused}) == 0);
  run_samples all;
  add(all, {member(1, {100}), refused}, placement::processes);
  REQUIRE(all.taken == 1);
  REQUIRE(all.rss_mb.empty());
  REQUIRE(report_of(batched, all, 100).at("ops_s").is_null());
}

TEST_CASE("brb runs: frames and signatures are those of all members per operation of the group",
          "[unit][bench]") {
  // Both members delivered the same 100 operations per second, but one was measured for twice as long.
  const std::vector<member_figures> members{member(1, {100, 300, 100, 200}), member(2, {200, 200, 100, 300})};
  run_samples all;
  add(all, members, placement::processes);
  REQUIRE(all.messages_per_op == samples{4.0});   // 300 + 100 in a second, for 100 operations
  REQUIRE(all.signatures_per_op == samples{5.0}); // 300 + 200
  REQUIRE_FALSE(per_operation({member(1, {0, 5})}, [](const member_counts& c) { return c.frames; }));
  REQUIRE_FALSE(per_operation({}, [](const member_counts& c) { return c.frames; }));
}

TEST_CASE("brb runs: memory is that of the largest process or of the only one", "[unit][bench]") {
  const std::vector<member_figures> members{member(1, {10}, {}, 30), member(1, {10}, {}, 50)};
  run_samples apart;
  add(apart, members, placement::processes);
  REQUIRE(apart.rss_mb == samples{50});
  run_samples together;
  add(together, members, placement::one);
  REQUIRE(together.rss_mb == samples{30});
}

TEST_CASE("brb runs: latencies of all members are one sample", "[unit][bench]") {
  run_samples all;
  add(all, {member(1, {10}, {1, 2, 3}), member(1, {10}, {4, 5})}, placement::processes);
  REQUIRE(all.p50_ms == samples{3});
  REQUIRE(all.p99_ms == samples{5});
}

TEST_CASE("brb runs: a report has all keys in order and null for missing figures", "[unit][bench]") {
  const auto report = report_of(rival, with_ops(800), 100);
  REQUIRE(keys_of(report) == std::vector<std::string>{"algorithm", "n", "op_bytes", "batch", "fsync",
                                                      "placement", "ids", "load_pct", "ops_s", "p50_ms",
                                                      "p99_ms", "messages_per_op", "signatures_per_op",
                                                      "rss_mb", "samples"});
  REQUIRE(report.at("algorithm") == "brb-1.0.10");
  REQUIRE(report.at("placement") == "processes");
  REQUIRE(report.at("fsync") == false);
  REQUIRE(report.at("ops_s") == 800.0);
  for (const auto* key : {"p50_ms", "p99_ms", "messages_per_op", "signatures_per_op", "rss_mb"})
    REQUIRE(report.at(key).is_null());
  REQUIRE(report.at("samples").to_number<int>() == 1);
}

TEST_CASE("brb runs: one failed sample makes the figure null", "[unit][bench]") {
  REQUIRE(median_of({1, 0, 3}).is_null());
  REQUIRE(median_of({}).is_null());
  REQUIRE(median_of({3, 1, 2}) == 2.0);
}

TEST_CASE("brb runs: a ratio needs full load and the same placement", "[unit][bench]") {
  auto elsewhere = rival;
  elsewhere.where = placement::one;
  json::array runs{report_of(batched, with_ops(50'000), 100), report_of(batched, with_ops(5'000), 10),
                   report_of(elsewhere, with_ops(10), 100), report_of(rival, with_ops(80), 10)};
  REQUIRE(times_original(runs, batched).is_null());
  REQUIRE(ratios_of(runs).empty());
  runs.push_back(report_of(rival, with_ops(800), 100));
  REQUIRE(times_original(runs, batched) == 62.5);
  REQUIRE(ratios_of(runs) == "n=4, 64 B, processes, batch 256, fsync yes: 62.5 times brb-1.0.10\n");
}

TEST_CASE("brb runs: a failed run of the original has no ratio", "[unit][bench]") {
  REQUIRE(
    times_original({report_of(batched, with_ops(50'000), 100), report_of(rival, with_ops(0), 100)}, batched)
      .is_null());
}

TEST_CASE("brb runs: the original runs on request, whatever the batches", "[unit][bench]") {
  const auto rivals = [](const std::vector<run_spec>& all) {
    return std::count_if(all.begin(), all.end(), [](const auto& one) { return one.algorithm != own_name; });
  };
  REQUIRE(rivals(specs_of({}, {}, false)) == 0);
  REQUIRE(rivals(specs_of({4}, {256}, true)) == 3);
  for (const auto& one : specs_of({4}, {256}, true)) {
    REQUIRE(one.members == 4);
    REQUIRE(one.batch == (one.algorithm == own_name ? 256u : 1u));
    REQUIRE((one.algorithm == own_name || !one.fsync));
  }
}

TEST_CASE("brb runs: each own run of four with 64 B has an original one in its placement", "[unit][bench]") {
  const auto all = specs_of({4}, {}, true);
  for (const auto& own : all)
    if (own.algorithm == own_name && own.op_bytes == 64)
      REQUIRE(std::any_of(all.begin(), all.end(), [&](const auto& other) {
        return other.algorithm == original_name && other.where == own.where && other.op_bytes == 64;
      }));
}

TEST_CASE("brb runs: the table says failed for failed runs and nothing for missing figures",
          "[unit][bench]") {
  const auto table = table_of({report_of(rival, with_ops(0), 100), report_of(batched, with_ops(5), 10)});
  REQUIRE(table.find("failed") != std::string::npos);
  const auto last = table.substr(table.rfind('\n', table.size() - 2));
  REQUIRE(last.find("failed") == std::string::npos);
  REQUIRE(last.find(" - ") != std::string::npos);
}

TEST_CASE("brb runs: the ratios compare with a lone operation and with the signatures", "[unit][bench]") {
  const run_spec unbatched{own_name, 4, 64, 1, true, placement::processes};
  const auto with_latency = [](double p50_ms, double p99_ms) {
    auto run = with_ops(1);
    run.p50_ms = {p50_ms};
    run.p99_ms = {p99_ms};
    return run;
  };
  const json::array runs{report_of(unbatched, with_ops(1'500), 100),
                         report_of(unbatched, with_latency(2, 3), 10),
                         report_of(batched, with_latency(5, 12), 10)};
  const auto ratios = limit_ratios(runs, {25, 100}, 2);
  CHECK(ratios == json::object{{"signatures_allow_ops_s", 2'000.0},
                               {"unbatched_of_signatures", 0.75},
                               {"lone_p50_ms", 2.0},
                               {"light_p50_64", 2.5},
                               {"light_p99_64", 6.0}});
  CHECK_THAT(limit_ratios_text(ratios),
             Catch::Contains("0.75 of the 2000") && Catch::Contains("p50 2.5 and p99 6.0"));
  CHECK(limit_ratios({}, {25, 100}, 2).empty());
  CHECK(std::ranges::count_if(specs_of({}, {}, true), is_for_ratios) == 4);
}

} // namespace brb_runs_test

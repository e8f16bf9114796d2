// SPDX-License-Identifier: BSD-3-Clause
// Runs `troupe bench chunks` like a user, with so few chunks that the figures have no meaning.
#include "tools/process/child_process.hpp"

#include <boost/json.hpp>
#include <catch2/catch.hpp>

namespace bench_chunks_test {

using namespace troupe;
namespace json = boost::json;

TEST_CASE("bench chunks: the JSON has all figures, and every request finds its chunk", "[system][bench]") {
  process_options output_only;
  output_only.merge_stderr = false;
  const auto done =
    run({TROUPE_BINARY, "bench", "chunks", "--json", "--mb", "2", "--nodes", "16", "--samples", "1"}, {},
        output_only, child_process::seconds{200});
  REQUIRE(done.code == 0);
  const auto report = json::parse(done.output).as_object();
  CAPTURE(done.output);
  const auto& hashing = report.at("hashing").as_array();
  REQUIRE(hashing.at(0).at("system") == "portable");
  for (const auto& one : hashing) {
    REQUIRE(one.at("mb_s").to_number<double>() > 0);
    REQUIRE(one.at("times_cryptopp").is_null()); // only measured with --rivals
  }
  for (const auto* key : {"store_mb_s", "dd_mb_s"})
    REQUIRE(report.at(key).to_number<double>() > 0);
  REQUIRE(report.at("synchronisation").as_array().size() == 2);
  for (const auto& one : report.at("synchronisation").as_array()) {
    REQUIRE(one.at("chunks_s").to_number<double>() > 0);
    REQUIRE(one.at("share_of_hashing").to_number<double>() > 0);
    REQUIRE(one.at("deliveries").to_number<double>() > 0);
  }
  for (const auto* when : {"idle", "synchronising"})
    REQUIRE(report.at("user_waits").at(when).at("failed") == 0);
  REQUIRE(report.at("user_waits").at("idle").at("p50_ms").to_number<double>() > 0);
  REQUIRE(report.at("retrieval").is_array());
}

} // namespace bench_chunks_test

// SPDX-License-Identifier: BSD-3-Clause
// The lines in which a node answers a job.
#include "tools/cli/job_answer.hpp"

#include <catch2/catch.hpp>

namespace job_answer_test {

using troupe::cli::job_answer;

namespace {

std::string error_of(const std::string& text) {
  job_answer lines{nullptr};
  lines.add(text);
  REQUIRE(lines.result().has_value());
  REQUIRE_FALSE(lines.result()->has_value());
  return lines.result()->error().text;
}

} // namespace

TEST_CASE("job answer: lines may be cut anywhere, and the result is the last that counts", "[unit][cli]") {
  const std::string_view text =
    "{\"left\":2}\n\n \r\n{\"left\":1}\r\n{\"result\":{\"copies\":2}}\nnonsense\n";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    std::vector<std::int64_t> left;
    job_answer lines{[&](const boost::json::object& now) { left.push_back(now.at("left").as_int64()); }};
    lines.add(text.substr(0, cut));
    lines.add(text.substr(cut));
    CHECK(left == std::vector<std::int64_t>{2, 1});
    CHECK(lines.result().value().value().at("copies").as_int64() == 2);
  }
}

TEST_CASE("job answer: an error is harmless text", "[unit][cli]") {
  CHECK(error_of("{\"left\":2}\n{\"error\":\"no peer\"}\n") == "no peer");
  CHECK(error_of("{\"error\":\"a\\u001b[2J\\nb\"}\n").find_first_of("\033\n") == std::string::npos);
}

TEST_CASE("job answer: refuses what no node sends", "[unit][cli]") {
  for (const auto* text : {"<html>\n", "[]\n", "{\"result\":1}\n", "{\"error\":null}\n"})
    CHECK(error_of(text).starts_with("cannot read the answer"));
  CHECK(error_of(std::string(job_answer::line_max + 1, ' ')).starts_with("cannot read the answer"));
}

} // namespace job_answer_test

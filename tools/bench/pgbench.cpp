// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/pgbench.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cmath>
#include <filesystem>
#include <fstream>

namespace troupe::bench {

pgbench_run run_pgbench(const postgres_process& server, std::size_t callers, std::size_t keys,
                        double seconds) {
  const temporary_directory logs;
  const auto output_of = [&](const std::string& program, std::vector<std::string> words,
                             const std::string& input) {
    words.insert(words.begin(), postgres_process::programs() + "/" + program);
    const auto done =
      run(words, input, {.environment = {}, .directory = logs.path()}, child_process::seconds{seconds + 600});
    if (done.code != 0)
      throw std::runtime_error{program + " has failed: " + done.output};
    return done.output;
  };
  const auto sql = [&](const std::string& statements) {
    return output_of("psql", {"-XAtq", "-v", "ON_ERROR_STOP=1", server.url()}, statements);
  };
  sql(fmt::format("DROP TABLE IF EXISTS counters; CREATE TABLE counters (key int PRIMARY KEY, n bigint) WITH "
                  "(fillfactor = 70);"
                  "INSERT INTO counters SELECT generate_series(1, {}), 0;",
                  keys));
  // The time limit of pgbench includes connecting, which on a slow machine would leave no time for the calls.
  const auto began = std::chrono::steady_clock::now();
  output_of("pgbench", {"-n", "-c", std::to_string(callers), "-t1", "-f-", server.url()}, "SELECT 1\n");
  seconds += std::chrono::duration<double>{std::chrono::steady_clock::now() - began}.count();
  const auto report = output_of(
    "pgbench",
    {"-n", "-M", "prepared", "-c", std::to_string(callers), "-T",
     std::to_string(std::lround(std::ceil(seconds))), "-l", "-f", "-", server.url()},
    fmt::format("\\set key random(1, {})\nUPDATE counters SET n = n + 1 WHERE key = :key RETURNING n\n",
                keys));
  pgbench_run result{std::stod(report.substr(report.find("tps = ") + 6)), {}};
  for (const auto& file : std::filesystem::directory_iterator{logs.path()}) {
    std::ifstream log{file.path()};
    std::string skipped;
    for (float microseconds = 0; log >> skipped >> skipped >> microseconds && std::getline(log, skipped);)
      result.times_ms.push_back(microseconds / 1'000);
  }
  if (const auto sum = std::stoull(sql("SELECT sum(n) FROM counters;"));
      sum != result.times_ms.size() || sum == 0)
    throw std::runtime_error{
      fmt::format("pgbench has logged {} calls, but counts {}", result.times_ms.size(), sum)};
  return result;
}

} // namespace troupe::bench

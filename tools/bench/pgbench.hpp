// SPDX-License-Identifier: BSD-3-Clause
// What one would do without actors: pgbench sends one UPDATE for each call. Throws std::runtime_error if that
// fails, or the counters do not add up.
#pragma once

#include "tools/process/postgres_process.hpp"

namespace troupe::bench {

struct pgbench_run {
  double calls_s;
  std::vector<float> times_ms;
};

pgbench_run run_pgbench(const postgres_process& server, std::size_t callers, std::size_t keys,
                        double seconds);

} // namespace troupe::bench

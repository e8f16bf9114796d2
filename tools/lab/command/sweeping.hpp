// SPDX-License-Identifier: BSD-3-Clause
// The common part of commands that play many runs: reads scenario files and seeds, handles
// Ctrl-C, and shows progress.
#pragma once

#include "tools/lab/branch/branch_pool.hpp"
#include "tools/lab/sweep/sweep.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

/// Prints all errors and returns nothing if there are any. `command` is named in the
/// errors, e.g. "lab sweep".
std::optional<sweep_plan> planned(const std::vector<std::string>& files, const std::string& seeds,
                                  std::string_view command);

/// Plays the runs in simulation, without data for reports. `played` is as in sweep_hooks and may be null.
sweep_outcome swept(const sweep_plan& plan,
                    std::function<void(std::uint64_t, const run_record&)> played = {});

/// Plays branches of the scenario, which must outlive it, until Ctrl-C.
branch_pool pool_for(const scenario& played, unsigned jobs, unsigned run_limit_s);

/// A sweep that also plays the branches that an explorer chooses.
sweep_outcome explored(const sweep_plan& plan, unsigned run_limit_s);

} // namespace troupe::lab

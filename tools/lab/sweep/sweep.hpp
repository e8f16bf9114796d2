// SPDX-License-Identifier: BSD-3-Clause
// Plays many scenarios with many seeds on several threads and collects the results. Each run has its own
// actor system, clock and network, so runs do not affect each other. They end in any order, but the reported
// failure is always the first one in the order of the plan.
#pragma once

#include "messages/types/expected.hpp"
#include "tools/lab/scenario/scenario.hpp"
#include "tools/lab/sweep/seed_range.hpp"

#include <functional>
#include <set>

namespace troupe::lab {

struct sweep_plan {
  std::vector<scenario> scenarios; ///< one seed of all scenarios is played before the next seed
  seed_range seeds;
  unsigned jobs = 2;          ///< number of threads, at least 1
  bool past_failures = false; ///< continue after a run that failed unexpectedly

  std::uint64_t size() const { return scenarios.size() * seeds.size(); }
};

/// Plays one run. Called on any thread. An exception counts as a failure. Interrupted runs
/// are partial and not counted.
using player =
  std::function<run_record(const scenario& what, std::uint64_t seed, std::function<bool()> interrupted)>;

struct unexpected_run {
  std::size_t scenario = 0; ///< index in the plan
  std::uint64_t seed = 0;
  std::string what; ///< the failed check and its message, or why nothing could be played
  branch_path branch = {};
  bool may_crash = false; ///< or hang, so it must not be played in this process
};

constexpr std::size_t seeds_listed_max = 20; ///< failed seeds listed for each scenario

struct scenario_tally {
  std::uint64_t passed = 0;
  std::uint64_t failed = 0;
  std::set<std::uint64_t> failed_seeds; ///< the lowest ones, at most seeds_listed_max
  std::vector<std::string> failed_branches = {}; ///< the first ones, as flags of `lab run`; as many at most
};

struct sweep_totals {
  std::uint64_t schedules = 0; ///< complete runs
  std::uint64_t messages = 0;
  std::uint64_t events = 0;
  std::uint64_t checks = 0; ///< results of checks
  operation_counts operations;
  std::set<std::string> marks; ///< rare branches taken by any run
  std::uint64_t branches = 0;  ///< runs in addition to `schedules`
};

struct sweep_outcome {
  sweep_totals totals;
  std::vector<scenario_tally> tallies; ///< one for each scenario of the plan
  std::optional<unexpected_run> failure;
  bool interrupted = false;
  duration wall{};
  bool is_explored = false;
};

struct sweep_hooks {
  std::function<bool()> interrupted; ///< called often, on all threads
  std::function<void(const sweep_totals&, duration)>
    tell; ///< called on the caller's thread, about ten times per second
  /// Called for each counted run, with its index in the plan. One call at a time, in any order.
  std::function<void(std::uint64_t, const run_record&)> played;
};

sweep_outcome sweep(const sweep_plan& plan, const player& play, const sweep_hooks& hooks);

/// The scenarios that were expected to fail but never did. Empty unless the whole plan was played.
std::vector<std::size_t> never_failed(const sweep_plan& plan, const sweep_outcome& outcome);

} // namespace troupe::lab

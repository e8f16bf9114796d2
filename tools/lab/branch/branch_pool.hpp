// SPDX-License-Identifier: BSD-3-Clause
// Plays branches in child processes, so that one that crashes or hangs ends nothing else, and tests of users
// need not be thread-safe. It forks, so no other thread may be at work.
#pragma once

#include "tools/lab/branch/run_journal.hpp"

#include <chrono>
#include <optional>

namespace troupe::lab {

struct branch_order {
  std::uint64_t seed = 0;
  branch_path path;
};

struct branch_outcome {
  std::string failure; ///< the first failed check and its message, or why the run broke off; empty: it passed
  bool broke_off = false;
  std::vector<std::string> failed_checks = {};
  std::vector<first_mark> marks = {};
  std::uint64_t events = 0;
  std::uint64_t messages = 0;
  std::uint64_t checks = 0;
  operation_counts operations = {};
};

constexpr unsigned run_limit_default_s = 300;

struct branch_pool {
  branch_player player;
  unsigned jobs = 2;
  std::chrono::seconds run_limit{run_limit_default_s}; ///< CPU time after which a run counts as hanging
  std::function<bool()> interrupted = [] { return false; };
  std::function<void()> after_each = [] {};

  /// The outcomes in the order given, or nothing if it was interrupted. Throws std::system_error if the
  /// system refuses a process.
  std::optional<std::vector<branch_outcome>> play(const std::vector<branch_order>& orders) const;
};

} // namespace troupe::lab

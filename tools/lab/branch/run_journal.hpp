// SPDX-License-Identifier: BSD-3-Clause
// What explaining and exploring want to know about one run, and how they have it played. Plain data.
#pragma once

#include "tools/lab/run/run_record.hpp"

#include <functional>

namespace troupe::lab {

/// Between two runs of actors. A branch can begin here.
struct run_moment {
  std::uint64_t event = 0; ///< how many have happened
  duration at{};
};

struct happening {
  /// Those that tell most come first.
  enum class kind : std::uint8_t { fault, operation, mark, node, loss, message, timer, actor };
  kind of;
  run_moment after; ///< the last moment before it
  std::string text;
};

struct first_mark {
  std::string name;
  std::uint64_t event = 0; ///< of the first moment after it
};

struct run_journal {
  static constexpr std::size_t moments_max = 1U << 22U; ///< 64 MiB

  // ---- what is wanted
  bool keeps_moments = false;
  std::function<void(happening)> tell; ///< may be null

  // ---- what the run fills in
  std::vector<run_moment> moments;
  std::vector<first_mark> marks; ///< in the order in which they were hit
};

/// Plays a scenario or a test in simulation. The same seed and path must give the same run.
using branch_player =
  std::function<run_record(std::uint64_t seed, const branch_path& path, run_journal& journal)>;

} // namespace troupe::lab

// SPDX-License-Identifier: BSD-3-Clause
// The options of a supervisor and its children, as plain data.
#pragma once

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/restart_policy.hpp"

#include <string>

namespace troupe {

struct child_spec {
  /// For stop_within: the child is never killed. make_child() sets it for supervisors, as they must not end
  /// before their own children.
  static constexpr duration no_deadline = duration::max();

  std::string key; ///< unique in its supervisor; the last part of the child's logical path
  restart kind = restart::permanent;
  duration stop_within = std::chrono::seconds{1}; ///< time to stop after being asked, before it is killed
};

struct supervision_options {
  strategy plan = strategy::one_for_one;
  std::size_t intensity = 3;                 ///< restarts (not counting crashes charged to a peer) ...
  duration period = std::chrono::seconds{5}; ///< ... within this time; one more ends the supervisor
  backoff_options wait = {};
  std::size_t children_max = 65536;
};

} // namespace troupe

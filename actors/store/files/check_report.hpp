// SPDX-License-Identifier: BSD-3-Clause
// The progress and result of `troupe check`, which reads and verifies all data in a store.
#pragma once

#include "messages/crypto/sha256.hpp"

#include <vector>

namespace troupe::store {

/// The numbers count chunks, or parts of files.
struct check_report {
  std::uint64_t checked = 0;
  std::uint64_t damaged = 0;
  std::uint64_t total = 0;
  bool is_complete = false;
  std::pair<digest, std::uint64_t> next = {}; ///< where the store goes on

  // The last step of a check fills in the fields below. They also count what was lost before the check.
  std::uint64_t missing = 0;            ///< What is still missing of the files that the node has to keep.
  std::uint64_t missing_for_others = 0; ///< Chunks that the node has held for other nodes, and still lacks.
  std::uint64_t repaired = 0;
  std::uint64_t unreadable = 0;        ///< Damaged stretches of the log, which may have listed further files.
  std::vector<digest> incomplete = {}; ///< The files and feeds that `missing` is about.
};

} // namespace troupe::store

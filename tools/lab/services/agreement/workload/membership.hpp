// SPDX-License-Identifier: BSD-3-Clause
// [[workload]] of kind "membership": changes the voting group. Voters ask for joins and leaves, and repeat
// those that have not happened in the quiet phase. Other algorithms have no votes, so the new group is
// installed on one node after another.
#pragma once

#include "tools/lab/services/services.hpp"

namespace troupe::lab {

struct membership_spec {
  static constexpr std::string_view kind = "membership";

  std::vector<node_index> join;                    ///< in this order
  std::vector<node_index> leave;                   ///< after the joins
  duration first{};                                ///< time of the first proposal
  duration every = std::chrono::seconds{1};        ///< between two proposals
  duration stagger = std::chrono::milliseconds{0}; ///< between two nodes, when a group is installed
  bool approved = true;                            ///< false makes the group open, for all workloads

  friend bool operator==(const membership_spec&, const membership_spec&) = default;
};

/// The nodes of a run have this setting only if their group is open.
constexpr const char* open_group_setting = "agreement.group_changes";

workload_kind membership_kind();

/// Whether the node is a member during the whole run.
bool always_votes(const scenario& in, node_index which);

} // namespace troupe::lab

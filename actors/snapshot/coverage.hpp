// SPDX-License-Identifier: BSD-3-Clause
// What a snapshot covers: chooses its members from the roll call, and tells users what was checked and what
// was left out (docs/protocols/snapshot.md). Pure.
#pragma once

#include "actors/snapshot/verify.hpp"
#include "actors/survey/tally.hpp"
#include "messages/codec/cut_codec.hpp"

namespace troupe::snapshot {

struct omission {
  peer_id node; ///< empty if it concerns no single node
  std::string why;
};

struct membership {
  cut_plan plan;
  std::vector<peer_id> observed;  ///< they let the initiator look; the nearest first
  std::vector<peer_id> strangers; ///< direct peers that only give their public state
  std::vector<omission> left_out;
};

/// The initiator must have answered.
membership choose_members(const snapshot_id& id, const survey::findings& roll);
/// The connections between members that are newer than the plan.
std::vector<omission> unplanned_links(const cut_plan& plan, const survey::findings& reports);

/// One sentence for each check that find_flaw and find_lane_flaw had something to do for.
std::vector<std::string> checks_of(const saved_nodes& nodes, const recorded_lanes& lanes);
/// What the states and the records of the lanes do not show.
std::vector<omission> gaps_of(const saved_nodes& nodes, const recorded_lanes& lanes);

} // namespace troupe::snapshot

// SPDX-License-Identifier: BSD-3-Clause
// Checks whether a snapshot is consistent: whether no message was received before the cut but sent after it,
// and whether exactly the messages in flight were recorded (docs/protocols/snapshot.md). Pure.
#pragma once

#include "messages/codec/snapshot_codec.hpp"
#include "messages/types/lane_record.hpp"

#include <map>
#include <set>

namespace troupe::snapshot {

/// What each node has saved.
using saved_nodes = std::map<peer_id, std::vector<saved>>;

/// Returns what is wrong, as one line; nothing if the snapshot is consistent.
std::optional<std::string> find_flaw(const saved_nodes& nodes);
/// The services that record their messages by themselves, with a `participant`. find_flaw checks these.
std::set<std::string> self_recording(const saved_nodes& nodes);

/// What the lanes of each node have recorded.
using recorded_lanes = std::map<peer_id, std::vector<lane_record>>;

/// The same for the lanes: compares what each side has recorded with what the other one has sent.
std::optional<std::string> find_lane_flaw(const recorded_lanes& nodes);

} // namespace troupe::snapshot

// SPDX-License-Identifier: BSD-3-Clause
// How a snapshot cuts the lanes of a node (docs/protocols/snapshot.md). The orders go to the peers actor, so
// that they keep their place between the frames that a service sends.
#pragma once

#include "actors/runtime/trace/span.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/types/lane_record.hpp"
#include "messages/types/peer_id.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>

namespace troupe::peer {

/// The frame of a marker, on any lane. Its payload is the token of the snapshot, little endian.
constexpr std::uint16_t lane_marker_type = 0x0606;

/// No FlatBuffer is as short as a marker.
inline bool is_lane_marker(const frame_run::item& frame) {
  return frame.type == lane_marker_type && frame.length == sizeof(std::uint64_t);
}

using lane_records = expected<std::vector<snapshot::lane_record>, explained>;

/// One snapshot on one node. Its functions are called inside the actors of the peers.
struct lane_cut {
  std::uint64_t token = 0;                          ///< names the snapshot in markers
  std::vector<peer_id> peers = {};                  ///< whose lanes are recorded
  std::map<std::string, std::string> services = {}; ///< by protocol; other lanes are cut at `begin`
  std::set<std::string> ignored = {};               ///< protocols that are not recorded
  std::size_t listed_bytes_max = 0;                 ///< for each peer; further frames are only counted
  time_anchor anchor = {};
  std::function<std::string(const std::string& protocol, const frame_run&, const frame_run::item&)> describe =
    nullptr;
  /// Called once for each peer, unless its actor fails.
  std::function<void(const peer_id&, lane_records)> done = nullptr;
};

enum class cut_step : std::uint8_t {
  begin,  ///< hold back the frames for all services
  mark,   ///< a service saves its state: what it sends from now on comes after the marker
  release ///< it has saved its state: pass its frames on again
};

struct cut_order {
  std::shared_ptr<const lane_cut> cut;
  cut_step step = cut_step::begin;
  std::string service = {};
  std::shared_ptr<const void> latch = nullptr; ///< its last copy is gone when all peers have carried it out
  bool is_blurred = false;                     ///< for `mark`: the service may have lost frames
};

} // namespace troupe::peer

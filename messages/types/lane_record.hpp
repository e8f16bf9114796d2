// SPDX-License-Identifier: BSD-3-Clause
// What a snapshot records of one lane to one peer (docs/protocols/snapshot.md).
#pragma once

#include "messages/types/bytes.hpp"

namespace troupe::snapshot {

/// A frame that was sent before its sender saved its state, and passed on after its receiver did.
struct recorded_frame {
  static constexpr std::size_t payload_max = 256; ///< bytes that are kept, and those of the text
  static constexpr std::size_t overhead = 128;    ///< bytes in a report, without text and payload

  std::uint64_t number = 0;
  std::uint16_t type = 0;
  std::uint32_t size = 0;        ///< of the whole payload
  std::uint64_t received_us = 0; ///< since 1970
  std::string text = {};         ///< describes it, such as "Echo"
  bytes payload = {};
};

struct lane_record {
  std::uint64_t peer = 0; ///< its member_key
  std::string protocol = {};
  std::string service = {}; ///< empty if the lane belongs to none
  bool is_reliable = true;
  std::uint64_t sent = 0;      ///< number of the last frame to the peer before the state was saved
  std::uint64_t received = 0;  ///< and of the last one from it
  std::uint64_t unlisted = 0;  ///< frames in flight that were only counted
  std::uint64_t markers = 0;   ///< of other snapshots, in flight; they have numbers, too
  std::uint64_t marker_us = 0; ///< when the peer's marker came, since 1970
  bool is_blurred = false;     ///< frames passed while the service saved its state
  std::vector<recorded_frame> in_flight = {};
  bool has_participant = false; ///< its service records it, too
};

} // namespace troupe::snapshot

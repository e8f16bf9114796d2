// SPDX-License-Identifier: BSD-3-Clause
// The question and the answer of the survey that takes a snapshot (docs/protocols/snapshot.md). Pure.
#pragma once

#include "messages/codec/snapshot_codec.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/lane_record.hpp"

namespace troupe::snapshot {

/// Who takes part in a snapshot, and between whom the lanes are recorded.
class cut_plan {
public:
  explicit cut_plan(marker members);

  const marker& members() const { return members_; }
  /// Both must be members.
  void link(const peer_id& first, const peer_id& second);
  bool are_linked(const peer_id& first, const peer_id& second) const;
  std::size_t links_of(const peer_id& member) const;
  /// When a member answered the roll call, by its own clock. So it can tell an old plan. 0 for other nodes.
  std::uint64_t called_ns(const peer_id& node) const;
  void set_called_ns(const peer_id& member, std::uint64_t time) { called_ns_.at(place_of(member)) = time; }

  bytes encode() const;
  /// Nothing if it is malformed.
  static std::optional<cut_plan> decode(const peer_id& initiator, byte_view encoded);

private:
  std::size_t size() const { return members_.members.size(); }
  std::size_t place_of(const peer_id& node) const; // size() if it is no member
  bool has_link(std::size_t row, std::size_t column) const;

  marker members_;
  bytes links_; // a bit for each pair
  std::vector<std::uint64_t> called_ns_;
};

/// What one node has saved and recorded.
struct cut_report {
  std::vector<saved> services = {};
  std::vector<lane_record> lanes = {};
};

/// Fails if the states are larger than saved_bytes_max.
expected<bytes, explained> encode_report(const cut_report& report);
/// Nothing if it is malformed or exceeds a limit.
std::optional<cut_report> decode_report(byte_view encoded);
/// About the memory that it takes.
std::size_t size_of(const lane_record& lane);

} // namespace troupe::snapshot

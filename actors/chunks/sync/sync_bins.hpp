// SPDX-License-Identifier: BSD-3-Clause
// From which bins of a peer a node gets chunks, and the names of the streams (docs/protocols/chunks.md).
// Pure.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "messages/codec/chunks_codec.hpp"

#include <bitset>

namespace troupe::chunks {

using bin_set = std::bitset<bin_count>;

/// A neighbour sends all bins from the depth on, and a farther peer only the bin that it is in.
inline bool syncs(std::size_t bin, std::size_t proximity, std::size_t depth) {
  return proximity < depth ? bin == proximity : bin >= depth;
}

inline stream_name stream_of_bin(std::size_t bin) {
  return {"SYNC", {static_cast<std::uint8_t>(bin)}};
}
/// Nothing if it is another kind of stream.
inline std::optional<std::size_t> bin_of(const stream_name& stream) {
  const bool is_bin = stream.name == "SYNC" && stream.key.size() == 1 && stream.key[0] < bin_count;
  return is_bin ? std::optional<std::size_t>{stream.key[0]} : std::nullopt;
}

/// This node can send to the peer now, or cannot any more. The other direction opens and closes on its own.
struct lane_changed {
  peer_id peer;
  bool is_open;
};
/// Frames for a peer, which share the lane's credit with the streams.
struct outlet {
  peer_id to;
  chunk_ptr frames;
};

} // namespace troupe::chunks

// SPDX-License-Identifier: BSD-3-Clause
// The nodes around this one, and whom to ask for a chunk (docs/protocols/chunks.md). Pure.
#pragma once

#include "actors/overlay/address.hpp"
#include "messages/types/peer_id.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace troupe::chunks {

/// A copy of what the overlay knows.
struct surroundings {
  struct neighbour {
    peer_id who;
    overlay::address at;
    bool is_in_memory = false; ///< It has said that it has no disk. Only upstream::reachable tells that.
  };
  overlay::address self{};
  std::size_t depth = 0; ///< nodes with this proximity or more are neighbours, and store the same chunks
  std::vector<neighbour> full; ///< connected full nodes
  bool is_light = false;       ///< this node stores nothing for others

  /// Null unless it is a connected full node.
  const overlay::address* place_of(const peer_id& peer) const {
    const auto found = std::ranges::find(full, peer, &neighbour::who);
    return found == full.end() ? nullptr : &found->at;
  }
};
/// Tells the parts of the node that they have changed.
struct moved {
  std::shared_ptr<const surroundings> now;
};

/// Whether this node should store the chunk.
inline bool is_responsible(const surroundings& now, const overlay::address& chunk) {
  return !now.is_light && overlay::proximity(now.self, chunk) >= now.depth;
}

/// The next node to ask for a chunk: the closest one to it of those that may be asked, or nothing. `origin`:
/// the full node that asks this one; nothing for this node's users and for light nodes. `without`: nodes that
/// are not asked.
///
/// Requests of others follow the rule of Swarm 0.5. They are only forwarded if this node is as close to the
/// chunk as the origin is, or closer. They go to closer nodes or, if this node is responsible for the chunk,
/// to its neighbours, but only to nodes that are closer than the origin. So every two hops bring a request
/// closer to the chunk, and it never goes in a circle.
///
/// Requests without an origin may go to any node, the closest ones first. In Swarm, they follow the same
/// rule. But a node often knows only two closer ones, and if both are faulty, it would not find the chunk.
/// The others forward such a request if they are as close to the chunk as this node, or look whether they
/// have the chunk.
///
/// Nobody asks a light node, so it forwards nothing, and its requests cannot come back to it. Its address
/// does not matter: the full node that it asks treats the request like one of its own users.
std::optional<peer_id> next_hop(const surroundings& now, const overlay::address& chunk,
                                const std::optional<overlay::address>& origin,
                                const std::set<peer_id>& without);

} // namespace troupe::chunks

// SPDX-License-Identifier: BSD-3-Clause
// The neighbourhood depth by which a node exchanges and keeps chunks (docs/protocols/chunks.md). When a
// neighbour leaves, the lower depth counts at once, so that its chunks get new copies. But after a start or a
// time without peers, the overlay reports too low a depth, as the node is not connected to all of its
// neighbours yet. If the node acted on it, it would offer peers chunks that they should not have. So then a
// lower depth only counts after some time. Pure.
#pragma once

#include "messages/types/time.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

namespace troupe::chunks {

class steady_depth {
public:
  /// How long a lower depth must stay the same. Longer than it takes to notice that a node cannot be dialled.
  static constexpr duration settled_after = std::chrono::seconds{15};

  /// `before`: the depth before the node was restarted.
  explicit steady_depth(std::size_t before = 0) : value_(before) {}

  /// `seen`: the overlay's depth; nothing if no full node is connected, as it means nothing then.
  void update(std::optional<std::size_t> seen, time_point now) {
    if (seen != seen_)
      since_ = now;
    seen_ = seen;
    if (now - lowered_at_ >= settled_after)
      before_ = value_;
    if (!seen) // if all peers have left within a moment, it was this node that has lost its connection
      value_ = std::max(value_, before_);
    is_reached_ = seen && (is_reached_ || *seen >= value_ || now - since_ >= settled_after);
    if (is_reached_ && *seen < std::exchange(value_, *seen))
      lowered_at_ = now;
  }
  std::size_t value() const { return value_; }
  /// When a lower depth will count. Update it again then, also if nothing changes.
  std::optional<time_point> settles_at() const {
    return seen_ && *seen_ < value_ ? std::optional{since_ + settled_after} : std::nullopt;
  }

private:
  std::size_t value_;
  std::optional<std::size_t> seen_;
  bool is_reached_ = false; // the node has had all of its neighbours, or has waited for them
  std::size_t before_ = 0;  // the value before it was lowered lately
  time_point lowered_at_{};
  time_point since_; // when it was first seen
};

} // namespace troupe::chunks

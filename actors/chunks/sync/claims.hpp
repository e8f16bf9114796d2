// SPDX-License-Identifier: BSD-3-Clause
// Which chunks are being requested on streams, so that a chunk that several peers offer is sent only once. A
// batch of chunks waits until none of them is requested from another peer. It holds nothing while it waits,
// so two batches never wait for each other. Pure.
#pragma once

#include "messages/crypto/sha256.hpp"
#include "messages/types/peer_id.hpp"

#include <algorithm>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace troupe::chunks {

class claims {
public:
  /// A subscription, which has one batch at a time.
  using owner = std::pair<peer_id, std::uint32_t>;
  struct claim {
    owner who;
    std::vector<digest> chunks;
  };

  /// Returns whether the chunks can be requested now. If not, release() returns the claim later.
  bool add(claim what) {
    const bool now = is_free(what);
    now ? take(what) : waiting_.push_back(std::move(what));
    return now;
  }
  /// The chunks are stored, or given up. Returns the claims whose turn it is now.
  std::vector<claim> release(const owner& who) {
    waiting_.remove_if([&](const claim& one) { return one.who == who; });
    if (const auto gone = held_.extract(who))
      for (const auto& chunk : gone.mapped())
        taken_.erase(chunk);
    std::vector<claim> next;
    waiting_.remove_if([&](claim& one) {
      const bool now = is_free(one);
      if (now) {
        take(one);
        next.push_back(std::move(one));
      }
      return now;
    });
    return next;
  }

private:
  bool is_free(const claim& what) const {
    return std::ranges::none_of(what.chunks, [&](const digest& one) { return taken_.contains(one); });
  }
  void take(const claim& what) {
    taken_.insert(what.chunks.begin(), what.chunks.end());
    held_[what.who] = what.chunks;
  }

  std::set<digest> taken_;
  std::map<owner, std::vector<digest>> held_;
  std::list<claim> waiting_; // the oldest first
};

} // namespace troupe::chunks

// SPDX-License-Identifier: BSD-3-Clause
// Decides who may connect to a node: its lists, and then the embedder's function. Any thread.
#pragma once

#include "messages/types/multiaddr.hpp"
#include "node/config/peer_access.hpp"

#include <functional>
#include <mutex>

namespace troupe {

class access_filter {
public:
  using decision = std::function<bool(const peer_id&, const multiaddr&)>;

  explicit access_filter(decision embedders) : embedders_(std::move(embedders)) {}

  void set(peer_access access) {
    const std::lock_guard guard{mutex_};
    access_ = std::move(access);
  }

  /// A function of the embedder that throws refuses the peer.
  bool admits(const peer_id& who, const multiaddr& address) const {
    if (const std::lock_guard guard{mutex_}; !access_.admits(who))
      return false;
    try {
      return !embedders_ || embedders_(who, address);
    } catch (...) {
      return false;
    }
  }

private:
  const decision embedders_;
  mutable std::mutex mutex_;
  peer_access access_;
};

} // namespace troupe

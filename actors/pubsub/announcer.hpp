// SPDX-License-Identifier: BSD-3-Clause
// The IHAVE messages of all topics that wait to be sent. A peer reads only a few RPCs with them in each
// heartbeat, so topics share these RPCs, and take turns. Part of `router`. Pure.
#pragma once

#include "messages/codec/pubsub_codec.hpp"
#include "messages/types/random_stream.hpp"

#include <map>
#include <memory>

namespace troupe::pubsub {

/// The recent messages of a topic, and the peers that should hear of them.
struct announcement {
  std::string topic;
  std::vector<bytes> ids;
  std::vector<peer_id> to;
};

class announcer {
public:
  /// `ids_max` counts for one RPC.
  announcer(std::size_t ids_max, random_stream rng) : ids_max_(ids_max), rng_(rng) {}

  /// It replaces what these peers have not heard yet of the same topic.
  void add(announcement news);
  void forget(const peer_id& peer) { waiting_.erase(peer); }
  bool empty() const { return waiting_.empty(); }
  /// Returns one RPC for each peer for which something waits.
  std::vector<std::pair<peer_id, rpc_writer>> take_round();

private:
  struct unsent {
    std::shared_ptr<const announcement> news;
    std::size_t next; ///< an index into its ids, modulo their number
    std::size_t left;
  };

  rpc_writer fill_rpc(std::vector<unsent>& topics) const;

  std::size_t ids_max_;
  random_stream rng_;
  std::map<peer_id, std::vector<unsent>> waiting_; // for each peer in the order of their turns
};

} // namespace troupe::pubsub

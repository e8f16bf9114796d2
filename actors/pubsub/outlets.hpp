// SPDX-License-Identifier: BSD-3-Clause
// The streams on which this node sends RPCs, one for each peer. Belongs to the router's actor.
#pragma once

#include "actors/pubsub/outlet.hpp"
#include "actors/pubsub/parameters.hpp"

#include <map>
#include <string>
#include <variant>
#include <vector>

namespace troupe::pubsub {

/// The protocols that this node speaks, in the order of `protocol`.
const std::vector<std::string>& protocols();

// ---- what the owner hears. `attempt` is the number of the stream, as news about an old one may come late.
struct outlet_opened {
  peer_id to;
  std::uint64_t attempt;
  outlet_ptr queue;
  protocol speaks;
};
struct outlet_closed {
  peer_id to;
  std::uint64_t attempt;
};
/// A peer's queue has room again.
struct outlet_drained {};
using outlet_news = std::variant<outlet_opened, outlet_closed, outlet_drained>;

class outlets {
public:
  /// `tell` is called on the network thread.
  outlets(std::function<void(outlet_news)> tell, std::shared_ptr<const node_clock> clock,
          outlet::total queued)
    : tell_(std::move(tell)), clock_(std::move(clock)), queued_(std::move(queued)) {}

  /// An order for the peers.
  peer::open_stream open(const peer_id& to);
  // False if it is about an old stream:
  bool take(outlet_opened& up);
  bool take(const outlet_closed& down);
  void forget(const peer_id& who) { all_.erase(who); }
  /// Null if there is no open stream to the peer.
  outlet_ptr find(const peer_id& who) const;

private:
  struct entry {
    std::uint64_t attempt = 0;
    outlet_ptr queue = nullptr;
  };

  std::function<void(outlet_news)> tell_;
  std::shared_ptr<const node_clock> clock_;
  outlet::total queued_;
  std::uint64_t last_attempt_ = 0;
  std::map<peer_id, entry> all_;
};

} // namespace troupe::pubsub

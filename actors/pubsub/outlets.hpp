// SPDX-License-Identifier: BSD-3-Clause
// The streams on which this node sends RPCs, one for each peer. Belongs to the router's actor.
#pragma once

#include "actors/pubsub/outlet.hpp"
#include "actors/pubsub/parameters.hpp"

#include <map>
#include <set>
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
  bool is_link_lost = false;
};
/// A peer's queue has room again.
struct outlet_drained {};
using outlet_news = std::variant<outlet_opened, outlet_closed, outlet_drained>;

class outlets {
public:
  static constexpr std::size_t doubted_max = 16; ///< outlets that keep copies at one time

  /// `tell` is called on the network thread. So is `post_order`, which passes an order to the peers.
  outlets(std::function<void(outlet_news)> tell, std::function<void(peer::open_stream)> post_order,
          std::shared_ptr<const node_clock> clock, outlet::total queued)
    : tell_(std::move(tell)), post_order_(std::move(post_order)), clock_(std::move(clock)),
      queued_(std::move(queued)) {}

  /// An order for the peers.
  peer::open_stream open(const peer_id& to);
  // False if it is about an old stream:
  bool take(outlet_opened& up);
  bool take(const outlet_closed& down);
  /// The peer has opened a stream. A second one may come from a new connection, while this node still writes
  /// into a dead one. If the outlet's connection then ends, its next outlet sends the messages since again.
  /// Both functions return whether the peer is going to tell its subscriptions again. rust-libp2p never does.
  bool peer_opened_stream(const peer_id& who, const peer::stream& on = {});
  bool peer_closed_stream(const peer_id& who, const peer::stream& on);
  /// Turns off the pauses for this peer if `agent` (from the identify protocol) shows that it is not
  /// rust-libp2p.
  void identified(const peer_id& who, std::string_view agent);
  void forget(const peer_id& who) {
    all_.erase(who);
    not_rust_.erase(who);
    writers_.erase(who);
    doubted_.erase(who);
  }
  /// Null if there is no open stream to the peer.
  outlet_ptr find(const peer_id& who) const;

private:
  void doubt(const peer_id& who);

  struct entry {
    std::uint64_t attempt = 0;
    outlet_ptr queue = nullptr;
  };

  std::function<void(outlet_news)> tell_;
  std::function<void(peer::open_stream)> post_order_;
  std::shared_ptr<const node_clock> clock_;
  outlet::total queued_;
  std::uint64_t last_attempt_ = 0;
  std::map<peer_id, entry> all_;
  std::set<peer_id> not_rust_; ///< a peer without identify may be rust-libp2p
  /// The peers that have opened a stream, each with those of its streams that are still open.
  std::map<peer_id, std::vector<peer::stream>> writers_;
  std::map<peer_id, outlet_ptr> doubted_;
};

} // namespace troupe::pubsub

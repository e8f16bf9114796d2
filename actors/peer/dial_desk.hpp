// SPDX-License-Identifier: BSD-3-Clause
// Manages all dials of a node: assigns their ids, remembers who asked for each, and limits how many run at
// once. The others wait in a queue. Dials that somebody waits for go first, the newest in front. Addresses
// without a peer id are dialled again until a peer answers. Pure; owned by the peers actor.
#pragma once

#include "actors/peer/dialler.hpp"
#include "transport/network.hpp"

#include <deque>
#include <map>

namespace troupe::peer {

class dial_desk {
public:
  /// Addresses without a peer id that are kept; at the limit, the oldest are dropped.
  static constexpr std::size_t unknown_max = 256;
  static constexpr std::size_t waiting_max = 4096; ///< dials in the queue

  enum class kind : std::uint8_t { peer, unknown, stream, introduced, once, direct };
  struct owner {
    kind what;
    peer_id who;                      ///< not set if a dial to an unknown peer failed
    std::vector<multiaddr> addresses; ///< for `unknown`: the addresses that were dialled
  };
  using effect = std::variant<arm, cancel, transport::dial_request>;

  dial_desk(random_stream rng, std::size_t under_way_max) : rng_(rng), under_way_max_(under_way_max) {}

  /// Dials a peer whose id is known, for any reason but `unknown`. `again`: a redial that nobody waits for.
  /// Returns false if there are no addresses or the queue is full.
  bool dial(kind why, const peer_id& who, std::vector<multiaddr> addresses, bool again);
  /// Dials until a peer answers. If the addresses are kept already, dials again at once.
  void keep_unknown(const std::vector<multiaddr>& addresses, time_point now);
  /// The opposite of keep_unknown.
  void forget_unknown(const std::vector<multiaddr>& addresses);
  /// The addresses that are still dialled, oldest first.
  std::vector<std::vector<multiaddr>> unknown() const;

  /// A dial succeeded. Returns who asked for it.
  std::optional<owner> reached(dial_id which, const peer_id& who, time_point now);
  /// A dial failed. Returns who asked for it. Addresses that lead to this node itself are dropped.
  std::optional<owner> missed(dial_id which, transport::transport_errc why, time_point now,
                              bool is_refusal = false);
  /// The peer's actor has ended, so nobody waits for its dial any more.
  void forget_peer(const peer_id& who);

  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t under_way() const { return under_way_; }
  std::size_t waiting() const { return waiting_.size(); }

private:
  struct asked {
    owner by;
    std::uint64_t unknown = 0;
    bool started = false;
    transport::dial_request request;
  };
  struct stranger {
    dialler when;
    std::vector<multiaddr> addresses;
  };
  bool add(asked what, bool again);
  void start_some();
  std::optional<asked> take(dial_id which);
  template <class Which>
  void forget_dials(Which which);
  void drain(std::uint64_t unknown);

  random_stream rng_;
  std::size_t under_way_max_;
  std::size_t under_way_ = 0;
  std::uint64_t next_dial_ = 1;
  std::uint64_t next_unknown_ = 1;
  std::map<dial_id, asked> asked_;
  std::deque<dial_id> waiting_;
  std::map<std::uint64_t, stranger> unknown_; // by number, which is also the id of its timer
  effect_queue<effect> effects_;
};

} // namespace troupe::peer

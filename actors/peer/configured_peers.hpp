// SPDX-License-Identifier: BSD-3-Clause
// Tells the user which peers of the configuration are connected, and which cannot be reached: one line for
// each change, not one for each dial. Pure; kept in the memory of the peers actor.
#pragma once

#include "actors/runtime/machine.hpp"
#include "messages/types/multiaddr.hpp"

#include <variant>
#include <vector>

namespace troupe::peer {

class configured_peers {
public:
  static constexpr std::size_t peers_max =
    256; ///< as many as are dialled by address; nothing is said of others
  /// Nodes that start together may miss each other at first. That is not worth a line.
  static constexpr duration patience = std::chrono::milliseconds{500};

  using effect = std::variant<note>;

  void add(const multiaddr& to, time_point now);
  bool contains(const multiaddr& to) const;
  bool has_peer(const peer_id& who) const;
  struct removed {
    multiaddr to;
    peer_id who; ///< empty if it is not known, or if another address of it stays
  };
  /// Removes all others.
  std::vector<removed> keep_only(const std::vector<multiaddr>& these);
  /// A connection to `who` is up. `by`: the dialled addresses, if the peer was not known before.
  void reached(const peer_id& who, const std::vector<multiaddr>& by);
  /// The peer is not connected, and a dial has failed. `who` is empty if it is not known who is at `by`.
  void missed(const peer_id& who, const std::vector<multiaddr>& by, const std::string& why, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

private:
  enum class state : std::uint8_t { unknown, connected, away };
  struct entry {
    multiaddr to;
    peer_id who;                          ///< empty until it is known
    std::optional<time_point> away_since; ///< empty while it is connected, and until the next dial fails
    state told = state::unknown;

    bool is(const peer_id& one, const std::vector<multiaddr>& by) const;
  };

  std::vector<entry> all_;
  effect_queue<effect> effects_;
};

} // namespace troupe::peer

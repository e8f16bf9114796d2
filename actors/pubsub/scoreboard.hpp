// SPDX-License-Identifier: BSD-3-Clause
// The standings of all peers. It lets them decay, counts the peers on each IP address, and remembers bad
// scores of peers that have left. Part of `router`. Pure.
#pragma once

#include "actors/pubsub/standing.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/types/multiaddr.hpp"

#include <functional>
#include <set>

namespace troupe::pubsub {

/// Returns what the program thinks of a peer, which is P5 of its score.
using peer_rating = std::function<double(const peer_id&)>;

struct score_report {
  peer_id peer;
  bool is_connected;
  double score;
  score_parts parts;
  /// What follows from the score: "good", "out of meshes", "no gossip", "no own messages" or "graylisted".
  std::string_view state;
};

class scoreboard {
public:
  struct options {
    peer_scoring with = {};
    peer_rating rate = nullptr;
    std::set<std::string> shared_addresses = {}; ///< IP addresses that P6 does not count
  };

  static constexpr std::size_t retained_max = 4'096; ///< the best score makes room for another

  explicit scoreboard(options chosen) : options_(std::move(chosen)) {}

  /// Returns the standing of the peer, which may be a remembered one.
  standing_ptr connect(const peer_id& peer, const multiaddr& address, time_point now);
  void disconnect(const peer_id& peer, time_point now);
  /// Brings all scores up to date.
  void heartbeat(time_point now);
  /// Returns a line for each peer that has been shut out or let in again since the last call.
  /// Direct peers are served whatever their score is.
  std::vector<note> take_changes(const std::function<bool(const peer_id&)>& is_direct);
  /// Sorted by score, the lowest first.
  std::vector<score_report> report() const;

private:
  struct present {
    standing_ptr record;
    std::vector<std::string> addresses; ///< for IPv6 also its /64
    bool is_shut_out = false;           ///< as the log has last said
  };
  struct absent {
    standing_ptr record;
    time_point until;
    double score;
  };

  void update(const present& peer, time_point now) const;

  options options_;
  std::map<peer_id, present> present_;
  std::map<peer_id, absent> absent_;
  std::map<std::string, std::size_t> peers_on_address_;
  time_point next_decay_{};
};

} // namespace troupe::pubsub

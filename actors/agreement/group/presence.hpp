// SPDX-License-Identifier: BSD-3-Clause
// Knows which members could take part in a vote now. A connection alone does not show that: the peer may have
// lost its data, or run with another data type or other founders. Pure; owned by the replica.
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::membership {

/// A connected member tells its vector within a heartbeat. One that has not done so by then counts as away.
constexpr duration silence_max = std::chrono::seconds{3};
/// A node without a vote is cut off if it lags this long behind each member that it is connected to.
constexpr duration lag_max = std::chrono::seconds{5};

class presence : brb::replica_part {
public:
  explicit presence(const replica_part& shared) : replica_part(shared) {
    memory_.members.view.reachable = {self_};
  }

  /// Callers may keep the references that these two functions return. This node is in both sets.
  const std::set<peer_id>& connected() const { return connected_; }
  const std::set<peer_id>& reachable() const { return view_.reachable; }
  /// Brings reachable(), view::silent and view::is_cut_off up to the present time.
  void refresh();

  void on_connected(const peer_id& peer);
  void on_disconnected(const peer_id& peer);
  void on_heard(const peer_id& peer, const brb::delivered_vector& vector);
  /// The member says that it signs nothing more.
  void on_retired(const peer_id& member);

private:
  /// What a peer has delivered, and since when this node has been waiting to have that, too.
  struct target {
    std::optional<brb::delivered_vector> delivered;
    time_point since;
  };

  bool is_cut_off() const;

  std::set<peer_id> connected_{self_};          ///< the peers actor limits them
  std::map<peer_id, target> targets_;           ///< by connected peer
  std::map<peer_id, time_point> unheard_since_; ///< since when we wait for each member's vector
};

} // namespace troupe::membership

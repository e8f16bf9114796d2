// SPDX-License-Identifier: BSD-3-Clause
// If one correct member delivers an operation, all of them do. Members tell each other what they have
// delivered, and send missing certificates to members that lag. One helper starts, and others follow if that
// does not help. With manual anti-entropy, a node only sends its own certificates again. Pure; owned by the
// replica. See docs/protocols/brb.md, Rules.
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

constexpr duration heartbeat = std::chrono::milliseconds{100}; ///< vectors are sent at most this often
/// How long a member may lag before the first helper starts, and how much later each further one does.
constexpr duration help_after = 2 * heartbeat;
constexpr duration help_again_first = std::chrono::seconds{1}; ///< between two tries; doubles each time
constexpr duration help_again_max = std::chrono::seconds{30};
constexpr std::size_t help_certificates_max = 4; ///< in one try, so that a liar gains little by lagging

class totality : replica_part {
public:
  explicit totality(const replica_part& shared)
    : replica_part(shared), beat_(out_, [this] { on_heartbeat(); }) {}

  /// We have delivered something, or the members have changed.
  void on_progress();
  /// What a peer has delivered.
  void on_vector(const peer_id& from, const delivered_vector& vector);
  /// The peer seems not to know our vector.
  void tell_again(const peer_id& peer);
  /// Sends missing certificates now to all members that lag.
  void retry();
  void on_connected(const peer_id& peer);
  void on_disconnected(const peer_id& peer) { peers_.erase(peer); }

private:
  /// Slots that a peer is to reach, and since when.
  struct target {
    delivered_vector slots;
    time_point since;
  };
  struct peer_state {
    bool told = false;                         ///< it has our latest vector
    std::optional<delivered_vector> delivered; ///< nothing: it has not told us in this session
    std::optional<target> lag;                 ///< what we had delivered when we saw it lag
    std::optional<target> sent;                ///< our last try, until it has delivered that
    time_point next_try{};
    duration pause = help_again_first; ///< after the next try
    duration answer_time{};            ///< from a try to the vector that covers it; moving average
    peer_id last_source;               ///< of the last certificate sent; sources take turns
  };

  void on_heartbeat();
  void schedule_heartbeat();
  bool help(const peer_id& peer, peer_state& state);
  certificate_ptr owed_to(const peer_id& peer, const peer_id& source, std::uint64_t sequence) const;
  std::size_t rank(const peer_id& laggard, const operation_header& slot) const;

  std::map<peer_id, peer_state> peers_; ///< connected ones; the peers actor limits them
  timer beat_;
};

} // namespace troupe::brb

// SPDX-License-Identifier: BSD-3-Clause
// What one peer has done in all topics: the counters of its score, and what it has used of its budgets.
// The topics add to it, each from its own thread, and the router lets time pass. Thread-safe. No clock.
#pragma once

#include "actors/pubsub/message_ids.hpp"
#include "actors/pubsub/score.hpp"
#include "actors/pubsub/unwanted_ids.hpp"
#include "messages/types/peer_id.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::pubsub {

/// What peers did.
enum class conduct : std::uint8_t {
  joined_mesh,
  left_mesh,
  first_delivery, ///< sent a valid message that was new
  duplicate,      ///< sent a message that was known
  invalid,        ///< sent a message that breaks the rules, has a wrong signature, or was rejected
  ignored,        ///< sent a message that a validator ignores
  early_graft,    ///< sent a GRAFT too soon after a PRUNE
  broken_promise, ///< announced a message and did not send it
  excess,         ///< sent or wanted more than allowed
  throttled,      ///< nothing wrong: its message was dropped, as too many were being checked
  timely_copy,    ///< its duplicate came so soon that it counts as a delivery
};
constexpr std::size_t conducts = 11;

class standing {
public:
  explicit standing(const peer_id& peer = {}, const peer_scoring& with = {}) : peer_(peer), with_(with) {}

  const peer_id& peer() const { return peer_; }
  /// Returns whether the score may have fallen. Other changes show after the next update().
  bool record(const std::string& topic, const topic_scoring& with, conduct deed, time_point now);
  /// One decay_interval has passed.
  void decay();
  /// Computes the score again, with the parts that the topics do not know.
  void update(double application, std::span<const std::size_t> peers_on_addresses, time_point now);
  /// Marks the peer as outside this topic's mesh, without a penalty. A topic that has restarted needs this.
  void leave_mesh(const std::string& topic);
  /// The peer has left all meshes, and loses the credit for its first deliveries.
  void disconnect(time_point now);

  double score() const;
  /// What the peer has earned in other topics does not count here. Otherwise it could forward nothing in
  /// one topic, and keep its place there with its work in another.
  double score_in(const std::string& topic) const;
  score_parts parts() const;
  /// True if nothing is held against the peer, not even below a threshold.
  bool is_clean() const;

  id_habits ids;
  unwanted_ids unwanted;
  // Since the last heartbeat of the router:
  std::atomic<std::size_t> ids_requested{0};   ///< from the peer
  std::atomic<std::size_t> bytes_requested{0}; ///< by it

private:
  struct topic_record {
    topic_scoring with;
    topic_tally tally = {};
    time_point grafted = {};

    void leave(time_point now);
  };
  void compute(time_point now);

  const peer_id peer_;
  const peer_scoring with_;
  mutable std::mutex guard_;
  std::map<std::string, topic_record> topics_;
  double penalty_ = 0;
  double new_penalty_ = 0; // since the last decay
  double application_ = 0;
  std::vector<std::size_t> peers_on_addresses_;
  score_parts parts_;
};

using standing_ptr = std::shared_ptr<standing>;

} // namespace troupe::pubsub

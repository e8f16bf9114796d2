// SPDX-License-Identifier: BSD-3-Clause
// The score of a peer in gossipsub 1.1: its parameters, and the formulas for its parts P1 to P7
// (docs/protocols/pubsub-scores.md). Pure.
#pragma once

#include "messages/types/expected.hpp"
#include "messages/types/time.hpp"

#include <array>
#include <optional>
#include <span>

namespace troupe::pubsub {

/// How a topic scores its peers. A weight of 0 turns a part off. A counter is multiplied by its decay once
/// in each peer_scoring::decay_interval.
struct topic_scoring {
  double weight = 0.25; ///< of the sum of the parts below

  // P1: the time in the mesh.
  double mesh_time_weight = 0.0027;
  duration mesh_time_quantum = std::chrono::seconds{1};
  double mesh_time_cap = 300; ///< in quanta

  // P2: messages that the peer was the first to send.
  double first_weight = 0.664;
  double first_decay = 0.9916;
  double first_cap = 1'500;

  // P3: messages that a peer of the mesh owes. It is off, as an honest peer owes some in a quiet topic.
  double deficit_weight = 0;
  double delivery_decay = 0.997;
  double delivery_cap = 400;
  double delivery_threshold = 10;
  duration delivery_activation =
    std::chrono::seconds{60}; ///< a peer owes nothing until it is in the mesh so long
  duration delivery_window =
    std::chrono::milliseconds{5}; ///< a copy counts if it comes so soon after the check

  // P3b: what it owed when it left the mesh.
  double failure_weight = 0;
  double failure_decay = 0.997;

  // P4: invalid messages.
  double invalid_weight = -99;
  double invalid_decay = 0.99;

  bool counts_deliveries() const { return deficit_weight != 0 || failure_weight != 0; }
  /// The error says which parameters contradict each other.
  expected<void, explained> check() const;
};

/// The parts and thresholds that are the same for all topics.
struct peer_scoring {
  bool is_on = true;       ///< false: all scores are 0
  double topics_cap = 300; ///< of the sum over all topics; 0: none

  double application_weight = 1; ///< P5: what the program thinks of the peer

  // P6: peers that share an IP address. It is off, as honest peers behind one router do that, too.
  double colocation_weight = 0;
  double colocation_threshold = 10;

  // P7: early GRAFTs, and messages that were announced but not sent.
  double penalty_weight = -10;
  double penalty_threshold = 10;
  double penalty_decay = 0.9;
  /// Counted in each decay_interval at most. One mishap of an honest peer may show in all its topics.
  double penalty_step = 4;

  double gossip_threshold = -4'000;    ///< below it, a peer neither gets nor gives IHAVE and IWANT
  double publish_threshold = -5'000;   ///< below it, it does not get own messages
  double graylist_threshold = -10'000; ///< below it, only its subscriptions count
  /// It is above topics_cap, as a stranger must not be able to earn the choice of whom this node dials.
  double exchange_threshold = 500;    ///< from here on, the peers that it suggests are dialled
  double opportunistic_threshold = 1; ///< a mesh whose median is below it gets better peers

  duration decay_interval = std::chrono::seconds{1};
  duration retention = std::chrono::minutes{10}; ///< of a score that is not positive, after the peer has left

  expected<void, explained> check() const;
  /// The error says why a peer that forwards nothing in such a topic would keep its place in the mesh.
  expected<void, explained> check_free_rider(const topic_scoring& topic) const;
};

/// What a peer has done in one topic.
struct topic_tally {
  std::optional<duration> mesh_time = {}; ///< empty: it is not in the mesh
  double first = 0;
  double deliveries = 0;
  double failures = 0;
  double invalid = 0;

  /// The square of the deliveries that it owes.
  double deficit(const topic_scoring& with) const;
  void decay(const topic_scoring& with);
};

/// The weighted parts of a score.
struct score_parts {
  enum index : std::uint8_t { p1, p2, p3, p3b, p4, p5, p6, p7 };
  static constexpr std::array<std::string_view, 8> names{"mesh_time",  "first_deliveries", "deficit",
                                                         "failures",   "invalid",          "application",
                                                         "colocation", "penalty"};

  void add_topic(const topic_tally& tally, const topic_scoring& with);
  /// `peers_on_addresses` has the number of peers on each IP address of this one.
  void set_others(double application, std::span<const std::size_t> peers_on_addresses, double penalty,
                  const peer_scoring& with);
  double total(const peer_scoring& with) const;

  std::array<double, names.size()> values{};
};

/// A counter after one interval.
double decayed(double count, double decay);

} // namespace troupe::pubsub

// SPDX-License-Identifier: BSD-3-Clause
// The actor of one topic. It writes to the peers' streams itself, and calls subscribers and validators.
#pragma once

#include "actors/peer/stream_interface.hpp"
#include "actors/pubsub/outlets.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "messages/crypto/shared_key.hpp"

#include <array>

namespace troupe::pubsub {

constexpr const char* nobody_listens = "nobody else has subscribed to this topic yet";

/// Shared by all topics. Thread-safe. Survives restarts.
struct topic_counters {
  /// Number of the last own message. Peers recognise messages by author and number, whatever the topic.
  std::atomic<std::uint64_t> last_seqno{0};
  // For the metrics:
  std::atomic<std::uint64_t> published{0};
  std::atomic<std::uint64_t> delivered{0};
  std::atomic<std::uint64_t> dropped{0}; ///< messages to peers whose queue was full
  std::array<std::atomic<std::uint64_t>, conducts> seen{};

  static void add(std::atomic<std::uint64_t>& to, std::uint64_t n = 1) {
    to.fetch_add(n, std::memory_order_relaxed);
  }
};

// ---- messages to a topic
struct users_changed {};
struct peer_came {
  member who;
  outlet_ptr to;
};
/// The parts of RPCs that arrived together.
struct rpcs_came {
  standing_ptr from;
  std::vector<flat<wire::TopicRpc>> rpcs;
  std::shared_ptr<const peer::credit_lease> credit;
};
struct get_status {};

using topic_handle =
  handle<takes<publish_order>, takes<users_changed>, takes<peer_came>, takes<topic::peer_went>,
         takes<rpcs_came>, takes<outlet_drained>, answers<topic::status, get_status>>;

/// Sent by a topic that nobody uses.
struct topic_idle {
  std::string name;
};
/// Sent by a topic without subscribers, after its PRUNEs.
struct topic_left {
  std::string name;
};
using topic_owner = handle<takes<topic_idle>, takes<topic_left>, takes<announcement>>;

struct topic_setup {
  topic::options options;
  ticket_desk desk;
  topic_owner owner;
  std::shared_ptr<topic_counters> counters;
  std::shared_ptr<const topic_users> users;
  std::function<void()> mesh_changed; ///< from any thread
  std::optional<shared_key> key = {};
};

topic_handle spawn_topic(caf::actor_system& system, const node_context& context, topic_setup setup);

} // namespace troupe::pubsub

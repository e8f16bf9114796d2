// SPDX-License-Identifier: BSD-3-Clause
// The parameters of gossipsub, with the defaults of go-libp2p. The names of the degrees are those of the
// specification: D, D_low and so on.
#pragma once

#include "actors/pubsub/message_ids.hpp"
#include "actors/pubsub/score.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace troupe::pubsub {

/// What a peer speaks, newest first.
enum class protocol : std::uint8_t {
  v1_3,    ///< may name extensions; this node has none
  v1_2,    ///< has IDONTWANT
  v1_1,    ///< has backoffs and peer exchange
  v1_0,    ///< has a mesh and gossip
  floodsub ///< gets all messages
};
constexpr bool is_at_least(protocol speaks, protocol version) {
  return speaks <= version;
}

/// To whom a node passes a message on (docs/decisions/0029-gossipsub.md).
enum class forwarding : std::uint8_t {
  gossipsub, ///< to its mesh, and others may ask for it
  randomsub, ///< to random peers: the square root of parameters::network_size, and at least `d`
  floodsub   ///< to all peers of the topic
};
constexpr std::array<std::string_view, 3> strategy_names{"gossipsub", "randomsub", "floodsub"};

/// Bytes of data in an own message. The rest of an RPC's 1 MiB is for its other fields.
constexpr std::size_t publish_size_max = 1'000'000;

struct parameters {
  std::size_t d = 6;       ///< peers of a new mesh, and of one that had too few or too many
  std::size_t d_low = 5;   ///< with fewer, the mesh gets more
  std::size_t d_high = 12; ///< with more, peers leave the mesh
  std::size_t d_out = 2;   ///< peers of the mesh that this node has dialled, so that strangers cannot fill it
  std::size_t d_lazy = 6;  ///< peers outside the mesh that hear of new messages in each heartbeat, at least
  std::size_t gossip_percent = 25; ///< of the peers outside the mesh, if that is more

  duration heartbeat = std::chrono::seconds{1};
  duration first_heartbeat = std::chrono::milliseconds{100};
  std::size_t cache_heartbeats = 5;  ///< how long messages can be requested
  std::size_t gossip_heartbeats = 3; ///< how long they are announced
  std::size_t cache_bytes_max = 64u << 20;
  duration seen_for = std::chrono::seconds{120};  ///< how long the id of a message is remembered, at least
  std::size_t seen_max = 1u << 20;                ///< ids; above it, they are forgotten earlier
  duration fanout_for = std::chrono::seconds{60}; ///< after the last message to a topic without subscription
  duration prune_backoff = std::chrono::seconds{60};
  duration leave_backoff = std::chrono::seconds{10};
  duration graft_flood = std::chrono::seconds{10}; ///< a GRAFT so soon after a PRUNE counts twice

  bool flood_publish = true; ///< own messages go to all peers of the topic, and not only to the mesh
  /// Bytes of data in a message. Unless it is lowered, those of others may be as long as an RPC.
  std::size_t message_max = publish_size_max;

  // These budgets count for a peer over all topics, so set them for the whole node.
  std::size_t ihave_ids_max = 5'000;      ///< requested from a peer, and announced to it, in each heartbeat
  std::size_t ihave_messages_max = 10;    ///< RPCs with IHAVE, to and from a peer in each heartbeat
  std::size_t iwant_repeats_max = 3;      ///< how often a peer gets a message again
  std::size_t iwant_bytes_max = 8u << 20; ///< sent to a peer on request in each heartbeat
  duration iwant_within = std::chrono::seconds{3}; ///< a peer that announces a message must send it so soon
  std::size_t idontwant_size_min = 1'024;          ///< smaller messages are not worth an IDONTWANT
  std::size_t idontwant_heartbeats = 3;            ///< how long it holds
  std::size_t idontwant_messages_max = 1'000;      ///< taken from a peer in each heartbeat
  std::size_t idontwant_ids_max = 10;              ///< in each of them; on average, if they are of a peer
  // Messages whose signature or content is being checked. More are dropped.
  std::size_t checks_max = 4'096;
  std::size_t check_bytes_max = 16u << 20;
  duration check_within = std::chrono::seconds{30}; ///< for longer, they do not wait for a result

  std::size_t d_score = 4; ///< when a mesh is too large, so many peers stay because of their scores
  /// So often, a mesh with a poor median score gets some better peers.
  std::size_t opportunistic_heartbeats = 60;
  std::size_t opportunistic_peers = 2;
  bool peer_exchange = false;       ///< a peer for which the mesh has no room is told of others
  std::size_t exchanged_peers = 16; ///< in one PRUNE
  topic_scoring scoring = {};
  message_ids ids = message_ids::automatic;
  id_function id_of = nullptr; ///< replaces `ids`
  forwarding routing = forwarding::gossipsub;
  std::size_t network_size = 100; ///< an estimate, for randomsub

  /// The error completes "pubsub: ...".
  expected<void, explained> check() const;
};

} // namespace troupe::pubsub

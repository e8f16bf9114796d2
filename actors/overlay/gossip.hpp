// SPDX-License-Identifier: BSD-3-Clause
// Which peers a node tells each of its peers about, and how many at a time (docs/protocols/overlay.md,
// "Peers tell each other about others"). Pure; owned by the hive.
#pragma once

#include "actors/overlay/record_book.hpp"
#include "actors/peer/introductions.hpp"
#include "messages/codec/overlay_codec.hpp"

#include <boost/container/flat_map.hpp>

namespace troupe::overlay {

struct gossip_options {
  std::size_t relay_peers = 0; ///< peers that are told about one new node, the closest to it; 0 = all
  std::size_t records_per_message = records_max;
};

class gossip {
public:
  static constexpr std::uint32_t told_per_minute = 64;             ///< records to one peer
  static constexpr std::uint32_t heard_per_minute = 256;           ///< records from one peer
  static constexpr std::size_t waiting_max = 1'024;                ///< records for one peer
  static constexpr std::size_t remembered_max = 8'192;             ///< that one peer knows
  static constexpr duration delay = std::chrono::milliseconds{20}; ///< collects records for one message
  /// Spares are records below a peer's depth, where it has enough connections. After a message, they wait for
  /// up to this time, unless they fill another message or one is sent anyway.
  static constexpr duration spare_delay = std::chrono::seconds{5};

  explicit gossip(const address& self, const gossip_options& with = {}) : self_(self), with_(with) {}

  void joined(const peer_id& who, const address& at, time_point now);
  void left(const peer_id& who) { listeners_.erase(who); }

  /// The peer told its depth: it needs no peers in farther bins, unless this node is even farther away from
  /// it. Returns true if it needs peers now that it did not need before.
  bool set_depth(const peer_id& who, std::uint8_t depth);
  /// Tells the peers that need it and do not know it.
  void announce(const record_ptr& what);
  void offer(const peer_id& to, const record_ptr& what);

  /// The peer has sent so many records. Returns false if these are too many.
  bool admits(const peer_id& from, std::size_t records, time_point now);
  /// The peer knows this record.
  void heard(const peer_id& from, const record_ptr& what);

  struct message {
    peer_id to;
    peers_message what;
  };
  /// What is to be sent now. The peers that are closest to the receiver come first.
  std::vector<message> flush(time_point now);
  /// Spares that are held back do not count.
  bool has_more() const;
  /// Must be called within spare_delay after each message.
  void release_spares();

private:
  struct listener {
    address at;
    std::optional<std::uint8_t> depth = {};
    /// The numbers of records, by the first 8 bytes of their addresses.
    boost::container::flat_map<std::uint64_t, std::uint64_t> knows = {};
    std::vector<record_ptr> waiting = {}; ///< the closest to the listener comes last
    peer::minute_bucket out;
    peer::minute_bucket in;
    bool holds_spares = false;
  };
  bool is_due(const listener& to, std::size_t allowed) const;
  bool needs(const listener& who, const node_record& what) const;
  void add(listener& to, const record_ptr& what);

  address self_;
  gossip_options with_;
  std::map<peer_id, listener> listeners_;
};

} // namespace troupe::overlay

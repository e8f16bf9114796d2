// SPDX-License-Identifier: BSD-3-Clause
// Decides which peers get the chunks of which bins, invites them, and counts what they have stored
// (docs/protocols/chunks.md). Each peer's stream_server sends the chunks. Pure; streams_actor runs it.
#pragma once

#include "actors/chunks/store/chunk_store.hpp"
#include "actors/chunks/surroundings.hpp"
#include "actors/chunks/sync/steady_depth.hpp"
#include "actors/chunks/sync/sync_bins.hpp"
#include "actors/runtime/machine.hpp"

#include <variant>

namespace troupe::chunks {

class upstream {
public:
  /// So many peers must have a chunk before it may be deleted here, unless only one is connected.
  static constexpr std::size_t safe_copies = 2;
  static constexpr duration growth_told_every = std::chrono::milliseconds{20};

  // ---- inputs: surroundings with the overlay's depth, store_summary, lane_changed, StreamStored,
  // ChunksSynced, and:
  /// The peer has lost its invites.
  struct forgot {
    peer_id peer;
  };

  // ---- effects: outlet; moved, with the depth that counts; and:
  /// Like `moved`, but lists only the full nodes whose lane is open, without proven cheats.
  struct reachable : moved {};
  /// The peer may get these bins from now on.
  struct serve {
    peer_id peer;
    bin_set bins;
  };
  /// There are new numbers in these bins.
  struct grown {
    bin_set bins;
  };
  /// See chunk_store::set_copies.
  struct copies {
    bin_numbers copied{}, safe{};
    friend bool operator==(const copies&, const copies&) = default;
  };
  using effect = std::variant<arm, outlet, moved, reachable, serve, grown, copies>;

  /// `syncs`: false if no peer is to be invited.
  /// `is_in_memory`: this node has no disk. It then also counts the copies of peers without a disk, as it
  /// could otherwise never delete a chunk in a network of such nodes.
  explicit upstream(bool syncs, bool is_in_memory = false) : syncs_(syncs), is_in_memory_(is_in_memory) {}
  void start(time_point) {}
  void handle(const surroundings& table, time_point now);
  void handle(const store_summary& summary, time_point now);
  void handle(const lane_changed& lane, time_point now);
  void handle(const from_peer<wire::StreamStored>& stored, time_point now);
  void handle(const from_peer<wire::ChunksSynced>& told, time_point now);
  void handle(const forgot& by, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  struct subscriber {
    bin_set served, invited;
    bin_numbers stored{}; ///< as it has said last; 0 for bins that it is not invited to
  };
  /// The peers that the lane is open to.
  const std::map<peer_id, subscriber>& snapshot() const { return peers_; }

private:
  bool is_cheat(const peer_id& peer) const { return store_ && store_->duties.cheats.contains(peer); }
  void move(time_point now);
  void invite(const peer_id& peer, subscriber& to);
  void tell_reachable();
  void count_copies();

  bool syncs_;
  bool is_in_memory_;
  std::set<peer_id> without_disk_; // A peer may say that before its lane is open.
  std::optional<surroundings> table_;
  std::optional<store_summary> store_;
  steady_depth depth_;
  std::shared_ptr<const surroundings> around_ = std::make_shared<surroundings>();
  std::map<peer_id, subscriber> peers_;
  bin_set lone_;                 // bins with only one peer; neighbours get them, too, in case that peer fails
  bin_set grown_;                // bins with new chunks that the servers have not heard of
  std::optional<copies> copies_; // as told last; at first, the store may have those of an earlier run
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks

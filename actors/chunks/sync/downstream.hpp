// SPDX-License-Identifier: BSD-3-Clause
// Decides which streams of its peers a node gets, with a syncer for each, and tells the peers how far it has
// come (docs/protocols/chunks.md). Pure; streams_actor runs it, and its supervisor restarts the syncers.
#pragma once

#include "actors/chunks/store/chunk_store.hpp"
#include "actors/chunks/surroundings.hpp"
#include "actors/chunks/sync/claims.hpp"
#include "actors/chunks/sync/sync_bins.hpp"
#include "actors/chunks/sync/syncer.hpp"

namespace troupe::chunks {

struct sync_state {
  struct stream {
    peer_id peer;
    std::size_t bin;
    syncer::view now;
  };
  std::vector<stream> streams;   ///< from which this node gets chunks
  std::map<peer_id, bool> peers; ///< whether each peer says that it has all of its chunks
  bool is_synced = false;        ///< never without a full node among the peers
  bool is_light = false;         ///< this node
  std::uint64_t lag = 0;         ///< of all streams
};

class downstream {
public:
  static constexpr std::size_t files_from_peer_max = 8;             ///< at the same time
  static constexpr duration invites_kept = std::chrono::minutes{1}; ///< of a peer that is not connected
  static constexpr duration flushed_every = std::chrono::milliseconds{200}; ///< one sync for all streams
  static constexpr duration flushed_again_after = std::chrono::seconds{10}; ///< if the disk has failed
  static constexpr duration echo_within = std::chrono::seconds{20};         ///< during a withdrawal

  // ---- inputs: moved, store_summary, lane_changed, StreamInvite, StreamQuit, ChunksSynced, and:
  /// Take back all confirmations, and give no new ones while `lasts` exists.
  struct withdraw {
    std::weak_ptr<const void> lasts;
  };
  /// The supervisor starts a syncer, for the first time or again. The result is what that run has to do.
  struct starting {
    peer_id peer;
    stream_name stream;
  };
  struct plan {
    peer_id peer;
    std::uint64_t epoch; ///< of the peer's store
    syncer::options options;
    store::upload_ticket
      upload; ///< only for a file. It outlives the run, so the next one needs only the rest
    std::size_t counted_on = bin_count; ///< see chunk_store::find_progress
  };
  /// A syncer has ended, and comes back after a pause.
  struct paused {
    std::string key;
  };
  /// The stream has ended. `again`: its syncer pauses.
  struct over {
    quit_reason why;
    bool again = false;
  };
  /// A message from a syncer. It is ignored if the syncer has restarted since.
  struct report {
    peer_id peer;
    std::uint32_t first_id;
    std::variant<syncer::send, syncer::check, syncer::release, syncer::view, over> news;
  };
  /// Chunks of the peer have come.
  struct delivering {
    peer_id peer;
  };
  /// The answer to `flush`.
  struct flushed {
    bool is_durable;
  };

  // ---- effects: outlet, and:
  struct start_syncer {
    std::string key;
    starting stream;
  };
  struct stop_syncer {
    std::string key;
  };
  /// No other syncer requests these chunks now, so this one may look which are missing.
  struct permit {
    std::string key;
    syncer::check chunks;
  };
  /// See syncer::reassured.
  struct reassure {
    std::string key;
  };
  /// Make what is stored durable.
  struct flush {};
  /// All peers have answered. If one of them began a withdrawal earlier, this node knows by now.
  struct withdrawn {
    std::vector<peer_id> silent; ///< except for these, whose confirmations must not count
  };
  /// See chunk_store::set_counted_on.
  struct counted_on {
    std::size_t first_bin;
  };
  /// The result of snapshot() may have changed.
  struct changed {
    std::uint64_t lag;
  };
  using effect = std::variant<arm, outlet, start_syncer, stop_syncer, permit, reassure, flush, withdrawn,
                              counted_on, changed>;

  /// `syncs`: false if no stream is to be taken. `is_restart`: an earlier run has lost the invites of peers.
  downstream(bool syncs, bool is_restart, bool is_in_memory = false)
    : syncs_(syncs), is_restart_(is_restart), is_in_memory_(is_in_memory) {}
  void start(time_point now);
  void handle(const moved& to, time_point now);
  void handle(const store_summary& summary, time_point now);
  void handle(const lane_changed& lane, time_point now);
  void handle(const from_peer<wire::StreamInvite>& invite, time_point now);
  void handle(const from_peer<wire::ChunksSynced>& told, time_point) {
    peers_[told.peer].is_synced = told.message->synced();
  }
  void handle(const from_peer<wire::StreamQuit>& quit, time_point now);
  void handle(const withdraw& order, time_point now);
  plan handle(const starting& syncer, time_point now);
  void handle(const paused& syncer, time_point now);
  void handle(const report& told, time_point now);
  void handle(const delivering& from, time_point now);
  void handle(const flushed& answer, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  sync_state snapshot() const;
  /// The key of the syncer that has this subscription, or empty.
  std::string syncer_of(const peer_id& peer, std::uint32_t id) const;

private:
  struct stream {
    std::uint64_t epoch = 0;
    std::uint64_t last = 0; ///< the latest number that is known to exist
    store::upload_ticket upload = nullptr;
    overlay::address from = {}; ///< the peer's; only a bin needs it
    std::string key = {};       ///< of its syncer; empty: it cannot start yet
    std::uint32_t first_id = 0; ///< of its two subscriptions; 0: the syncer does not run
    syncer::view now = {};
    digest claim = {}; ///< the upload's claim, if the stream is that of a file
  };
  struct publisher {
    bool is_open = false;
    bool was_open = false;
    bool is_synced = false;
    time_point heard_at = {}; ///< the latest invite, or change of the lane
    time_point reassured_at = {};
    std::map<stream_name, stream> streams = {};
    std::vector<std::uint32_t> left = {}; ///< subscriptions that could not be ended, as the lane was closed
    std::vector<chunk_ptr> refusals = {}; ///< wait for the lane; at most files_from_peer_max
  };
  using confirmations = std::map<claims::owner, std::pair<stream_name, std::uint64_t>>; // by first id

  std::optional<quit_reason> objection(const publisher& from, const stream_name& name,
                                       std::uint64_t last) const;
  void start_syncers(const peer_id& peer, publisher& from);
  void end_run(const peer_id& peer, publisher& from, stream& ended);
  void stop(const peer_id& peer, publisher& from, stream& ended);
  void release(const claims::owner& subscription);
  void flush_soon();
  void take_back_confirmations();
  void stop_waiting_for(const peer_id& peer);
  std::uint32_t take_id();
  std::size_t bin_counted_on(const stream_name& name, const stream& one) const;
  void count();

  bool syncs_;
  bool is_restart_;
  bool is_in_memory_;
  std::shared_ptr<const surroundings> around_ = std::make_shared<surroundings>();
  store_summary store_;
  std::map<peer_id, publisher> peers_;
  claims requested_;
  confirmations unflushed_, flushing_;
  bool is_flushing_ = false; // also true in the pause between two flushes
  std::weak_ptr<const void> withdrawal_;
  std::set<peer_id> without_echo_; // peers that may not have heard of it yet
  std::uint32_t echo_id_ = 0;
  std::optional<std::size_t> counted_on_; // as told last
  std::uint64_t started_ = 0;
  std::uint32_t next_id_ = 0;
  bool is_synced_ = false;
  bool told_synced_ = false;
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks

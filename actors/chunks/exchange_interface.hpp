// SPDX-License-Identifier: BSD-3-Clause
// The actors of the chunk service (docs/protocols/chunks.md), and their messages. `store` owns the chunks,
// `retrieval` gets single ones from other nodes. `upstream` and `downstream` exchange all those that peers
// should have. `downloads` reads files for the users of a light node.
#pragma once

#include "actors/chunks/chunk_store.hpp"
#include "actors/chunks/downloads.hpp"
#include "actors/chunks/fetch.hpp"
#include "actors/chunks/handover.hpp"
#include "actors/chunks/publishers.hpp"
#include "actors/chunks/recent_chunks.hpp"
#include "actors/chunks/steady_depth.hpp"
#include "actors/chunks/stream_server.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/runtime/charged.hpp"
#include "actors/runtime/service_interface.hpp"

#include <atomic>

namespace troupe::wire {
struct StreamDelivery;
}

namespace troupe::chunks {

inline const std::string retrieval_protocol = "/troupe/retrieval/1";
inline const std::string streams_protocol = "/troupe/streams/1";

/// For the metrics. Thread-safe. Survives restarts.
struct chunk_counters {
  std::atomic<std::uint64_t> synced{0};    ///< chunks that came on streams
  std::atomic<std::uint64_t> sent{0};      ///< chunks that were sent on streams
  std::atomic<std::uint64_t> offered{0};   ///< hashes that peers have offered
  std::atomic<std::uint64_t> retrieved{0}; ///< chunks that this node has requested, and got
  std::atomic<std::uint64_t> not_found{0}; ///< requests of this node's users that failed
  std::atomic<std::uint64_t> forwarded{0}; ///< requests of peers that needed other nodes
  std::atomic<std::uint64_t> refused{0};   ///< messages of peers that broke a rule
  std::atomic<std::uint64_t> fetching{0};  ///< chunks that this node looks for
  std::atomic<std::uint64_t> lag{0};       ///< chunks that peers have, and this node has not looked at yet
};

// ---- the store

/// Runs a function on the store's thread, in the order of the jobs. Users limit how many of theirs wait.
struct store_job {
  std::function<void(chunk_store&)> run;
};
using store_handle = handle<takes<store_job>>;

// ---- retrieval

/// Gets a chunk with its span, or a one-line reason. Called once, on a thread of the actor system.
using chunk_answer = std::function<void(expected<bytes, explained>)>;
/// A user of this node wants a chunk that the node does not store.
struct want_chunk {
  digest chunk;
  duration within;
  chunk_answer done;
};
/// A peer has these chunks. Those that somebody waits for are requested from it at once.
struct chunks_offered {
  peer_id by;
  std::vector<digest> which;
};
using retrieval_handle = handle<takes<want_chunk>, takes<chunks_offered>, takes<moved>>;

// ---- streams to peers

/// There are new numbers in these bins. Peers do not ask for them before they hear of it.
struct bins_grown {
  std::vector<std::size_t> bins;
};
/// Frames for a peer, which share the lane's credit with the streams.
struct outlet {
  peer_id to;
  chunk_ptr what;
};
/// A user has stored a file here.
struct file_stored {
  digest address;
  std::uint64_t size; ///< bytes
  /// Called once, on a thread of the actor system. A light node waits until a full one has the file, or none
  /// takes it.
  std::function<void(handover::outcome)> done;
};
using upstream_handle =
  handle<takes<bins_grown>, takes<outlet>, takes<file_stored>, takes<handover::progress>>;
/// Tells `upstream` after each job which bins have grown. `own_thread`: for a store on a disk, which is slow.
store_handle spawn_store(caf::actor_system& system, const node_context& context,
                         const std::shared_ptr<chunk_store>& in, const upstream_handle& upstream,
                         bool own_thread);

// ---- streams from peers

struct get_sync_state {};
/// The lane to a peer has opened or closed.
struct lane_changed {
  peer_id peer;
  bool is_open;
};
/// `upstream` has started, and does not know which lanes have closed since its earlier run. So all count as
/// closed until `lane_changed` says otherwise.
struct lanes_lost {};
using downstream_handle =
  handle<answers<sync_state, get_sync_state>, takes<lanes_lost>, takes<lane_changed>, takes<moved>>;
struct deliveries_came {
  peer::received how;
  batch<wire::StreamDelivery> all;
  std::size_t first; ///< those of one stream, or of all streams of a light node
  std::size_t end;
};

// ---- files for the users of a light node

/// A user waits for a piece of a file.
struct read_more {
  downloads::want what;
  /// Called once, on a thread of the actor system. After an error, the rest has to be read chunk by chunk. On
  /// a full node, that is the whole file.
  http_body::taker done;
};
struct downloads_input {
  std::variant<downloads::found, downloads::leave, moved, downloads::told<offered_message>,
               downloads::told<quit_message>>
    what;
};
using downloads_handle = handle<takes<read_more>, takes<downloads_input>, takes<deliveries_came>>;

// ---- starting them

struct exchange_setup {
  service_links links;
  store_handle store;
  std::shared_ptr<const address_filter> filter = {}; ///< null: the store is always asked
  std::shared_ptr<recent_chunks> recent = std::make_shared<recent_chunks>();
  // Set by make_retrieval and make_streams:
  retrieval_handle retrieval = {};
  upstream_handle upstream = {};
  downstream_handle downstream = {};
  downloads_handle downloads = {};
  std::shared_ptr<chunk_counters> counters;
  overlay::overlay_handle overlay;
  bool syncs = true; ///< exchange chunks with peers, not only on request
  /// Only used by `upstream`. Survives its restarts.
  std::shared_ptr<steady_depth> depth = std::make_shared<steady_depth>();
};
using setup_pointer = std::shared_ptr<const exchange_setup>;

struct exchange_parts {
  std::vector<child> actors;
  peer::lane_spec lane;
};
exchange_parts make_retrieval(const std::shared_ptr<exchange_setup>& setup);
exchange_parts make_streams(const std::shared_ptr<exchange_setup>& setup);

/// Gets chunks from this node, or else from others. Copies are cheap. From any thread.
class chunk_source {
public:
  chunk_source() = default;
  explicit chunk_source(const exchange_setup& of)
    : store_(of.store), filter_(of.filter), recent_(of.recent), caller_(of.links.caller),
      retrieval_(of.retrieval) {}
  void get(const digest& chunk, duration within, chunk_answer done) const;
  /// Only from this node. Calls back at once or on the store's thread, with nothing if the chunk is not
  /// stored. If the store restarts, `done` is destroyed without a call.
  void get_stored(const digest& chunk, std::function<void(std::optional<bytes>)> done) const;

private:
  store_handle store_;
  std::shared_ptr<const address_filter> filter_;
  std::shared_ptr<const recent_chunks> recent_;
  caller_handle caller_;
  retrieval_handle retrieval_;
};

// ---- private to the actors above

/// Makes a handler that decodes a message about streams, and passes it to `take` with its sender.
template <class Frame, class Self, class Take>
auto from_peer(Self self, Take take) {
  return [=](const peer::received& how, const flat<Frame>& frame) {
    if (const auto what = decode(*frame))
      return charged_to(how.from, [&] { take(how.from, *what); });
    constexpr std::uint32_t malformed_cost = 20;
    const auto& with = self->state.with;
    ++with->counters->refused;
    send(self, with->links.peers,
         peer::misbehaved{how.from, "malformed message about a stream of chunks", malformed_cost});
  };
}

child make_downloads(const std::shared_ptr<exchange_setup>& setup);
child make_downstream(const std::shared_ptr<exchange_setup>& setup);
std::function<bool(const peer::received&, const frame_run&)> downstream_sink(const downstream_handle& to);

struct fetch_input {
  std::variant<fetch::wait, fetch::leave, fetch::offered, fetch::failed, moved> what;
};
/// An answer of a peer to one of the fetch's requests.
struct answer_came {
  peer_id from;
  std::uint64_t id;
  std::optional<bytes> chunk;
};
using fetch_handle = handle<takes<fetch_input>, takes<answer_came>>;
/// What a fetch tells its owner.
struct fetch_told {
  digest chunk;
  std::variant<fetch::found, fetch::missed, fetch::measured, fetch::over> what;
};
using fetch_owner = handle<takes<fetch_told>>;
fetch_handle spawn_fetch(caf::actor_system& system, const node_context& context, const digest& chunk,
                         const fetch& machine, const fetch_owner& owner, const setup_pointer& setup);

/// Serves one peer.
struct server_input {
  std::variant<stream_server::credit, stream_server::say, subscribe_message, wanted_message,
               unsubscribe_message, stream_server::collected, stream_server::not_collected,
               stream_server::was_read>
    what;
};
using server_handle = handle<takes<server_input>, takes<bins_grown>, takes<moved>>;
server_handle spawn_server(caf::actor_system& system, const node_context& context, const peer_id& peer,
                           const std::shared_ptr<const surroundings>& around, const setup_pointer& setup);

/// Gets one stream of one peer.
struct syncer_input {
  std::variant<offered_message, quit_message, syncer::checked, syncer::stored> what;
};
using syncer_handle = handle<takes<syncer_input>, takes<deliveries_came>>;

/// What a syncer tells its owner.
struct syncer_told {
  struct send {
    chunk_ptr what;
  };
  struct over {
    bool again;                            ///< the stream can be tried again later
    quit_reason why = quit_reason::failed; ///< for a light node that waits until its file is here
  };
  peer_id peer;
  stream_name stream;
  std::uint32_t first_id; ///< of its subscriptions; an earlier syncer of the same stream had others
  std::variant<send, syncer::check, syncer::release, syncer::view, over> what;
};
using syncer_owner = handle<takes<syncer_told>>;
struct syncer_setup {
  peer_id peer;
  std::uint64_t epoch; ///< of the peer's store
  syncer::options options;
};
syncer_handle spawn_syncer(caf::actor_system& system, const node_context& context, const syncer_setup& of,
                           const syncer_owner& owner, const setup_pointer& setup);
/// Under which the store keeps the progress of a stream.
digest progress_key(const peer_id& peer, const stream_name& stream);

} // namespace troupe::chunks

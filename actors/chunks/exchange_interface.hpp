// SPDX-License-Identifier: BSD-3-Clause
// The actors of the chunk service (docs/protocols/chunks.md), and their messages. `store` owns the chunks.
// `retrieval` gets single ones from other nodes. `streams` exchanges all those that peers should have.
// `downloads` reads files for the users of a light node.
#pragma once

#include "actors/chunks/custody/custody_interface.hpp"
#include "actors/chunks/feeds/feed_exchange.hpp"
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "actors/chunks/files/downloads.hpp"
#include "actors/chunks/retrieval/retrieval.hpp"
#include "actors/chunks/store/chunk_reader.hpp"
#include "actors/chunks/sync/handover.hpp"
#include "actors/chunks/sync/stream_server.hpp"
#include "actors/chunks/sync/upstream.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/peer/protocol_interface.hpp"
#include "actors/store/files/entry_reader.hpp"
#include "actors/store/files/packed_folder.hpp"
#include "actors/store/files/reader_interface.hpp"

#include <atomic>

namespace troupe::chunks {

inline const std::string retrieval_protocol = "/troupe/retrieval/1";
inline const std::string feeds_protocol = "/troupe/feeds/1";
inline const std::string streams_protocol = "/troupe/streams/1";

using store_actor = store::store_actor<
  chunk_store, &chunk_store::read, &chunk_store::list, &chunk_store::status, &chunk_store::find_missing,
  &chunk_store::put, &chunk_store::find_progress, &chunk_store::save_progress, &chunk_store::set_depth,
  &chunk_store::set_copies, &chunk_store::set_withdrawal, &chunk_store::set_counted_on,
  &chunk_store::begin_upload, &chunk_store::add_to_upload, &chunk_store::finish_upload, &chunk_store::release,
  &chunk_store::note_given, &user_files::keeps, &user_files::keeps_site, &user_files::remove_unless_needed,
  &chunk_store::begin_pin, &chunk_store::pin, &chunk_store::end_pin, &chunk_store::unpin, &chunk_store::sync,
  &chunk_store::describe, &chunk_store::kept_files, &chunk_store::describe_upload, &chunk_store::list_upload,
  &chunk_store::latest_update, &chunk_store::add_update, &feed_table::latest, &feed_table::latest_of_own,
  &feed_table::set_unconfirmed, &feed_table::unconfirmed, &pinned_feeds::pin, &pinned_feeds::unpin,
  &pinned_feeds::keep, &pinned_feeds::list, &pinned_feeds::lacking, &chunk_store::check_some,
  &chunk_store::collect_garbage, &chunk_store::free_space, &custody::custody_store::lacking,
  &custody::custody_store::insure, &custody::custody_store::next_offer, &custody::custody_store::accept,
  &custody::custody_store::testify, &custody::custody_store::note_cheat, &custody::custody_store::accusations,
  &chunk_store::describe_claims, &group_table::live_claims, &own_claims::reclaim, &own_claims::announce,
  &own_claims::note_told, &site_versions::note_pin, &site_versions::reserve, &site_versions::list,
  &site_versions::trim>;

using claims_handle = handle<takes<claim_work>>;

// ---- retrieval

/// A user of this node wants a chunk that the node does not store.
struct want_chunk {
  digest chunk;
  duration within;      ///< without progress
  std::uint64_t reader; ///< for retrieval::leave; 0: none
  reply_promise<found_chunk> done;
  bool is_probe = false; ///< it must come from another node, and is not kept
};
/// The answer comes when the store has been sent all chunks that were retrieved so far.
struct store_retrieved {
  reply_promise<store_result<>> done;
};
using retrieval_handle = handle<takes<want_chunk>, takes<store_retrieved>, takes<retrieval::leave>,
                                takes<retrieval::offered>, takes<moved>>;

// ---- streams

/// A user waits until other nodes have a file. The answer is their number.
struct want_copies {
  digest address;
  std::uint64_t size; ///< bytes
  /// Nothing: as many as a put needs, which is one on a light node, and none on a full one.
  std::optional<std::size_t> copies;
  upload_summary upload = {};
  reply_promise<expected<std::size_t, chunk_problem>> done = {};
};
/// A user's file needs the room of chunks that peers count on. The answer comes when they no longer do.
struct want_withdrawal {
  reply_promise<expected<withdrawal, chunk_problem>> done;
};
struct get_sync_state {
  reply_promise<expected<sync_state, chunk_problem>> done;
};
using streams_handle = handle<takes<store_summary>, takes<want_copies>, takes<want_withdrawal>, takes<outlet>,
                              takes<get_sync_state>, takes<handover::progress>>;

struct deliveries_came {
  peer::received how; ///< holds the credit of the peer
  batch<wire::StreamDelivery> all;
  std::size_t first; ///< those of one stream, or of all streams of a light node
  std::size_t end;
};
/// What the server of a stream sends: an actor that gets streams takes it.
using stream_taker =
  handle<takes<from_peer<wire::StreamOffered>>, takes<from_peer<wire::StreamQuit>>, takes<deliveries_came>>;

// ---- files for the users of a light node

/// A user waits for a piece of a file. After an error, the rest has to be read chunk by chunk. On a full
/// node, that is the whole file.
struct read_more {
  downloads::want range;
  reply_promise<expected<std::string, explained>> done;
};
using downloads_handle = stream_taker::extend<takes<read_more>, takes<downloads::leave>, takes<moved>>;

// ---- feeds

using update_promise = reply_promise<expected<feed_update, chunk_problem>>;
struct want_latest {
  digest feed;
  update_promise done;
  bool is_hasty = false; ///< a number that does not come quickly counts as missing
};
/// The update lacks its number and signature. The answer comes when it is durable, and a light node has
/// given it away.
struct publish_update {
  feed_update update;
  update_promise done;
};
inline want_copies copies_of_update(const digest& feed, std::uint64_t number,
                                    std::optional<std::size_t> copies) {
  return {address_of_update(feed, number), 0, copies, {.traits = {.has_other_kinds = true}}};
}
/// There is another peer that can be asked about feeds.
struct feed_peer_came {};
using feeds_handle = handle<takes<want_latest>, takes<publish_update>, takes<feed_peer_came>>;

/// Asks the peers for their latest updates. The answer comes when all have answered, or after `within`.
struct ask_peers {
  digest feed;
  duration within;
  reply_promise<expected<peers_answer, chunk_problem>> done;
};
/// Subscribes to a feed for a while. The answer is the latest update, as soon as its number is above `after`.
/// If none comes for a second, the answer has the number 0.
struct await_update {
  digest feed;
  std::uint64_t after;
  update_promise done;
};
/// This node has stored an update, which its followers and those of its peers should get.
struct spread_update {
  feed_update update;
  bool is_own;
};
using feed_exchange_handle = handle<takes<ask_peers>, takes<await_update>, takes<spread_update>>;

/// See feeds::pin.
struct pin_feed {
  digest feed;
  reply_promise<expected<feed_pin_result, chunk_problem>> done;
};
struct feed_unpinned {};
using feed_pins_handle = handle<takes<pin_feed>, takes<feed_unpinned>>;

// ---- the service

/// For the metrics.
struct chunk_counters {
  using counter = std::atomic<std::uint64_t>;
  counter synced{0}, sent{0}, offered{0}, retrieved{0}, not_found{0}, forwarded{0}, refused{0}, damaged{0},
    fetching{0}, lag{0}, feed_lookups{0}, followers{0}, insured{0}, receipts{0}, challenges{0}, cheats{0};
};

/// What all parts of the service share. It outlives restarts of the actors, and is for any thread.
struct running {
  static constexpr const char* absent = "this node runs without chunks";
  service_links links;
  overlay::overlay_handle overlay;
  bool syncs = true; ///< exchange chunks with peers, not only on request
  std::shared_ptr<const address_filter> filter = {};
  custody::insurer_settings insuring = {};
  bool is_in_memory = false; ///< The node has no disk for its chunks.
  store_actor::address store = {};
  retrieval_handle retrieval = {};
  streams_handle streams = {};
  downloads_handle downloads = {};
  caller_handle uploads = {}; ///< cuts files into chunks
  feed_exchange_handle feed_exchange = {};
  feeds_handle feeds = {};
  custody::lane_handle custody_lane = {};
  custody::insurer_handle insurer = {};
  custody::policyholder_handle policyholder = {};
  feed_pins_handle feed_pins = {};
  claims_handle claims = {};
  store::side_reader reader = {};
  bool keeps_nothing = false; ///< see store::admit_to_keep
  mutable chunk_counters counters = {};
  mutable std::atomic<duration> patience{answer_times{}.patience()}; ///< see retrieval::patience

  /// Gets chunks from this node, or else from others. The answers come on the actor `by`.
  chunk_source source(const asker& by, duration within, std::uint64_t reader_id = 0) const;
  /// Only asks other nodes, and keeps nothing. The answers come on the node's caller.
  chunk_source probe(duration within, std::uint64_t reader_id = 0) const;
  void punish(const peer_id& peer, std::string why, std::uint32_t points) const {
    ++counters.refused;
    post(links.peers, peer::misbehaved{peer, std::move(why), points});
  }
  /// Punishes the peer if the message is malformed.
  bool accepts(const peer_id& peer, const auto& message) const {
    const bool good = is_valid(message);
    if (!good)
      punish(peer, "malformed message about chunks", peer::malformed_message_cost);
    return good;
  }
};

/// Adds the actors to `parts`, with their lanes, and completes `service` with their addresses.
void add_actors(const std::shared_ptr<running>& service, std::shared_ptr<store::home<chunk_store>> chunks,
                bool own_thread, service_parts& parts);
void add_retrieval(const std::shared_ptr<running>& service, service_parts& parts);
void add_downloads(const std::shared_ptr<running>& service, service_parts& parts);
void add_streams(const std::shared_ptr<running>& service, service_parts& parts);
void add_feed_exchange(const std::shared_ptr<running>& service, service_parts& parts);
void add_feeds(const std::shared_ptr<running>& service, service_parts& parts);
void add_feed_pins(const std::shared_ptr<running>& service, service_parts& parts);
child make_pins(const files& of);
child make_claims(const std::shared_ptr<running>& service);
std::vector<api_route> chunk_routes(const files& of);
std::vector<console_command> chunk_commands(const files& of);

// ---- what the classes for embedders are made of. Callbacks run on the node's caller

constexpr std::chrono::seconds file_find_limit{8}; ///< HTTP requests must be answered within 10 s
constexpr std::chrono::seconds file_chunk_limit{10};
constexpr std::size_t copies_max = 32; ///< that a request may wait for

/// `is_probe`: as in want_chunk.
folders::file_source file_source_of(const service_pointer& service, bool is_probe = false);
void find_shape(const service_pointer& service, const digest& file, bool is_probe,
                const files::answer<tree_shape>& done);
struct inspected {
  tree_shape shape;
  std::shared_ptr<folders::folder_index> entries; ///< null for a file
};
void inspect_root(const service_pointer& service, const digest& root, bool is_probe,
                  const files::answer<inspected>& done);
/// Waits until peers have what was put under the address. It reads want_copies::upload from the store.
void await_upload(const service_pointer& service, const want_copies& wanted,
                  const files::answer<std::size_t>& done);
/// Stores a file here. The answer has its address and size.
void store_upload(const service_pointer& service, std::shared_ptr<http_body> content, put_options options,
                  files::answer<want_copies> done);
/// Like files::pin, but a version of a feed does not become a file of the user.
void pin_for_node(const service_pointer& service, const digest& file, bool only_if_listed,
                  files::answer<std::uint64_t> done);
digest own_feed_id(const running& service, std::string_view topic);
/// `pinned`: the result of chunk_store::begin_pin.
void pin_chunks(const service_pointer& service, const digest& file, std::uint64_t pinned,
                const files::answer<std::uint64_t>& done);
void check_chunks(const service_pointer& service, const digest& file, bool repairs,
                  const std::function<bool(const health&)>& goes_on, const files::answer<health>& done);
/// Serves an upload, with the parameters pin, copies, parity and version_of.
void serve_upload(const files& of, bool is_pack, const http_request& asked, const http_reply& reply);

// ---- the children of `streams`: a server for each peer, and a syncer for each stream of a peer

struct server_input {
  std::variant<stream_server::credit, stream_server::say, stream_server::forget, flat<wire::StreamSubscribe>,
               flat<wire::StreamWanted>, flat<wire::StreamUnsubscribe>>
    input;
};
using server_handle = handle<takes<server_input>, takes<upstream::serve>, takes<upstream::grown>>;
server_handle spawn_server(caf::actor_system& system, const node_context& context, const peer_id& peer,
                           const service_pointer& service);

using syncer_handle = stream_taker::extend<takes<downstream::permit>, takes<syncer::reassured>>;
using syncer_owner = handle<takes<downstream::report>>;
syncer_handle spawn_syncer(caf::actor_system& system, const node_context& context,
                           const downstream::plan& plan, const syncer_owner& owner,
                           const service_pointer& service);

} // namespace troupe::chunks

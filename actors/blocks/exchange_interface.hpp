// SPDX-License-Identifier: BSD-3-Clause
// The actors of the block exchange. `files` owns the store. `blocks` gets all messages of peers and passes
// them on: requests to the context of the peer, answers to the download of the file. It starts both kinds of
// actors.
#pragma once

#include "actors/blocks/blocks_interface.hpp"
#include "actors/blocks/peer_context.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/peer/protocol_interface.hpp"
#include "actors/store/files/entry_reader.hpp"
#include "actors/store/files/reader_interface.hpp"

#include <atomic>

namespace troupe::blocks {

inline const std::string exchange_protocol = "/troupe/blocks/2";
constexpr std::size_t lane_bytes_max = 12u << 20; ///< that wait to be sent to a peer

using store_actor = store::store_actor<
  library, &library::begin_upload, &library::add_to_upload, &library::finish_upload, &library::add_manifest,
  &library::add_part, &library::holding, &library::status, &library::list, &library::read, &library::remove,
  &library::sync, &library::pin, &library::make_room_for_pin, &library::unpin, &library::collect_garbage,
  &library::free_space, &library::check_some, &library::add_entries, &library::add_whole_entries,
  &library::pin_entries, &library::full_status, &library::read_from, &library::make_room_for_download,
  &library::check_room, &library::find, &library::holding_for, &library::read_for>;

/// Waits for a part of a file, which is downloaded if necessary. The download ends when it is complete, or
/// when none of its readers exists any more.
struct wait_order {
  digest file;
  std::optional<std::uint32_t> number; ///< empty: only its manifest
  bool whole;                          ///< all parts
  std::weak_ptr<const void> reader;
  reply_promise<expected<void, file_problem>> done;
  std::uint32_t last = ~std::uint32_t{0}; ///< the reader needs the parts from `number` to this one
  bool is_probe = false;                  ///< the parts must come from other nodes, and are not stored
  /// The outermost folder, if the file is an entry. Only that one is announced, and searched for.
  std::optional<digest> folder = {};
  bool is_small = false;                      ///< its listing says that it fits into one piece
  std::shared_ptr<bool> is_listing = nullptr; ///< a probe sets it before it answers
  std::uint64_t max_price = 0;                ///< for each byte
  /// Gets the content of a small entry before the answer, which saves the reader a read of the store. It
  /// stays empty if the file has come by a download.
  std::shared_ptr<bytes> content = nullptr;
};
struct get_downloads {
  reply_promise<expected<downloads, file_problem>> done;
};
using network_handle =
  handle<takes<download::send>, takes<wait_order>, takes<peer_context::news>, takes<get_downloads>>;

struct payment_desk;

/// What all parts of the service share. It outlives restarts of the actors, and is for any thread.
struct running {
  static constexpr const char* absent = "this node runs without files";
  service_links links;
  std::uint64_t keep_ms = 0;           ///< for files of others; 0: for ever
  overlay::providers_handle providers; ///< finds nodes that have a file; null without the overlay
  store_actor::address store = {};
  network_handle network = {};
  caller_handle uploads = {};                       ///< cuts files into parts
  std::uint64_t price = 0;                          ///< for each byte that this node serves
  std::shared_ptr<payment_desk> payments = nullptr; ///< null only in tests
  store::side_reader reader = {};
  bool keeps_nothing = false; ///< see store::admit_to_keep
  /// For the metrics.
  mutable std::atomic<std::uint64_t> sent{0}, received{0}, duplicate{0}, control{0}, bans{0}, downloads{0},
    failed{0}, damaged{0};

  /// When a file expires that is cached from now on.
  std::uint64_t expiry() const {
    return keep_ms > 0 ? links.context.clock->wall_ms() + keep_ms : library::never;
  }
};

/// Gets a part, or all of a file, although no user waits for it. A failure is logged. `then` runs on the
/// node's caller in any case.
void repair(const service_pointer& service, const digest& file, std::optional<std::uint32_t> number,
            std::function<void()> then = nullptr);

// ---- folders. Callbacks run on the node's caller

using outcome_taker = std::function<void(expected<void, file_problem>)>;

/// Reads a folder and its entries.
folders::file_source file_source_of(const service_pointer& service, const digest& folder,
                                    std::uint64_t max_price = 0);
/// Like files::find. `folder`: as in wait_order.
void find_manifest(const service_pointer& service, const digest& file, std::optional<digest> folder,
                   const files::answer<manifest>& done);
void put_folder(const service_pointer& service, std::shared_ptr<http_body> pack,
                files::answer<content_id> done);
/// Gets and keeps all entries, if the file is a pinned folder.
void complete_folder(const service_pointer& service, const digest& file, const outcome_taker& done,
                     std::uint64_t max_price = 0);
/// Like files::check_peers, for the entries. The listings are stored.
void probe_entries(const service_pointer& service, const digest& folder,
                   const std::weak_ptr<const void>& asker, const outcome_taker& done,
                   std::uint64_t max_price = 0);

/// Adds the actors to `parts`, with their lane, and completes `service` with their addresses.
void add_actors(const std::shared_ptr<running>& service, std::shared_ptr<store::home<library>> files,
                bool own_thread, service_parts& parts);
void add_network(const std::shared_ptr<running>& service, service_parts& parts);
std::vector<api_route> file_routes(const files& of);
/// 0 if the request names none. Nothing, after an answer, if it is refused.
std::optional<std::uint64_t> max_price_in(const http_request& asked, const http_reply& reply);

// ---- the children of `blocks`

struct context_input {
  std::variant<peer_context::credit, peer_context::say, peer_context::news, flat<wire::BlocksWant>,
               flat<wire::BlocksCancel>, flat<wire::BlocksGet>>
    input;
};
using context_handle = handle<takes<context_input>>;
context_handle spawn_context(caf::actor_system& system, const node_context& context, const peer_id& peer,
                             const service_pointer& service);

struct pieces_came {
  peer::received how;
  batch<wire::BlocksPiece> all;
  std::size_t first; ///< those of this file
  std::size_t end;
};
struct download_input {
  std::variant<download::found, download::peer_came, download::peer_went, download::peer_busy,
               from_peer<wire::BlocksHave>, from_peer<wire::BlocksRefusal>, download::searched>
    input;
};
struct get_report {
  reply_promise<expected<download::report, file_problem>> done;
};
/// Ends the download if it has no readers.
struct look_at_readers {
  bool repeats = false;
};
using download_handle = handle<takes<look_at_readers>, takes<download_input>, takes<pieces_came>,
                               takes<wait_order>, takes<get_report>>;
struct download_over {
  digest file;
  bool is_entry = false; ///< of a folder
};
/// A download makes progress with pieces of this peer.
struct link_in_use {
  digest file;
  peer_id peer;
};
using download_owner = handle<takes<download::send>, takes<download_over>, takes<link_in_use>>;
download_handle spawn_download(caf::actor_system& system, const node_context& context, const digest& file,
                               bool is_probe, const download_owner& owner, const service_pointer& service);

} // namespace troupe::blocks

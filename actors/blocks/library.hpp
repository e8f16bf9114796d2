// SPDX-License-Identifier: BSD-3-Clause
// The files of a node, as blocks in a value store (docs/protocols/blocks.md). Files can be incomplete: they
// are stored in parts of 1 MiB, each with the proof that it belongs to the file. Blocking. Single-threaded.
#pragma once

#include "actors/blocks/file_writer.hpp"
#include "actors/blocks/part_reader.hpp"
#include "actors/blocks/stored_folders.hpp"
#include "actors/store/files/check_report.hpp"
#include "actors/store/files/upload_table.hpp"

#include <memory>

namespace troupe::blocks {

/// A file of which something is stored.
struct file_status {
  content_id id;
  manifest about;
  std::uint64_t expires_ms = 0; ///< since 1970; 0: never
  std::uint32_t parts = 0;      ///< that are stored
  bool is_pinned = true;        ///< it was put or pinned here. Otherwise it is only cached
  std::optional<folder_status> folder = {}; ///< only in a list, and from files::status

  std::uint32_t parts_all() const { return parts_in(about); }
};
struct file_list {
  std::vector<file_status> files;
  std::uint64_t used = 0;  ///< bytes
  std::uint64_t quota = 0; ///< bytes
};
/// What is stored of a file, if anything.
struct file_holding {
  std::optional<manifest> about;
  std::vector<std::uint32_t> parts; ///< their numbers, ascending
};

/// Most methods are orders of its actor (actors/store/files/orders_interface.hpp).
class library {
public:
  static constexpr const char* actor_name = "files";
  /// When a cached file expires that has no time limit.
  static constexpr std::uint64_t never = ~std::uint64_t{0};
  using file = declared_file;

  /// `last_upload`: higher than the numbers of earlier runs, whose uploads may have left something.
  explicit library(std::shared_ptr<store::value_store> in, std::uint64_t last_upload = 0)
    : in_(std::move(in)), last_upload_(last_upload) {}

  // ---- new files
  /// After an error, an upload is undone. Its parts are not declared to the store, so if the node ends before
  /// it is finished, they are deleted when it starts again.
  /// Cached files give way to it when it is finished, or at once if the disk has no room for `size` bytes.
  expected<void, blocks_errc> begin_upload(const store::upload_ticket& upload, std::uint64_t size = 0);
  expected<void, blocks_errc> add_to_upload(const store::upload_ticket& upload, const new_part& next);
  expected<void, blocks_errc> add_entries(const store::upload_ticket& upload, new_entries next);
  expected<content_id, blocks_errc> finish_upload(const store::upload_ticket& upload, const std::string& name,
                                                  const std::string& type);

  // ---- files of others
  expected<void, blocks_errc> add_manifest(const manifest& what, std::uint64_t expires_ms);
  /// Does nothing if the part is stored. Fails if its file is unknown.
  expected<void, blocks_errc> add_part(const checked_part& what);
  /// Does add_manifest() and add_part() for each of these small files. After an error, some may be stored.
  expected<void, blocks_errc> add_whole_entries(const std::vector<whole_entry>& entries,
                                                std::uint64_t expires_ms);

  // ---- reading
  expected<file, blocks_errc> find(const content_id& id);
  expected<file_holding, blocks_errc> holding(const digest& manifest_hash);
  expected<file_status, blocks_errc> status(const content_id& id);
  /// The same, and for a folder what is here of its entries.
  expected<file_status, blocks_errc> full_status(const content_id& id) { return inspect(id, nullptr); }
  /// Leaves out the entries of folders, unless they are pinned themselves.
  expected<file_list, blocks_errc> list();
  /// A whole part, verified.
  expected<file_part, blocks_errc> read(const content_id& id, std::uint64_t number);
  /// Like read(), for a file of one piece. It fails with too_long if the file is larger.
  expected<file_part, blocks_errc> read_small(const content_id& id);
  /// Reads the part that has the byte `offset` of the file. If the part has lost blocks, the result ends
  /// before the first lost one behind that byte, and is only valid from that byte on.
  expected<part_prefix, blocks_errc> read_from(const content_id& id, std::uint64_t offset);

  // ---- for peers, which name a file by an alias (see alias_of). With a false one, the file is unknown
  expected<content_id, blocks_errc> resolve(const digest& alias, const peer_id& asker);
  expected<file_holding, blocks_errc> holding_for(const digest& alias, const peer_id& asker);
  /// Like read(), or like read_small() if the file is taken to be small.
  expected<file_part, blocks_errc> read_for(const digest& alias, const peer_id& asker, std::uint64_t number,
                                            bool is_small);

  // ---- keeping and deleting
  /// Fails if the file is unknown. `expires_ms`: for entries that only a cached folder still lists.
  expected<void, blocks_errc> remove(const content_id& id, std::uint64_t expires_ms = never);
  /// If the file is a pinned folder: keeps the entries that are here, and makes room for those that its
  /// stored listings lack. Returns these.
  expected<std::vector<folders::entry>, blocks_errc> pin_entries(const content_id& id);
  /// Keeps a known file for ever, and makes room for its missing parts.
  expected<void, blocks_errc> pin(const content_id& id);
  /// Makes that room again if the file is still pinned, as cached files may have taken it.
  expected<void, blocks_errc> make_room_for_pin(const content_id& id);
  /// Deletes the oldest cached files if the missing parts of this file would fill the store. It leaves some
  /// further room, for the downloads that run at the same time.
  expected<void, blocks_errc> make_room_for_download(const digest& wanted, std::uint64_t size);
  /// Fails if those of these parts that are missing would not fit into the quota, or onto the disk.
  expected<void, blocks_errc> check_room(const manifest& of, std::uint32_t first, std::uint32_t count);
  /// From now on, the file is only cached.
  expected<void, blocks_errc> unpin(const content_id& id, std::uint64_t expires_ms);
  /// Deletes the files that are only cached. Returns their bytes.
  expected<std::uint64_t, blocks_errc> collect_garbage();
  /// Returns whether there may be more to free. It is always thorough if the disk is nearly full.
  expected<bool, blocks_errc> free_space(bool thoroughly);
  /// Verifies the next part, and drops its damaged blocks. After the last part, it counts all that is
  /// missing.
  expected<store::check_report, blocks_errc> check_some(store::check_report report);
  /// The parts that were found damaged since the last call.
  std::vector<std::pair<digest, std::uint32_t>> take_damaged() { return std::exchange(damaged_, {}); }
  expected<void, blocks_errc> sync();
  expected<void, blocks_errc> sync_all() { return sync(); }
  void settle() {
    in_->require_intact_index();
    uploads_.sweep([](const file_writer&) {});
  }
  /// Deletes expired files, and frees the space of one segment.
  expected<bool, blocks_errc> tidy(std::uint64_t wall_ms);
  std::string broken_invariant();

private:
  expected<void, blocks_errc> release(const content_id& id, std::uint64_t expires_ms, bool deletes);
  expected<std::optional<stored_folders::contents>, blocks_errc> contents_of(const file_status& known);
  expected<file_status, blocks_errc> inspect(const content_id& id, std::set<digest>* listed);
  expected<std::vector<file_status>, blocks_errc> all_files();
  expected<void, blocks_errc> make_room_for_missing(std::uint64_t bytes, const digest& but);
  blocks_errc drop_damaged(const digest& manifest_hash, std::uint32_t number);
  expected<void, blocks_errc> count_losses(store::check_report& report);
  expected<bool, blocks_errc> verify(const file_status& known, std::uint32_t number);
  expected<void, blocks_errc> make_room(std::uint64_t bytes, std::uint64_t possible, const digest& but);

  std::shared_ptr<store::value_store> in_;
  stored_folders folders_{*in_};
  store::upload_table<file_writer> uploads_;
  std::uint64_t last_upload_;
  std::vector<std::pair<digest, std::uint32_t>> damaged_;
  std::vector<file_status> checking_; // by their hashes, while a check runs
};

} // namespace troupe::blocks

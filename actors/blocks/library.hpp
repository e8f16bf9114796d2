// SPDX-License-Identifier: BSD-3-Clause
// The files of a node, as blocks in a value store (docs/protocols/blocks.md). Files can be incomplete: they
// are stored in parts of 1 MiB, each with the proof that it belongs to the file. Blocking. Single-threaded.
#pragma once

#include "actors/blocks/entry_cutter.hpp"
#include "actors/blocks/stored_folders.hpp"
#include "actors/store/files/check_report.hpp"
#include "actors/store/files/upload_table.hpp"
#include "actors/store/segments/value_store.hpp"
#include "messages/codec/blocks_codec.hpp"

#include <memory>

namespace troupe::blocks {

constexpr std::size_t part_level = 4;                             ///< of the proof, see block_tree.hpp
constexpr std::size_t part_blocks = std::size_t{1} << part_level; ///< blocks in a part; the last has fewer
constexpr std::size_t part_size = part_blocks * block_size;       ///< bytes

inline std::uint32_t parts_in(const manifest& file) {
  return static_cast<std::uint32_t>((file.size + part_size - 1) / part_size);
}
inline std::uint64_t size_of_part(const manifest& file, std::uint64_t number) {
  return std::min<std::uint64_t>(part_size, file.size - number * part_size);
}

enum class blocks_errc : std::uint8_t {
  unknown_file = 1, ///< the store has no such manifest
  missing_part,     ///< it has not got that part of the file yet
  damaged_block,    ///< the disk has changed it
  beyond_end,       ///< the file has no such part, or is shorter
  wrong_size,       ///< the part has more or fewer bytes than it should
  wrong_path,       ///< the proof has more or fewer hashes than it should
  wrong_tree,       ///< the proof is that of another file, another part, or other content
  too_long,         ///< the file is longer than file_size_max, or its name or type is too long
  quota_exceeded,
  no_space,
  store_failed,
  restarted, ///< the actor that owns the store has restarted, and the order is lost
  in_pinned_folder,
  invalid_folder,
  damaged_folder,
};
/// A one-line explanation.
const char* describe(blocks_errc code);

/// A part that was checked: it belongs to a file. Only check_part makes one.
class checked_part {
public:
  std::uint32_t number() const { return number_; }
  const file_part& what() const { return what_; }

private:
  friend expected<checked_part, blocks_errc> check_part(const manifest& of, std::uint64_t number,
                                                        file_part what);
  friend class library;
  checked_part(digest file, std::uint32_t number, file_part what, std::vector<digest> blocks)
    : file_(file), number_(number), what_(std::move(what)), blocks_(std::move(blocks)) {}

  digest file_; // the address of its manifest
  std::uint32_t number_;
  file_part what_;
  std::vector<digest> blocks_; // their hashes
};

/// Hashes the part and checks its proof. This takes about 1 ms, and can be done on any thread.
expected<checked_part, blocks_errc> check_part(const manifest& of, std::uint64_t number, file_part what);

/// A file of one block, without name and type.
struct whole_entry {
  bytes content;
  digest block; ///< its hash
};
/// Nothing unless the content is that of this file.
std::optional<whole_entry> check_whole_entry(const digest& file, byte_view content);

/// A part of a new file, with the hashes of its blocks. Making it takes about 1 ms, and can be done on any
/// thread.
class new_part {
public:
  /// 1 to part_size bytes. Only the last part of a file can be shorter than part_size.
  explicit new_part(bytes content);

private:
  friend class file_writer;
  bytes content_;
  std::vector<digest> blocks_;
};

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

/// The start of a part.
struct part_prefix {
  bytes data;
  bool ends_file;
};

/// A file that is being written. Its parts are deleted unless finish() succeeds.
class file_writer {
public:
  file_writer(std::shared_ptr<store::value_store> in, const digest& place)
    : in_(std::move(in)), place_(place) {}
  file_writer(file_writer&&) = default;
  file_writer& operator=(file_writer&&) = default;
  ~file_writer();

  expected<void, blocks_errc> add(const new_part& next);
  /// In place of parts, for a folder. The last file is its listing.
  expected<void, blocks_errc> add(new_entries next);
  /// Returns the file's address when it is durable. After an error, there is no new file.
  expected<content_id, blocks_errc>
  finish(const std::string& name, const std::string& type, std::uint64_t expires_ms,
         const std::function<expected<void, blocks_errc>(const digest& file)>& make_room = nullptr);
  const digest& place() const { return place_; }

private:
  expected<void, blocks_errc> store_blocks(std::span<const store::value_store::value> blocks);

  std::shared_ptr<store::value_store> in_; // null after finish()
  digest place_;                           // the collection of its parts until the address is known
  std::vector<new_entries::file> files_;   // the last one is that with the address
  std::uint32_t parts_ = 0;
  std::uint64_t added_ = 0;
};

/// Most methods are orders of its actor (actors/store/files/orders_interface.hpp).
class library {
public:
  static constexpr const char* actor_name = "files";
  /// When a cached file expires that has no time limit.
  static constexpr std::uint64_t never = ~std::uint64_t{0};
  struct file {
    manifest about;
    std::uint64_t expires_ms; ///< since 1970; 0: never
  };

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
  /// Both at once.
  expected<void, blocks_errc> add_whole_entry(const whole_entry& entry, std::uint64_t expires_ms);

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
  /// Reads the part that has the byte `offset` of the file. If the part has lost blocks, the result ends
  /// before the first lost one behind that byte, and is only valid from that byte on.
  expected<part_prefix, blocks_errc> read_from(const content_id& id, std::uint64_t offset);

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
  expected<std::vector<digest>, blocks_errc> cached_files();
  expected<void, blocks_errc> make_room(std::uint64_t bytes, std::uint64_t possible, const digest& but);

  std::shared_ptr<store::value_store> in_;
  stored_folders folders_{*in_};
  store::upload_table<file_writer> uploads_;
  std::uint64_t last_upload_;
  std::vector<std::pair<digest, std::uint32_t>> damaged_;
  std::vector<file_status> checking_; // by their hashes, while a check runs
};

} // namespace troupe::blocks

// SPDX-License-Identifier: BSD-3-Clause
// What the folders of a block store keep (docs/protocols/folders.md, "What a node keeps"). Each entry is a
// file of its own. Nothing but the listings says who needs it, so there is no second record that a crash
// could leave behind. Blocking. Single-threaded.
#pragma once

#include "actors/blocks/cached_folders.hpp"
#include "messages/codec/manifest.hpp"

#include <set>

namespace troupe::blocks {

/// In place of a time of expiry: the file is not pinned itself, but a pinned folder lists it.
constexpr std::uint64_t kept_for_folder = store::value_index::nested;

class stored_folders {
public:
  template <class T = void>
  using result = expected<T, store::store_errc>;
  using stored_file = store::value_store::collection_entry;

  struct contents {
    std::vector<folders::entry> entries; ///< without names; each after a folder that lists it
    bool is_valid = true;                ///< false: a listing is malformed, or there are too many entries
    std::vector<digest> unread = {};     ///< listings that are incomplete or damaged
  };

  explicit stored_folders(store::value_store& values);

  /// Whether its start is stored, and is that of a listing.
  result<bool> is_folder(const stored_file& file);
  result<contents> contents_of(const digest& folder);
  result<bool> is_complete(const folders::entry& file);
  result<folder_status> status_of(const contents& folder);

  /// The pinned folders that are complete. Such a folder only changes when it loses its pin, or when the
  /// store finds damage, and then the table is empty again.
  folder_table& whole();
  /// The cached folders, as loose_files() has found them.
  const folder_table& cached() { return cached_.table(); }
  /// Adds the folder to that table if it is pinned and complete.
  void note_status(const stored_file& folder, const contents& listed, const folder_status& status);
  /// All files but the entries of whole and cached folders. Some entries may be among them.
  result<std::vector<stored_file>> loose_files();
  /// Takes note of the files in loose_files() that are kept for a folder although no folder lists them.
  void note_strays(std::vector<digest> files) { strays_ = std::move(files); }

  void note_pin(const digest& file);
  /// Marks the cached entries of a pinned folder as kept_for_folder, so that they no longer expire.
  result<> keep(const contents& folder);
  /// Takes the pin off a file or folder. What no other folder keeps expires at this time, or is deleted.
  /// Returns false, and does nothing, if only a pinned folder keeps the file. Fails with record_damaged if
  /// another pinned folder has lost a listing, and so may need the same entries.
  result<bool> release(const stored_file& file, std::uint64_t expires_ms, bool deletes);

private:
  struct listing {
    std::vector<folders::entry> entries;
    bool is_valid;
  };

  result<std::optional<bool>> begins_as_listing(const stored_file& file);
  result<std::optional<listing>> read_listing(const digest& file);
  result<contents> contents_if_folder(const stored_file& file);
  bool has_lost_listing(const contents& folder);
  /// Leaves out what whole folders list.
  result<std::set<digest>> listed_by_pinned(const digest& except, bool minds_damage);
  /// Reads the cached folders that are not remembered yet. Returns what cached_folders::outer_files() does.
  result<std::vector<stored_file>> read_cached();

  store::value_store* values_;
  folder_table whole_;
  cached_folders cached_{*values_};
  std::uint64_t damage_seen_;                 // value_store::forgotten() when `whole_` was last emptied
  std::optional<std::vector<digest>> strays_; // nothing: only a look at all files can tell
  std::optional<std::set<digest>> pins_;      // files that may be pinned folders; nothing: not looked for yet
};

} // namespace troupe::blocks

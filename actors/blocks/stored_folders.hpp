// SPDX-License-Identifier: BSD-3-Clause
// What the folders of a block store keep (docs/protocols/folders.md, "What a node keeps"). Each entry is a
// file of its own. Nothing but the listings says who needs it, so there is no second record that a crash
// could leave behind. Blocking. Single-threaded.
#pragma once

#include "actors/store/segments/value_store.hpp"
#include "messages/codec/folder_listing.hpp"
#include "messages/codec/manifest.hpp"

#include <set>

namespace troupe::blocks {

/// In place of a time of expiry: the file is not pinned itself, but a pinned folder lists it.
constexpr std::uint64_t kept_for_folder = ~std::uint64_t{1};

/// What the stored listings of a folder tell. Equal entries count once, and empty files not at all.
struct folder_status {
  std::uint64_t entries = 0;
  std::uint64_t size = 0;    ///< bytes of these
  std::uint64_t missing = 0; ///< entries that are not complete here
};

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

  explicit stored_folders(store::value_store& values) : values_(&values) {}

  /// Whether its start is stored, and is that of a listing.
  result<bool> is_folder(const stored_file& file);
  result<contents> contents_of(const digest& folder);
  result<bool> is_complete(const folders::entry& file);
  result<folder_status> status_of(const contents& folder);

  void note_pin(const digest& file);
  /// Marks the cached entries of a pinned folder as kept_for_folder, so that they no longer expire.
  result<> keep(const contents& folder);
  /// Takes the pin off a file or folder. What no other folder keeps expires at this time, or is deleted.
  /// Returns false, and does nothing, if only a pinned folder keeps the file. Fails with record_damaged if
  /// another pinned folder has lost a listing, and so may need the same entries.
  result<bool> release(const stored_file& file, std::uint64_t expires_ms, bool deletes);

private:
  result<std::string> read_listing(const digest& file);
  result<contents> contents_if_folder(const stored_file& file);
  bool has_lost_listing(const contents& folder);
  result<std::set<digest>> listed_by_pinned(const digest& except, bool minds_damage);
  result<std::set<digest>> listed_by_cached(const std::set<digest>& except);

  store::value_store* values_;
  std::optional<std::set<digest>> pins_; // files that may be pinned folders; nothing: not looked for yet
};

} // namespace troupe::blocks

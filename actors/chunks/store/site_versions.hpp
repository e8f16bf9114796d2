// SPDX-License-Identifier: BSD-3-Clause
// Knows which files were only put here as versions of an own feed, so that later versions can replace them
// (docs/protocols/feeds.md, "Versions"). A part of the chunk store. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "messages/coding/chunk_kinds.hpp"

#include <functional>

namespace troupe::chunks {

struct site_version {
  digest address{};
  std::uint64_t update = 0; ///< the latest one that leads to this version; 0: none does
  bool is_users = false; ///< The user has also put or pinned the file, so it outlasts its time as a version.
};

class site_versions {
public:
  /// What only the store as a whole can do.
  struct whole_store {
    /// Whether the feed's latest update leads to the file, or a pinned feed needs the file.
    std::function<bool(const digest& feed, const digest& file)> is_in_use;
    std::function<store_result<bool>(const digest& file)> remove;
    std::function<void(const digest& file)> end_claims;
    std::function<store_result<>(const digest& file)> reclaim;
  };

  site_versions(store::value_store& values, whole_store store) : values_(values), store_(std::move(store)) {}

  void load(const std::vector<store::value_store::collection_entry>& collections);
  /// Call it before an upload is finished. `feed` has only zeros unless the file is put as a version.
  store_result<> note_upload(const digest& file, const digest& feed, bool was_kept);
  /// An update that leads to any version makes that file the newest version of the update's feed.
  store_result<> note_update(const feed_update& update);
  /// The file is no longer kept.
  store_result<> forget(const digest& file);

  // ---- orders

  store_result<> note_users(const digest& file);
  /// Keeps trim() from the file that the next update will lead to. Returns false if that is too late.
  store_result<bool> reserve(const feed_update& next);
  /// The newest comes first.
  store_result<std::vector<site_version>> list(const digest& feed);
  /// Drops all versions but `spared` and the newest `keep` ones that updates lead to, and returns the dropped
  /// ones. With `keeps_here`, a version that an update leads to only loses its copies on other nodes.
  store_result<std::vector<site_version>> trim(const digest& feed, std::size_t keep, const digest& spared,
                                               bool keeps_here);

private:
  using file_and_feed = std::pair<digest, digest>;

  store_result<> save(const digest& feed, const site_version& changed);
  store_result<> erase(const file_and_feed& which);
  std::vector<digest> feeds_of(const digest& file) const;

  store::value_store& values_;
  whole_store store_;
  std::map<file_and_feed, site_version> versions_;
  file_and_feed reserved_;
  std::deque<file_and_feed> removed_; ///< the latest ones that trim() has deleted
};

} // namespace troupe::chunks

// SPDX-License-Identifier: BSD-3-Clause
// Knows which files were only put here as versions of an own feed, so that later versions can replace them
// (docs/protocols/feeds.md, "Versions"). A part of the chunk store. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "messages/coding/chunk_kinds.hpp"

#include <functional>

namespace troupe::chunks {

/// A file that the user has also put or pinned is not deleted when later versions replace it.
struct user_wishes {
  bool is_put = false;
  bool is_pinned = false;
};

struct site_version {
  digest address{};
  std::uint64_t update = 0; ///< the latest one that leads to this version; 0: none does
  user_wishes wishes = {};
  std::uint64_t number = 0; ///< The update that has published it. Going back to it does not change that.
  std::uint32_t keep = 0;   ///< See trim_options::remembers; 0: nothing is remembered.
  // These two are not saved.
  bool is_new = false;      ///< It was put since its latest update.
  std::uint64_t upload = 0; ///< The uploads of a run are numbered from 1 on.
};

struct trim_options {
  /// So many of the versions stay that were live last. The default is the remembered number, or else 3.
  std::optional<std::uint32_t> keep = {};
  /// So does this one, even if no update leads to it yet, and those that were put after it and wait for
  /// theirs.
  digest spared = {};
  /// If set, the other versions stay on this node, and only lose their copies on other nodes.
  bool keeps_here = false;
  bool remembers = false; ///< `keep` becomes the default for this feed.
  digest abandoned = {};  ///< If set, only this version is dropped, and only if no update has led to it.
};

class site_versions {
public:
  using file_and_feed = std::pair<digest, digest>;
  /// What only the store as a whole can do.
  struct whole_store {
    std::function<bool(const digest& feed, const digest& file)> is_in_use;
    std::function<store_result<bool>(const digest& file)> remove;
    std::function<void(const digest& file)> end_claims;
    std::function<store_result<>(const digest& file)> reclaim;
  };

  site_versions(store::value_store& values, whole_store store) : values_(values), store_(std::move(store)) {}

  void load(const std::vector<store::value_store::collection_entry>& collections);
  /// Call it before an upload is finished. `feed` has only zeros unless the file is put as a version.
  store_result<> note_upload(const digest& file, const digest& feed, user_wishes before);
  /// An update that leads to any version makes that file the newest version of the update's feed.
  store_result<> note_update(const feed_update& update);
  /// The file is no longer kept.
  store_result<> forget(const digest& file);
  /// The file is no longer a version of the feed.
  store_result<> erase(const file_and_feed& which);
  std::vector<digest> feeds_of(const digest& file) const;
  /// Whether the file is a version of the feed, and is also wanted by another feed or by the user.
  bool outlasts(const digest& feed, const digest& file) const {
    return versions_.contains({file, feed}) && !is_only_version(versions_.at({file, feed}));
  }
  /// Returns the files that trim() could delete. The one that it would delete first comes first.
  std::vector<digest> dispensable(const digest& feed);
  /// Deletes such a file.
  store_result<> drop(const digest& feed, const digest& file);

  // ---- orders

  store_result<> note_pin(const digest& file, bool is_pinned);
  /// Keeps trim() from the file that the next update will lead to. Returns false if that is too late.
  store_result<bool> reserve(const feed_update& next);
  /// The one that was live last comes first.
  store_result<std::vector<site_version>> list(const digest& feed);
  /// Returns the versions that it has dropped.
  store_result<std::vector<site_version>> trim(const digest& feed, const trim_options& options);

private:
  store_result<> save(const digest& feed, const site_version& changed);
  store_result<> set_wish(const digest& file, bool user_wishes::* which, bool to);
  bool is_needed(const digest& feed, const digest& file) const;
  bool is_only_version(const site_version& one) const;
  store_result<std::uint32_t> number_to_keep(const digest& feed, const trim_options& options);

  store::value_store& values_;
  whole_store store_;
  std::map<file_and_feed, site_version> versions_;
  file_and_feed reserved_;
  std::uint64_t uploads_ = 0;
  std::deque<file_and_feed> removed_; ///< the latest ones that trim() has deleted
};

} // namespace troupe::chunks

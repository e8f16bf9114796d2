// SPDX-License-Identifier: BSD-3-Clause
// The part of a chunk store that knows which feeds are pinned (docs/protocols/feeds.md, "Pinned feeds"). It
// keeps their updates, and pins the file that the latest update of each leads to. It fetches nothing: the
// actor `feed-pins` brings the updates, and completes these pins. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "messages/coding/chunk_kinds.hpp"

namespace troupe::chunks {

struct pinned_feed {
  digest feed;
  bool is_own = false;
  std::uint64_t number = 0; ///< The number of the latest update that is kept.
  digest content = {};      ///< The file of the overlay that this update leads to. Zeros if there is none.
  /// The latest such file of which all chunks were here. It stays pinned until another file is complete, or a
  /// publisher that stops too early would leave this node with neither.
  digest complete = {};

  bool is_complete() const { return content == digest{} || content == complete; }
  friend bool operator==(const pinned_feed&, const pinned_feed&) = default;
};

/// The file of the overlay that the update leads to, or zeros. With a path behind the address, that is the
/// whole folder, as readers go through its listings.
digest overlay_file_in(const feed_update& update);

class pinned_feeds {
public:
  static constexpr std::size_t feeds_max = 128;
  static constexpr std::size_t lacking_max = 64;

  /// What only the store as a whole can do.
  struct whole_store {
    std::function<store_result<>(const feed_update&)> add_pinned;
    std::function<store_result<>()> sync;
    std::function<store_result<>(const digest& file)> unpin;
  };

  pinned_feeds(store::value_store& values, group_table& groups, whole_store store)
    : values_(values), groups_(groups), store_(std::move(store)) {}

  void load(const std::vector<store::value_store::collection_entry>& collections);
  bool contains(const digest& feed) const { return feeds_.contains(feed); }
  bool is_foreign(const digest& feed) const { return feeds_.contains(feed) && !feeds_.at(feed).is_own; }
  bool needs(const digest& file) const;
  /// Ends the user's pin on a file. If a pinned feed needs the file, the pin passes to that feed.
  store_result<> unpin_file(const digest& file);

  // ---- orders. Their changes are durable when they return

  /// Pins the feed of this update. Returns nothing if feeds_max other feeds are pinned.
  store_result<std::optional<pinned_feed>> pin(const feed_update& latest, bool is_own);
  /// Returns whether the feed was pinned. The updates of an own feed stay.
  store_result<bool> unpin(const digest& feed);
  /// Keeps updates of a feed. Returns nothing, and keeps none, if the feed is not pinned. The latest update
  /// pins its file again, if that pin is gone.
  store_result<std::optional<pinned_feed>> keep(const digest& feed, const std::vector<feed_update>& updates);
  store_result<std::vector<pinned_feed>> list();
  /// Returns up to lacking_max numbers below `end` whose updates are not kept, the highest first.
  store_result<std::vector<std::uint64_t>> lacking(const digest& feed, std::uint64_t end);
  /// Notes which files have become complete, and unpins those that no feed needs any more.
  store_result<> sweep();

private:
  store_result<> save(const pinned_feed& changed);
  store_result<> add(const feed_update& update);
  store_result<> move_on(pinned_feed pinned, const feed_update& to);
  store_result<std::optional<pinned_feed>> conclude(const digest& feed);

  store::value_store& values_;
  group_table& groups_;
  whole_store store_;
  std::map<digest, pinned_feed> feeds_;
};

} // namespace troupe::chunks

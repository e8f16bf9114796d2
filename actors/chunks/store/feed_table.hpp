// SPDX-License-Identifier: BSD-3-Clause
// The part of a chunk store that knows the latest stored update of each feed. The address of an update says
// nothing about its feed, so without this table a node could not tell a peer which update is its latest.
// Its methods are orders of the store's actor. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/pinned_feeds.hpp"
#include "messages/coding/chunk_kinds.hpp"

#include <utility>

namespace troupe::chunks {

struct own_feed {
  digest id;
  std::uint64_t number;              ///< That of its latest update.
  std::optional<feed_update> latest; ///< Nothing if that update is damaged.
};

class feed_table {
public:
  /// Feeds of other nodes. Anybody can make feeds, so beyond this number a new one replaces another one.
  static constexpr std::size_t feeds_max = 65'536;
  /// If the latest update was deleted, so many numbers before it are tried.
  static constexpr std::uint64_t looked_back = 1'024;

  feed_table(store::value_store& values, const group_table& groups, const pinned_feeds& pins)
    : values_(values), groups_(groups), pins_(pins) {}

  void load(const std::vector<store::value_store::collection_entry>& collections);
  /// Takes note of the updates among chunks that have come from other nodes, and are stored now.
  store_result<> note(std::span<const store::value_store::value> chunks);
  /// Returns the updates that were the latest of their feeds when they came, since the last call.
  std::vector<feed_update> take_news() { return std::exchange(news_, {}); }

  /// Hides an own update that the disk has failed to take. Its number will be used again, so a peer that got
  /// this update would have another one than everybody else.
  void withhold(const digest& address) { withheld_.insert(address); }
  bool withholds(const digest& address) const { return withheld_.contains(address); }
  store_result<> forget_withheld();

  // ---- orders

  /// Returns the latest stored update of a feed, or else an empty update, whose `number` is 0. Fails with
  /// record_damaged if the latest update of an own or pinned feed is lost.
  store_result<feed_update> latest(const digest& feed);
  store_result<std::vector<own_feed>> latest_of_own();
  /// Notes that an own update gets its number although no peer has told its latest one. The number 0 ends
  /// that.
  store_result<> set_unconfirmed(const digest& feed, std::uint64_t number);
  /// Returns those of these updates that are still the latest of their feeds.
  store_result<std::vector<feed_update>> unconfirmed();

private:
  store_result<feed_update> read(const digest& feed, std::uint64_t number);

  store::value_store& values_;
  const group_table& groups_;
  const pinned_feeds& pins_;
  std::map<digest, std::uint64_t> unconfirmed_;
  std::map<digest, std::uint64_t> highest_; // The highest number that has come, by feed.
  std::vector<feed_update> news_;
  std::set<digest> withheld_;
};

} // namespace troupe::chunks

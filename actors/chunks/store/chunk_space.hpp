// SPDX-License-Identifier: BSD-3-Clause
// Decides which chunks a store may delete, and deletes them (docs/protocols/chunks.md, "What is deleted"). It
// knows how far peers have confirmed each bin. Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/bin_ledger.hpp"

namespace troupe::chunks {

/// A token. While it exists, this node confirms nothing to peers, so it may delete chunks that they have.
using withdrawal = std::shared_ptr<const void>;

class chunk_space {
public:
  using place = group_table::place;
  /// Each unwanted group takes memory. Above this count, the oldest are deleted even if the quota has room.
  static constexpr std::size_t unwanted_max = 65'536;

  chunk_space(store::value_store& values, group_table& groups, bin_ledger& ledger)
    : values_(values), groups_(groups), ledger_(ledger) {}

  /// A full node serves others. A light node does not: for it, the chunks of others are only a cache.
  void set_serves(bool serves) { serves_ = serves; }
  /// See chunk_store::set_copies.
  void set_copies(const bin_numbers& copied, const bin_numbers& safe) {
    copied_ = copied;
    safe_ = safe;
  }
  /// See chunk_store::set_counted_on.
  void set_counted_on(std::size_t first_bin) { counted_on_ = first_bin; }
  void set_withdrawal(const withdrawal& current) { withdrawal_ = current; }

  /// By how many bytes the quota is exceeded once `coming` more are stored.
  std::uint64_t excess(std::uint64_t coming) const;
  /// Deletes chunks until `coming` bytes from a peer fit into the quota, and leave the disk its reserve.
  store_result<> make_room_for_peer(std::uint64_t coming);
  /// Returns the groups that may give way to this writer, in the order in which they do.
  std::vector<place> dispensable(store::writer by) const;
  /// Frees so many bytes, and a tenth of the store if it can. It deletes nothing unless it could free both
  /// `bytes` and `possible`. Fails with `relied_on` if that needs a withdrawal, and there is none.
  store_result<> make_room(std::uint64_t bytes, store::writer by, std::uint64_t possible = 0);
  /// Deletes the chunks of others that are not needed here. `all`: also those that are.
  store_result<> collect_garbage(bool all);
  /// Fails with quota_exceeded if the groups have too many addresses for the disk, or are too many for
  /// memory.
  store_result<> check_lists() const;
  /// Deletes unwanted groups if there are too many, or if the lists have become too large.
  store_result<> limit_unwanted();
  /// Unpins a file, and deletes the groups that were put or pinned with it. Those that peers would send again
  /// become held ones, unless their claim is about to end.
  store_result<> give_up(const digest& file, bool ends_claims);
  store_result<> delete_groups(std::span<const place> places);

  /// Whether the node is responsible for a group, and a peer would send it again if it were deleted.
  bool would_come_back(const place& at) const;
  std::size_t counted_on() const { return counted_on_; }
  const bin_numbers& copied() const { return copied_; }
  /// Chunks that were deleted to make room.
  std::uint64_t deleted() const { return deleted_; }
  /// How often there was not enough to delete.
  std::uint64_t refusals() const { return refusals_; }
  bool is_crowded() const { return serves_ && values_.used() > values_.quota() / 4 * 3; }

private:
  /// The first bin that the node is responsible for, by its own depth or by that of a peer.
  std::size_t depth() const { return std::min(ledger_.depth(), counted_on_); }
  bool is_within(const place& at, const bin_numbers& confirmed) const {
    return groups_.all().at(at).last <= confirmed[at.first] && !groups_.is_unlisted(at);
  }
  bool has_lists_beyond(std::uint64_t quota) const;
  bool is_passed_on(const place& at) const;
  bool is_unwanted(const place& at) const { return groups_.is_unwanted(groups_.all().at(at)); }

  store::value_store& values_;
  group_table& groups_;
  bin_ledger& ledger_;
  bin_numbers copied_{}, safe_{};
  bool serves_ = true;
  std::size_t counted_on_ = bin_count;
  std::weak_ptr<const void> withdrawal_;
  std::uint64_t deleted_ = 0;
  std::uint64_t refusals_ = 0;
};

} // namespace troupe::chunks

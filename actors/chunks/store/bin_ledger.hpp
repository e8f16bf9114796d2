// SPDX-License-Identifier: BSD-3-Clause
// What a chunk store has told its peers, and must remember after a restart: its epoch, the numbers that it
// has given out in each bin, and when it has lost chunks. It is one collection of the value store
// (docs/protocols/chunks.md, "On the disk"). Blocking. Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"

#include <algorithm>
#include <bitset>

namespace troupe::chunks {

class bin_ledger {
public:
  explicit bin_ledger(store::value_store& values) : values_(values) {}

  /// `record`: the content of its collection.
  void load(byte_view record);
  /// For the groups that are found at the start, as the record may be lost.
  void note_number(std::size_t bin, std::uint64_t number) { newest_[bin] = std::max(newest_[bin], number); }
  /// Returns the first one. Peers remember numbers, so these are never used again, even after a power cut.
  store_result<std::uint64_t> take_numbers(std::size_t bin, std::size_t count);
  /// Also notes a loss.
  store_result<> renew_epoch(std::uint64_t random);
  /// No earlier progress counts any more while the node is responsible for one of these bins, so peers offer
  /// everything again. It is always responsible for the last one.
  store_result<> note_loss(std::bitset<bin_count> bins = 1U << (bin_count - 1));
  store_result<> set_depth(std::size_t depth);
  /// Makes all writes to the value store durable. Notes a loss if that finds damage.
  store_result<> sync(store::sync_scope what = store::sync_scope::log);

  std::uint64_t epoch() const { return epoch_; }
  const bin_numbers& newest() const { return newest_; }
  std::size_t depth() const { return depth_; }
  /// The number of the latest loss in the bins from `first` on.
  std::uint64_t latest_loss(std::size_t first = 0) const {
    return std::ranges::max(std::span{losses_}.subspan(first));
  }

private:
  store_result<> save();

  store::value_store& values_;
  bin_numbers newest_{};
  // Saved:
  std::uint64_t epoch_ = 0;
  bin_numbers reserved_{}; // numbers up to these are never used again after a restart
  bin_numbers losses_{};   // the latest loss in each bin; each has a higher number than all before
  std::size_t depth_ = 0;
};

} // namespace troupe::chunks

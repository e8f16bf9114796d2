// SPDX-License-Identifier: BSD-3-Clause
// Reads the stored entries of one turn from memory, and notes those that are missing there. The reader lasts
// through all runs of the turn's handler. The handler's thread uses it during a run, and the shard between
// runs.
//
// After its first miss, the reader keeps all that it reads in a cache of its own. So each run gets further
// than the last one, however soon the shard's cache drops an entry. The actor's entries must not change
// meanwhile.
#pragma once

#include "actors/durable/collections/entry_cache.hpp"

#include <functional>

namespace troupe::durable {

/// Ends a run of a handler. It is no std::exception, so that handlers rarely catch it. If one does, its run
/// still counts for nothing.
struct entry_missed {};

class entry_reader {
public:
  /// No turn within the limits misses so often, unless its handler reads other entries in each run.
  static constexpr std::size_t misses_max = 1'000;

  struct miss {
    std::vector<std::string> loads = {};
    std::optional<key_range> scan = std::nullopt;
  };
  struct page {
    std::vector<entry_cache::interval> entries; ///< Each one has a value.
    std::size_t bytes = 0;
  };

  entry_reader(collection_records collections, std::shared_ptr<entry_cache> of_shard)
    : collections_(std::move(collections)), of_shard_(std::move(of_shard)) {}

  // ---- for the handler. Both reads may throw entry_missed.
  const collection_records& collections() const { return collections_; }
  collection_record record_of(std::string_view name) const;
  /// Returns a value or null for each key. `count` gets the size of each value, and may throw.
  std::vector<entry_cache::shared_value> load(const std::vector<std::string>& keys,
                                              const std::function<void(std::size_t)>& count);
  /// The page only ends before its range does if it has reached one of the range's limits.
  page scan(key_range range);

  // ---- for the shard
  /// What the last run has lacked. It is nullopt if the run has lacked nothing, and after end_miss().
  const std::optional<miss>& missed() const { return missed_; }
  void keep(entry_cache::interval loaded) { own_.insert(std::move(loaded)); }
  /// With `is_damaged`, the next miss fails the turn.
  void end_miss(bool is_damaged);

private:
  std::optional<entry_cache::interval> find(const std::string& key, bool is_backward);
  [[noreturn]] void throw_miss(miss lacking);

  collection_records collections_;
  std::shared_ptr<entry_cache> of_shard_;
  entry_cache own_;
  std::optional<miss> missed_;
  std::size_t misses_ = 0;
  bool is_damaged_ = false;
};

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Counts how much of each segment of a value store is needed, and chooses the segments that are worth
// freeing. Owned by a value_store. Pure.
#pragma once

#include "actors/store/segments/value_index.hpp"

namespace troupe::store {

class segment_usage {
public:
  /// Which segments are worth freeing.
  enum class choice : std::uint8_t {
    half_unused,
    quarter_unused,
    any_deleted, ///< those with a deleted value, and those that are half unused, however small
  };

  void add(const value_index::value& one);
  void remove(const value_index::value& one);
  /// Compaction has written a record of so many bytes there, not counting its data.
  void add_copy(std::uint32_t segment, std::uint64_t size);
  /// The segment cannot be freed, so it is not chosen again soon.
  void put_off(std::uint32_t segment, const value_log& in);
  /// The segment is gone.
  void erase(std::uint32_t segment);
  /// Call it once, when all values are added. Nobody knows what earlier processes have deleted.
  void estimate_deleted(const value_log& in);

  /// The emptiest one first.
  std::vector<std::uint32_t> worth_freeing(const value_log& in, choice which) const;

  std::uint64_t values() const { return values_; }
  std::uint64_t used() const { return used_; }       ///< bytes of values
  std::uint64_t deleted() const { return deleted_; } ///< bytes of deleted values that are still in segments
  std::uint64_t used_in(std::uint32_t segment) const { return of(segment).used; }
  /// Whether the totals are the sums over the segments.
  bool adds_up() const;

private:
  struct counts {
    std::uint64_t used = 0;      ///< bytes of values
    std::uint64_t deleted = 0;   ///< bytes of values
    std::uint64_t records = 0;   ///< bytes that compaction has found needed
    std::uint32_t looked_at = 0; ///< the last segment at that time
  };

  counts of(std::uint32_t segment) const;
  void set_deleted(counts& in, std::uint64_t size);

  std::map<std::uint32_t, counts> segments_;
  std::uint64_t values_ = 0;
  std::uint64_t used_ = 0;
  std::uint64_t deleted_ = 0;
};

} // namespace troupe::store

// SPDX-License-Identifier: BSD-3-Clause
// Copies what is still needed of a segment, and deletes the segment. So a value store frees the space of
// deleted values, and writes again what a failed sync may have lost. Owned by a value_store. Blocking.
// Single-threaded.
#pragma once

#include "actors/store/segments/segment_usage.hpp"

#include <utility>

namespace troupe::store {

class compactor {
public:
  using result = expected<void, store_errc>;
  /// What the store does for it.
  struct changes {
    value_log::visitor apply;                    ///< lets the index refer to a copy
    std::function<result(const digest&)> forget; ///< a value whose data has changed
  };

  compactor(value_log& log, value_index& index, segment_usage& usage, changes store)
    : log_(log), index_(index), usage_(usage), store_(std::move(store)) {}

  result free_segment(std::uint32_t which);
  /// Whether it has found, since the last call, that a failed sync has lost data.
  bool take_loss() { return std::exchange(has_lost_, false); }

private:
  bool may_have_parts(std::uint32_t segment);
  result copy(const value_log::found& what, bool is_oldest, std::vector<value_log::found>& copies);
  result declare_all(std::vector<value_log::found>& copies);
  result adopt(std::vector<value_log::found>& copies);

  value_log& log_;
  value_index& index_;
  segment_usage& usage_;
  changes store_;
  bool has_lost_ = false;
};

} // namespace troupe::store

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/intervals.hpp"

#include <algorithm>

namespace troupe::chunks {

void intervals::add(interval more) {
  if (more.last < start_)
    return;
  more.first = std::max(more.first, start_);
  // All that it overlaps or touches become one range with it.
  const auto first = std::ranges::find_if(
    ranges_, [&](const interval& one) { return one.last >= more.first || one.last + 1 == more.first; });
  const auto end = std::find_if(first, ranges_.end(), [&](const interval& one) {
    return one.first > more.last && one.first - more.last > 1;
  });
  if (first != end)
    more = {std::min(more.first, first->first), std::max(more.last, std::prev(end)->last)};
  ranges_.insert(ranges_.erase(first, end), more);
}

interval intervals::next() const {
  if (ranges_.empty())
    return {start_, 0};
  if (ranges_.front().first > start_)
    return {start_, ranges_.front().first - 1};
  return {ranges_.front().last + 1, ranges_.size() > 1 ? ranges_[1].first - 1 : 0};
}

} // namespace troupe::chunks

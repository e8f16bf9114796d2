// SPDX-License-Identifier: BSD-3-Clause
// Finds the latest number of a feed with few lookups (docs/protocols/feeds.md): it doubles the distance until
// an update is missing, bisects, and then looks behind the gap. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <vector>

namespace troupe::chunks {

class feed_search {
public:
  static constexpr std::uint64_t looked_behind = 3; ///< numbers after a missing one, as chunks get lost
  static constexpr std::uint64_t number_max = std::uint64_t{1} << 62U; ///< so no sum overflows

  static constexpr std::uint64_t first_max = 1U << 20U; ///< where a feed without its beginning is looked for

  /// `known`: a number that exists, or 0.
  explicit feed_search(std::uint64_t known) : start_(known), found_(known) {}

  /// The numbers to look up next, at the same time. None: the search is over.
  std::vector<std::uint64_t> next() const {
    if (is_over_ || found_ >= number_max)
      return {};
    if (missing_ == 0)
      return {found_ + std::max<std::uint64_t>(found_ - start_, 1)};
    if (missing_ > found_ + 1)
      return {found_ + (missing_ - found_) / 2};
    std::vector<std::uint64_t> numbers(looked_behind);
    std::iota(numbers.begin(), numbers.end(), missing_ + 1);
    // Full nodes delete the oldest chunks first, so a feed can lose all of its beginning.
    while (found_ == 0 && numbers.back() < first_max)
      numbers.push_back(2 * numbers.back());
    return numbers;
  }

  /// `highest`: of those that exist, or 0.
  void answer(std::uint64_t highest) {
    const bool has_looked_behind = missing_ == found_ + 1;
    if (has_looked_behind && highest > 0)
      *this = feed_search{highest};
    else if (has_looked_behind)
      is_over_ = true;
    else if (highest > 0)
      found_ = highest;
    else
      missing_ = next().front();
  }

private:
  std::uint64_t start_;
  std::uint64_t found_;
  std::uint64_t missing_ = 0; // the lowest such number above found_; 0: none is known
  bool is_over_ = false;
};

} // namespace troupe::chunks

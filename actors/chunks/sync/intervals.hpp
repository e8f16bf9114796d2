// SPDX-License-Identifier: BSD-3-Clause
// Which numbered chunks of a stream have come: a set of ranges, from a first number on. It is saved, so that
// nothing is offered twice after a reconnect (docs/protocols/chunks.md). Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace troupe::chunks {

/// Both ends are included.
struct interval {
  std::uint64_t first;
  std::uint64_t last;
  friend bool operator==(const interval&, const interval&) = default;
};

class intervals {
public:
  explicit intervals(std::uint64_t start = 0) : start_(start) {}

  /// Numbers below the start are left out.
  void add(interval more);
  /// The first gap. `last` is 0 if nothing follows it. Before a range that begins at 1, {0, 0} is the number
  /// 0.
  interval next() const;
  /// All numbers from the start up to this one are included; 0: not even the first.
  std::uint64_t complete_to() const { return std::max(next().first, std::uint64_t{1}) - 1; }
  /// The end of the last range; 0 if there is none.
  std::uint64_t last() const { return ranges_.empty() ? 0 : ranges_.back().last; }
  /// Ascending, with at least one number between two of them.
  const std::vector<interval>& ranges() const { return ranges_; }

private:
  std::uint64_t start_;
  std::vector<interval> ranges_;
};

} // namespace troupe::chunks

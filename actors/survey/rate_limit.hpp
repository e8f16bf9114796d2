// SPDX-License-Identifier: BSD-3-Clause
// Allows so many events in each second, and those of two seconds in one burst. Pure.
#pragma once

#include "messages/types/time.hpp"

#include <algorithm>

namespace troupe::survey {

template <int PerSecond>
class rate_limit {
public:
  static constexpr duration interval = duration{std::chrono::seconds{1}} / PerSecond;
  static constexpr int burst = 2 * PerSecond;

  /// Counts an event, unless it is one too many.
  bool admit(time_point now) {
    const auto refilled = std::max(refilled_, now) + interval;
    if (refilled > now + burst * interval)
      return false;
    refilled_ = refilled;
    return true;
  }

private:
  time_point refilled_ = time_point::min(); // when a whole burst is allowed again
};

} // namespace troupe::survey

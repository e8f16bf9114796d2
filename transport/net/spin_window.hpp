// SPDX-License-Identifier: BSD-3-Clause
// Decides how long an idle I/O thread looks for work before it sleeps. On virtual machines, waking a sleeping
// core costs more than 100 us, several times a round trip on loopback. Spinning pays off only while work
// arrives in short intervals. So each short interval makes the window longer, and the first long one closes
// it. Pure. Owned by the I/O thread. See docs/decisions/0008-spinning-io-thread.md.
#pragma once

#include "messages/types/time.hpp"

#include <algorithm>

namespace troupe::transport {

class spin_window {
public:
  static constexpr duration longest = std::chrono::microseconds{200};
  static constexpr duration first = std::chrono::microseconds{25};

  /// How long to look for work before sleeping. Zero: sleep at once.
  duration span() const { return span_; }

  /// Call when work arrived after `gap` without any.
  void came_after(duration gap) {
    span_ = gap > longest ? duration{} : std::clamp(2 * span_, first, longest);
  }

private:
  duration span_{};
};

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// The one way in which a tool sleeps.
#pragma once

#include <chrono>
#include <thread>

namespace troupe {

/// Blocks the calling thread for `time`, or not at all if that is not positive. Use it only where there is no
/// event to wait for, such as between two requests to another process. Never call it in an actor or a
/// simulation.
inline void pause(std::chrono::nanoseconds time) {
  std::this_thread::sleep_for(time);
}

} // namespace troupe

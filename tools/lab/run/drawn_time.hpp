// SPDX-License-Identifier: BSD-3-Clause
// Draws random durations with integer arithmetic, which gives the same results on every machine.
#pragma once

#include "messages/types/random_stream.hpp"
#include "messages/types/time.hpp"

namespace troupe::lab {

/// Exponentially distributed with this mean, accurate to a few percent: a geometric number of half-lives and
/// a uniform rest. At least a microsecond, at most 16 half-lives.
duration drawn_exponential(random_stream& rng, duration mean);

/// A time, and how it was drawn, so that a branch can draw it again.
struct due_time {
  duration when{};
  duration from{};
  duration mean{}; ///< 0: the time is fixed
};

inline due_time drawn_after(duration from, random_stream& rng, duration mean) {
  return {from + drawn_exponential(rng, mean), from, mean};
}

} // namespace troupe::lab

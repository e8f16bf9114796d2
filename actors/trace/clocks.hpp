// SPDX-License-Identifier: BSD-3-Clause
// Puts the steps of many processes on one clock (docs/protocols/trace.md, "Clocks"). Pure.
#pragma once

#include "actors/survey/tally.hpp"
#include "actors/trace/steps.hpp"

namespace troupe::trace {

/// Steps whose times are by the same clock.
struct clocked_steps {
  std::vector<trace_span> spans;
  survey::clock_offset range;
  duration ahead = {};
};

/// Narrows each range to the offsets with which no step is sent before its cause has begun, chooses `ahead`
/// in it, and subtracts that from the times. Steps that contradict a range cannot move a clock out of it.
void align_clocks(std::vector<clocked_steps>& clocks);

} // namespace troupe::trace

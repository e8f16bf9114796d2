// SPDX-License-Identifier: BSD-3-Clause
// Sorts recorded spans into traces, and tells what happened to the messages of a trace. Pure.
#pragma once

#include "actors/runtime/trace/span.hpp"
#include "messages/types/expected.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::trace {

/// The spans of one trace, in the order in which they begun. Never empty.
using spans_of_trace = std::vector<trace_span>;

/// The one that begun last comes first. `all` must be in the order in which they begun.
std::vector<spans_of_trace> traces_in(std::vector<trace_span> all);
/// The trace whose id begins with these hexadecimal digits. The error says whether none or several fit.
expected<spans_of_trace, explained> find_trace(std::vector<trace_span> all, std::string_view prefix);
/// That error.
explained no_single_trace(std::string_view prefix, std::size_t fitting);

/// "i:8f4e12" of "i:8f4e12/services/echo/echo".
std::string node_of(const trace_span& span);
/// The step that began the trace, or the earliest one that is still known.
const trace_span& first_step(const spans_of_trace& trace);

/// A single message that was recorded by chance, or a slow actor. Lists leave them out, as thousands of them
/// would hide the rest.
bool is_sample(const spans_of_trace& trace);

struct trace_summary {
  std::string id; ///< 32 hexadecimal digits
  std::string name;
  std::string node;
  time_point begun;
  duration took{};
  std::size_t spans = 0;
  bool failed = false;
};
trace_summary summary_of(const spans_of_trace& trace);
/// "4bf92f3577b3 PING on i:8f4e12: 6 steps in 1532 us"
std::string line_of(const trace_summary& one);

/// One line for each step: when, which actor, which message from whom, how long it was queued and handled, to
/// which peer something was sent, and why it failed or was dropped.
std::vector<std::string> story_of(const spans_of_trace& trace);

} // namespace troupe::trace

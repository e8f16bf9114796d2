// SPDX-License-Identifier: BSD-3-Clause
// Makes one trace of the answers of nodes and workers, and finds out whose steps are missing
// (docs/protocols/trace.md). Pure.
#pragma once

#include "actors/survey/tally.hpp"
#include "actors/trace/steps.hpp"
#include "actors/trace/story.hpp"

namespace troupe::trace {

/// A worker answers for its whole process.
struct worker_answer {
  std::string worker;
  expected<bytes, explained> body;
  bool is_silent = false; ///< it should have answered, so it is named even if no step leads to it
  std::uint64_t sent_ns = 0;
  std::uint64_t received_ns = 0;
};
using worker_answers = expected<std::vector<worker_answer>, explained>;

struct trace_answers {
  steps own = {}; ///< of this process
  expected<survey::findings, explained> nodes = survey::findings{};
  worker_answers workers = std::vector<worker_answer>{};
  bool is_local = false; ///< nobody else was asked, so nobody is missing
};

struct whole_trace {
  static constexpr std::size_t spans_max = 100'000; ///< other processes add none beyond that
  static constexpr std::size_t missing_max = survey::nodes_max;
  struct participant {
    std::size_t spans = 0;
    bool is_local = false; ///< it runs in this process
    duration ahead{};      ///< its clock; this was subtracted from its times
    duration error{};      ///< how far that can be from the truth
  };

  spans_of_trace spans; ///< their times count from 1970
  std::map<std::string, participant> nodes;
  std::map<std::string, std::string> missing; ///< why, for each node
};

/// The error says whether no trace or several begin with `digits`.
expected<whole_trace, explained> merge_answers(std::string_view digits, trace_answers collected);

/// One line for each clock that is clearly off, and for each missing node.
std::vector<std::string> notes_of(const whole_trace& trace);

} // namespace troupe::trace

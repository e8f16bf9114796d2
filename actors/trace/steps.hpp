// SPDX-License-Identifier: BSD-3-Clause
// The steps of one trace that a node or a process has, and their form on the wire
// (messages/schema/trace.fbs).
#pragma once

#include "actors/runtime/trace/recorder.hpp"
#include "messages/types/bytes.hpp"

#include <optional>
#include <set>
#include <string_view>

namespace troupe::trace {

using trace_id = std::pair<std::uint64_t, std::uint64_t>;

/// The first digits of the id of a trace.
class id_prefix {
public:
  /// Nothing, unless these are 1 to 32 hexadecimal digits.
  static std::optional<id_prefix> parse(std::string_view digits);
  bool fits(const trace_id& id) const {
    return trace_id{id.first & mask_.first, id.second & mask_.second} == bits_;
  }

private:
  trace_id bits_;
  trace_id mask_;
};

/// The year 2116. Up to here, differences of times and corrections of clocks cannot overflow.
constexpr time_point latest_date{duration::max() / 2};

struct steps {
  static constexpr std::size_t traces_max = 1'000;
  static constexpr std::size_t actor_bytes_max =
    256; ///< a story repeats the name for each step that it caused

  std::set<trace_id> traces = {}; ///< those that fit the prefix
  /// None, unless exactly one trace fits. Their times count from 1970.
  std::vector<trace_span> spans = {};
  std::uint64_t left_out = 0; ///< further ones, for which there was no room
  std::uint64_t asked_ns = 0; ///< a worker's two times for survey::clock_offset
  std::uint64_t answered_ns = 0;

  void rename_node(std::string_view old_name, std::string_view new_name);
};

/// Those of one node, or of the whole process if `node` is empty. It copies no others, so it is quick.
steps recorded_steps(const trace_recorder& recorder, const id_prefix& prefix, std::string_view node = {});

/// Leaves out the last spans if they do not fit into the answer to a survey.
bytes encode(const steps& content);
/// Makes all texts printable, and puts the times of each span in order and before latest_date.
std::optional<steps> decode_steps(byte_view encoded);

} // namespace troupe::trace

// SPDX-License-Identifier: BSD-3-Clause
// The parts `flows` and `sleeping` of `troupe bench durable` (docs/reference/benchmarks.md). The measurements
// throw std::runtime_error if a server fails or a result is wrong.
#pragma once

#include "actors/durable/api/kind_of.hpp"
#include "messages/types/time.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

namespace troupe::bench {

/// Returns `others` and the kinds whose flows are measured.
std::vector<durable::kind> with_flow_kinds(std::vector<durable::kind> others);

/// Returns a row for each system and number of callers. `left_out` gets a line for each missing system.
boost::json::array measure_flows(duration lasts, bool with_rivals, bool is_quiet,
                                 std::vector<std::string>& left_out);
void print_flows(const boost::json::array& rows);

/// Returns the figures by their names. The memory after the restart is watched for the time `lasts`.
boost::json::object measure_sleeping(std::size_t flows, duration lasts);

} // namespace troupe::bench

// SPDX-License-Identifier: BSD-3-Clause
// Formats the results of a sweep as text and as JSON. Pure.
#pragma once

#include "tools/lab/sweep/sweep.hpp"

#include <boost/json/object.hpp>

#include <string>

namespace troupe::lab {

/// The marks that the scenarios could hit but never did, sorted.
std::vector<std::string_view> marks_never_hit(const sweep_plan& plan, const sweep_outcome& outcome);
double schedules_per_minute(const sweep_outcome& outcome);

/// Where the failure of a sweep was stored, and how to repeat it.
struct kept_failure {
  std::string replay; ///< the command line
  std::string folder; ///< empty if it could not be stored
};

constexpr std::size_t marks_shown_max = 6; ///< limit for short sweeps, unless all are requested
/// With fewer runs, a mark that was never hit has little meaning.
constexpr std::uint64_t telling_schedules = 1000;

std::string sweep_text(const sweep_plan& plan, const sweep_outcome& outcome, const kept_failure& kept,
                       bool all_marks = false);
/// {"schedules","planned","partial","schedules_min","wall_s","messages","events","checks","operations":{..},
/// "scenarios":[{"name","file","expect","passed","failed","failed_seeds":[the least 20],"failed_branches"}],
/// "failure":{..} or null,"never_failed":[names],
/// "marks":[..],"marks_never_hit":[..],"branches"}
boost::json::object sweep_object(const sweep_plan& plan, const sweep_outcome& outcome,
                                 const kept_failure& kept);

} // namespace troupe::lab

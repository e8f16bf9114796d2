// SPDX-License-Identifier: BSD-3-Clause
// A single run for `lab run` and `lab replay`: plays it with a progress line, stores
// the results and prints them.
#pragma once

#include "tools/lab/run/experiment.hpp"

#include <boost/json/value.hpp>

#include <filesystem>

namespace troupe::lab {

struct lone_run {
  run_record record;
  lab::trace trace;
  std::shared_ptr<run_film> film;
  boost::json::value explained_as; ///< for the web page; may be null
};

/// Plays until the end or Ctrl-C. Sets the revision, the interrupt function and the trace recorder.
lone_run played_alone(const scenario& what, experiment_options how);

/// Makes a new folder below `out` with the results, the trace and the scenario as played, so that the folder
/// is enough for a replay. The error says what could not be written.
expected<std::filesystem::path, explained> keep_result(const lone_run& run, const scenario& what,
                                                       const std::string& out);

struct showing {
  std::string out; ///< parent of the result folder
  bool json = false;
};
/// Stores the run, prints it, and returns the exit code.
int shown_result(const lone_run& run, const scenario& what, const showing& how);

} // namespace troupe::lab

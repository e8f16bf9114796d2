// SPDX-License-Identifier: BSD-3-Clause
// Plays one scenario once: start, load with faults, repair, a quiet phase that must succeed, and the result.
// In simulation, scenario and seed determine everything that happens. In the other modes, the seed determines
// only the requests and faults.
#pragma once

#include "tools/lab/branch/run_journal.hpp"
#include "tools/lab/scenario/scenario.hpp"
#include "tools/lab/trace/trace_file.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace troupe::lab {

class run_film;

struct progress {
  std::string phase; ///< "load", "quiet", ...
  duration at{};
  duration of{};
  std::uint64_t messages = 0;
};

struct experiment_options {
  std::uint64_t seed = 1;
  run_mode mode = run_mode::sim;
  bool paranoid = false;  ///< compare all nodes after every event instead of every 1,000 events
  bool for_report = true; ///< keep the data for the report's diagrams
  std::shared_ptr<trace_recorder> trace; ///< receives the events for the trace file; may be null
  bool print_log = false;                ///< print the nodes' logs on standard error
  std::string revision;                  ///< revision of the program, for the record
  std::function<bool()> interrupted = [] {
    return false;
  }; ///< called often; returning true ends the run, which is then partial
  /// Ends the run at this time, like the interrupt of an earlier run that had this `virtual_time`.
  std::optional<duration> stop_at;
  std::function<void(const progress&)> tell; ///< called now and then with the progress; may be null
  branch_path branch = {};                   ///< only in simulation
  run_journal* journal = nullptr;            ///< only in simulation, and not together with a film
  std::shared_ptr<run_film> film = nullptr;
};

run_record play(const scenario& what, const experiment_options& how);

} // namespace troupe::lab

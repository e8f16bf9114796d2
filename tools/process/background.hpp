// SPDX-License-Identifier: BSD-3-Clause
// Processes that go on when this one ends. A process is identified by its id and its start time, as ids are
// used again.
#pragma once

#include "tools/process/child_process.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe {

struct background_process {
  int pid = 0;
  std::uint64_t started = 0; ///< in the kernel's ticks since it booted
  bool operator==(const background_process&) const = default;
};

background_process this_process();
/// Its output is appended to `log`; it has no input. Returns pid 0 if it cannot be started.
background_process start_in_background(const std::vector<std::string>& arguments,
                                       const process_options& options, const std::string& log);
bool is_running(const background_process& one);
/// Waits for its end. Returns false if it still runs after `within`.
bool ends_within(const background_process& one, child_process::seconds within);
/// Asks it to end, and kills it after `within`. Does nothing if another process has its id now.
void end_process(const background_process& one, child_process::seconds within);

} // namespace troupe

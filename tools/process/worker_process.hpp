// SPDX-License-Identifier: BSD-3-Clause
// `cluster worker` with a store on loopback, for the laboratory and the benchmarks. Its log is in the
// cluster's folder. The destructor kills it.
#pragma once

#include "tools/process/background.hpp"

namespace troupe {

class worker_process {
public:
  /// `kinds` is the value of the hidden flag. Returns at once.
  worker_process(const std::string& folder, const std::string& name, const std::string& store,
                 const std::string& kinds);
  ~worker_process();
  worker_process(const worker_process&) = delete;
  worker_process& operator=(const worker_process&) = delete;

  /// Waits until it has started, and returns where it listens for workers ("listen") or for HTTP ("api").
  /// Throws std::runtime_error if it does not start.
  std::string address(const char* field) const;
  /// The process that the command is, and the one below it that does the work. That is 0 while it restarts.
  const background_process& keeper() const { return keeper_; }
  pid_t child() const;

private:
  std::string file_;
  std::string log_;
  background_process keeper_;
};

} // namespace troupe

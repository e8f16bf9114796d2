// SPDX-License-Identifier: BSD-3-Clause
// `troupe cluster worker` in a process of its own, for the laboratory and the benchmarks. The constructors
// return at once, and the destructor kills the process.
#pragma once

#include "tools/process/background.hpp"

namespace troupe {

class worker_process {
public:
  /// Starts a worker that shares a store of durable actors with others. `kinds` is the value of the hidden
  /// flag `--kinds`. The log is NAME.log in the cluster's folder. With `keeps_ports`, a restarted worker
  /// listens on its old ports if they are free. address() may then return an old address before the worker
  /// has started.
  worker_process(const std::string& folder, const std::string& name, const std::string& store,
                 const std::string& kinds, bool keeps_ports = false);
  struct joining {
    std::string controller; ///< The controller's address, as HOST:PORT.
    std::string log = {};   ///< If this is empty, the log is NAME.log in the cluster's folder.
  };
  /// Starts a worker that runs the nodes of a controller.
  worker_process(const std::string& folder, const std::string& name, const joining& how);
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
  void start(const std::string& folder, const std::string& name, std::vector<std::string> flags,
             std::map<std::string, std::string> environment, bool keeps_ports);

  std::string file_;
  std::string log_;
  background_process keeper_;
};

} // namespace troupe

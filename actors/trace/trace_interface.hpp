// SPDX-License-Identifier: BSD-3-Clause
// The service `trace`: shows what the recorder has seen, in the HTTP API and on the console, and writes it to
// files (docs/protocols/trace.md). All nodes of a process share one recorder, so each of them shows all
// traces. The steps of a single trace are also collected from other processes.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "actors/trace/whole_trace.hpp"

namespace troupe::trace {

service trace_service();

/// Writes the recorded steps to a new file, as POST /api/v1/trace/dump does. `done` gets its path. May be
/// called from any thread.
void write_dump(const service_host& of, const console_answer& done);

/// The worker of a cluster that a node runs in.
struct worker_source {
  std::string worker;
  std::string own_node; ///< the steps of this node get the name of the worker
  /// Asks the other workers. From any thread; calls back once, and does not block.
  std::function<void(const std::string& digits, std::function<void(worker_answers)>)> ask = nullptr;
};
/// From now on, the node also collects steps from these workers. From any thread.
void collect_from_workers(const service_host& node, worker_source source);

} // namespace troupe::trace

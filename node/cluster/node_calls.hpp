// SPDX-License-Identifier: BSD-3-Clause
// Carries out calls of a node that come from other processes.
#pragma once

#include "node/cluster/cluster_interface.hpp"
#include "node/node.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace troupe::cluster {

using call_answer = std::function<void(flat<wire::ClusterAnswer>)>;

constexpr std::size_t call_bytes_max = 8u << 20; ///< of a file that is sent in one call
constexpr std::chrono::seconds call_limit{30};   ///< an upload waits for the disk

// Of the calls that wait for an answer, in one process:
constexpr std::size_t calls_max = 1'000;
constexpr std::size_t calls_bytes_max = 256u << 20; ///< so that they fit into memory
constexpr const char* no_room = "too many calls are waiting: call more slowly";

/// Whether one more call may wait. `waiting` is a map, and has the `bytes` of each call.
template <class Calls>
bool has_room(const Calls& waiting, const flat<wire::ClusterCall>& next) {
  auto bytes = next.view().size();
  for (const auto& [which, one] : waiting)
    bytes += one.bytes;
  return waiting.size() < calls_max && bytes <= calls_bytes_max;
}

/// Calls `done` once, on any thread, unless the node ends before. Does not block.
void carry_out(node& on, const flat<wire::ClusterCall>& what, const call_answer& done);

/// An order of the operator for the controller: "status", "balance", "upgrade" and "end", or with the name of
/// a worker or node as its subject "drain", "resume", "kill", "add" and "remove". With "verify", a worker
/// asks whether it still counts as joined.
flat<wire::ClusterCall> order_call(const std::string& order, const std::string& subject = {});

flat<wire::ClusterAnswer> call_failed(const std::string& why,
                                      wire::ClusterFailure code = wire::ClusterFailure::unknown);
flat<wire::ClusterAnswer> not_running(const std::string& node);
flat<wire::ClusterAnswer> call_succeeded(const std::string& text, byte_view data = {});

} // namespace troupe::cluster

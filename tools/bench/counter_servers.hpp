// SPDX-License-Identifier: BSD-3-Clause
// Servers of counters and flows, each in processes of its own on loopback, for `troupe bench durable`.
// Everything here throws std::runtime_error if something does not work.
#pragma once

#include "messages/types/expected.hpp"
#include "tools/process/worker_process.hpp"

#include <functional>
#include <list>

namespace troupe::bench {

/// The destructor kills it. One that is started with the same folder has the same counters.
struct counter_server {
  std::list<child_process> processes = {};
  std::list<worker_process> workers = {};
  std::vector<std::uint16_t> ports = {};
  /// The path that adds 1 is `prefix + KEY + add`. Both answers have the count as their only number.
  std::string prefix;
  std::string add;
  std::string get;
  /// True for rivals: workerd closes a connection after 15 idle seconds. Callers then repeat their request,
  /// and the final check of the sum catches a call that was counted twice.
  bool closes_idle_connections = false;
};

struct counter_system {
  std::string_view name;
  std::string_view store;
  std::size_t keys; ///< for the run with many
  std::function<counter_server(const std::string& folder)> start;
  std::size_t workers = 1;
};

extern const counter_system troupe_counters;
/// Workers with this store. They have spread their shards when `start` returns.
counter_system troupe_workers(const std::string& store, std::size_t workers);
/// workerd and Restate, which npm installs in the source tree on first use. The error says why they cannot
/// run.
expected<std::vector<counter_system>, explained> rival_counters();

/// Rivals that run one flow for each POST /adder/run. npm installs them in the same way, apart from the
/// program `temporal`.
expected<counter_system, explained> restate_flows();
expected<counter_system, explained> dbos_flows(const std::string& database_url);
expected<counter_system, explained> temporal_flows();

} // namespace troupe::bench

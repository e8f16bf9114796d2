// SPDX-License-Identifier: BSD-3-Clause
// An experiment as described in its file: a network, workloads, faults and checks. Plain data with the
// defaults of the format, which docs/reference/scenarios.md describes. Times count from the start of the
// load. Nodes are n1, n2, ... in files, and numbered from 0 here.
#pragma once

#include "tools/lab/run/run_record.hpp"
#include "tools/lab/scenario/workload_spec.hpp"
#include "transport/sim/fault_plan.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

constexpr std::int64_t scenario_format = 1;

enum class algorithm : std::uint8_t { troupe, original, bracha }; ///< "troupe", "brb-1.0.10", "bracha"
enum class signatures : std::uint8_t { stub, ed25519 };

/// The conditions of one direction between two nodes, replacing those of the network.
struct link_override {
  node_index from = 0;
  node_index to = 0;
  transport::link_conditions conditions;

  friend bool operator==(const link_override&, const link_override&) = default;
};

struct network_spec {
  transport::link_conditions everywhere;
  duration detection = std::chrono::seconds{3}; ///< time until a crash or cut is noticed
  std::vector<link_override> links;

  friend bool operator==(const network_spec&, const network_spec&) = default;
};

enum class fault_kind : std::uint8_t {
  // network
  partition,  ///< style: halves, one-way, bridge, isolate
  cut,        ///< one direction between two nodes
  break_link, ///< "break": closes the connections between two nodes and loses data under way
  stall,      ///< delays everything in one direction for a while
  clog,       ///< blocks one direction after another; they open again in random order
  slow_link,  ///< "slow-link": changes the conditions of one direction
  refuse_dials,
  // nodes
  crash, ///< style: restart (disk kept), lose-disk, torn-write
  pause,
  slow,  ///< the node runs only for a fraction (`amount`) of the time
  skew,  ///< its clock runs faster or slower by a fraction (`amount`, may be negative)
  jump,  ///< its wall clock jumps by `offset`
  churn, ///< nodes go down and come back; the times up and down are exponential with means `lasts` and `away`
  // durable actors
  upgrade,        ///< all workers stop in turn, and start with higher versions of their kinds
  store_outage,   ///< the store answers nobody
  store_rollback, ///< at its end, the store goes back to what it had at its start
  // disk; level: byte or record
  torn_write,
  bit_flip,
  damage_chunks, ///< changes a bit in a share (`amount`) of the stored chunks; it has no level
  no_space,
  sync_fails,
  // actors
  throw_in_handler, ///< "throw": crashes the handler of the `nth` message of one of the node's actors
  kill_actor,       ///< an actor ends between two messages; style: any, or the kind
  block_actor,      ///< an actor does nothing for a while, and its messages wait; style as above
};

enum class fault_level : std::uint8_t { byte, record };

/// One entry of the schedule. It happens once at `at`, or repeatedly with a mean
/// interval of `every`; never both.
struct fault_spec {
  fault_kind kind = fault_kind::crash;
  std::optional<duration> at;
  std::optional<duration> every;
  std::uint32_t count = 0; ///< maximum number of repetitions with `every`; 0 = until the load ends
  /// Time until it is repaired; for a crash, until the node restarts. A jump with 0 lasts as long as the
  /// load.
  duration lasts{};
  /// The nodes that it may hit; empty = all. One side of a partition, or the two ends of a link (from, to).
  std::vector<node_index> nodes;
  std::string style;                       ///< one of rule_of(kind).styles; the default is the first
  fault_level level = fault_level::byte;   ///< for disk faults
  double amount = 0.5;                     ///< for slow, skew and damage-chunks
  duration offset{};                       ///< for jump
  duration away = std::chrono::seconds{1}; ///< for churn
  std::uint32_t nth = 0;                   ///< for throw; 0 = drawn from the seed
  transport::link_conditions conditions;   ///< for slow-link

  friend bool operator==(const fault_spec&, const fault_spec&) = default;
};

/// A faulty node. It starts like the others, but its operations do not count.
struct role_spec {
  node_index node = 0;
  std::string what; ///< the name of one of services().roles, such as "equivocate"

  friend bool operator==(const role_spec&, const role_spec&) = default;
};

struct check_spec {
  std::string name; ///< the name of one of services().checks, such as "agreement"

  friend bool operator==(const check_spec&, const check_spec&) = default;
};

struct scenario {
  std::string file; ///< the file it was read from; not part of the scenario
  std::string name;
  std::string teaches; ///< one sentence about what it shows
  bool expected_to_fail = false;
  std::string reason; ///< the reason for the expected failure
  lab::algorithm algorithm = lab::algorithm::troupe;
  lab::signatures signatures = lab::signatures::stub;
  std::uint32_t nodes = 4;                 ///< 1 to 10,000
  std::uint32_t voters = 0;                ///< the first nodes are the initial members; 0 = all, at most 64
  std::uint32_t degree = 0;                ///< connections that each node dials; 0 = to all others
  duration load = std::chrono::seconds{5}; ///< minimum duration of workloads and faults
  duration settle = std::chrono::minutes{15}; ///< maximum duration of the quiet phase
  std::vector<node_index> newer; ///< nodes that also speak the next version of the session protocol
  bool randomise = true;         ///< draw tunables from the seed, within their bounds
  network_spec network;
  std::vector<workload_spec> workloads;
  std::vector<fault_spec> faults;
  std::vector<role_spec> roles;
  std::vector<check_spec> checks; ///< at least one

  friend bool operator==(const scenario&, const scenario&) = default;
  std::uint32_t voters_at_start() const { return voters == 0 ? nodes : voters; }
};

} // namespace troupe::lab

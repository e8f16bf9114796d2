// SPDX-License-Identifier: BSD-3-Clause
// Tests of the contract of transport/link.hpp and transport/network.hpp, run with every implementation: sim
// in the unit tests, each kind of connection in the system tests. An implementation provides a harness with
// three nodes on one network and calls run_link_contract. docs/protocols/lane.md describes the contract.
#pragma once

#include "tests/support/link_probe.hpp"

#include <functional>
#include <memory>

namespace troupe::test {

/// Three nodes that can reach each other. At first none listens or is started, and nothing is mounted.
class link_harness {
public:
  static constexpr std::size_t nodes = 3;

  virtual ~link_harness() = default;
  virtual transport::network& node(std::size_t i) = 0;
  /// Runs until `reached()` returns true or nothing more can happen (tcp: until a generous time limit).
  /// Returns the last result of `reached`.
  virtual bool pump_until(const std::function<bool()>& reached) = 0;
  /// Runs long enough to notice things that should not happen (tcp: about 50 ms).
  virtual void pump_a_while() = 0;
  /// An argument for listen(): a host and port 0.
  virtual multiaddr listen_address() = 0;
  /// An address at which nobody listens.
  virtual multiaddr dead_address() = 0;
  /// By how many bytes the first window of a lane may be smaller than that of yamux.
  virtual std::size_t window_shortfall() const { return 0; }
};

struct link_contract_case {
  const char* name;
  void (*run)(link_harness&);
};

/// All cases. Each needs a new harness. Use with GENERATE(from_range(...)) and DYNAMIC_SECTION.
std::vector<link_contract_case> link_contract();

/// The starting point of most cases: all nodes are started and listen.
class started_nodes {
public:
  explicit started_nodes(link_harness& harness);
  ~started_nodes(); ///< stops the nodes, so that no handler outlives the case

  link_harness& harness;
  std::vector<std::unique_ptr<observer_probe>> observers;
  std::vector<multiaddr> addresses;

  struct ends {
    transport::link_ptr dialler;
    transport::link_ptr listener;
  };
  /// Dials and waits until both ends are up.
  ends connect(std::size_t from, std::size_t to);
  dial_id dial(std::size_t from, std::optional<peer_id> wanted, std::vector<multiaddr> addresses);

  /// Opens a lane and waits until it is open. Returns null if it was closed or nothing happened.
  transport::lane_ptr open(const transport::link_ptr& on, std::vector<std::string> protocols,
                           const lane_log& log, probe_options how = {});
  bool wait_closed(const lane_log& log);
  bool wait_received(const lane_log& log, std::size_t size);
  std::optional<transport::transport_errc> wait_down(std::size_t node, link_id link);
  std::optional<transport::transport_errc> wait_failure(std::size_t node, dial_id dial);

private:
  std::uint64_t last_dial_ = 0;
};

// The parts, one file each.
std::vector<link_contract_case> lane_contract();
std::vector<link_contract_case> flow_contract();
std::vector<link_contract_case> dialling_contract();
std::vector<link_contract_case> identify_contract();

} // namespace troupe::test

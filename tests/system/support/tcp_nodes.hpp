// SPDX-License-Identifier: BSD-3-Clause
// Three real networks on loopback, and functions to wait for events on their threads. Used by the link
// contract and by tests of features that the simulated network lacks.
#pragma once

#include "tests/support/link_contract.hpp"
#include "transport/net/socket_network.hpp"

#include <array>
#include <functional>
#include <memory>

namespace troupe::test {

/// Returns true once `reached` returns true, or false after 20 seconds.
bool wait_for(const std::function<bool()>& reached);

class tcp_nodes final : public link_harness {
public:
  /// `adjust` may change the options of all three networks.
  explicit tcp_nodes(const std::function<void(transport::network_options&)>& adjust = {},
                     transport::transport_kind kind = transport::transport_kind::tcp);

  transport::network& node(std::size_t i) override { return *nodes_[i]; }
  transport::socket_network& tcp(std::size_t i) { return *nodes_[i]; }
  bool pump_until(const std::function<bool()>& reached) override { return wait_for(reached); }
  void pump_a_while() override;
  multiaddr listen_address() override;
  multiaddr dead_address() override;
  /// QUIC cannot return the few bytes of credit for the negotiation on their own.
  std::size_t window_shortfall() const override { return kind_ == transport::transport_kind::quic ? 64 : 0; }

private:
  transport::transport_kind kind_;
  std::array<std::unique_ptr<transport::socket_network>, nodes> nodes_;
};

} // namespace troupe::test

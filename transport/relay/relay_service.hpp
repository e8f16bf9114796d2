// SPDX-License-Identifier: BSD-3-Clause
// Joins the parts of circuit relay v2 (docs/protocols/relay.md). This service dials and accepts circuits,
// reserves places if the node needs a relay, and runs the relay server. Owned by the network; I/O thread
// only.
#pragma once

#include "transport/address/reach_evidence.hpp"
#include "transport/relay/circuit_connection.hpp"
#include "transport/relay/relay_server.hpp"
#include "transport/relay/reservations.hpp"

namespace troupe::transport {

class relay_service {
public:
  relay_service(relay_host& host, const connection_setup& setup)
    : host_(host), setup_(setup), server_(host, *setup.options, *setup.counters), places_(host) {}

  std::vector<protocol> protocols();

  /// Starts an outbound connection through the relay. If there is no link to the relay, it is dialled first.
  void connect(link_id id, const multiaddr& relay, const peer_id& wanted);
  /// Whether this is such a dial of a relay. The network's observer knows nothing of these dials.
  static bool owns(dial_id dial) { return dial > first_dial; }
  void dial_failed(dial_id dial, const transport_error& why);

  void link_up(link& up);
  void identified(const link_ptr& on, const identity& told, const std::vector<ip_network>& interfaces);
  void link_down(const link& down);
  /// Checks time limits, and renews reservations. Returns how others can reach this node now.
  reachability tick(time_point now);

private:
  static constexpr dial_id first_dial{std::uint64_t{1} << 63};
  /// An outbound connection that waits for a link to its relay. It counts as an unfinished handshake, which
  /// limits their number.
  struct waiting_circuit {
    multiaddr relay;
    dial_id dial;
    std::weak_ptr<circuit_connection> circuit;
  };

  lane_handler_ptr accept_circuit(const link& relay);
  std::vector<std::shared_ptr<circuit_connection>>
  take_waiting(const std::function<bool(const waiting_circuit&)>& is_meant);

  relay_host& host_;
  connection_setup setup_;
  relay_server server_;
  reservations places_;
  reach_evidence evidence_;
  std::vector<waiting_circuit> waiting_;
  dial_id last_dial_ = first_dial;
  std::optional<time_point> warn_at_; ///< set while nobody can dial this node
};

} // namespace troupe::transport

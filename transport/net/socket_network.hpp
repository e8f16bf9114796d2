// SPDX-License-Identifier: BSD-3-Clause
// The network over real sockets, on one I/O thread. It has two kinds of connection: TCP (transport/tcp) and
// QUIC (transport/quic). They share admission, budgets, dials, lanes and identify. Worker threads resolve
// names in addresses. Identify, push and ping are always mounted. The headroom of a sent chunk is written to,
// so two networks of a process must not send the same chunk at the same time.
#pragma once

#include "transport/net/network_options.hpp"
#include "transport/network.hpp"

#include <memory>

namespace troupe::transport {

class socket_network : public network {
public:
  /// The error says which option is invalid.
  static expected<std::unique_ptr<socket_network>, explained> make(network_options options);

  /// Callable on any thread.
  virtual network_counters counters() const = 0;
  /// Limit for both directions together: the configured one, or less if the system allows fewer open files.
  virtual std::size_t connections_max() const = 0;
  /// Peers are told these addresses, instead of those that we listen on or are seen at. With an empty list,
  /// they are told those again. Callable on any thread.
  virtual void announce(std::vector<multiaddr> addresses) = 0;
  /// Asks network_options::may_connect again, and closes the links that it refuses. Callable on any thread.
  virtual void check_links() = 0;
};

} // namespace troupe::transport

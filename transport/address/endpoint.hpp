// SPDX-License-Identifier: BSD-3-Clause
// A socket address as plain data, and its conversion from and to multiaddrs: /ip4/A, /ip6/A or
// /ip6zone/Z/ip6/A, followed by /tcp/P or /udp/P/quic-v1. Pure.
#pragma once

#include "messages/types/expected.hpp"
#include "messages/types/multiaddr.hpp"

#include <array>
#include <optional>
#include <string>

namespace troupe::transport {

enum class transport_kind : std::uint8_t { tcp, quic };

struct ip_endpoint {
  bool v6 = false;
  std::array<std::uint8_t, 16> host{}; ///< IPv4 uses the first 4 bytes
  std::uint16_t port = 0;
  std::string zone; ///< interface name of a link-local address, else empty
  transport_kind kind = transport_kind::tcp;

  bool wildcard() const { return host == std::array<std::uint8_t, 16>{}; }
  friend bool operator==(const ip_endpoint&, const ip_endpoint&) = default;
};

/// Returns nothing unless the address has one of the forms above, optionally followed by /p2p. Addresses with
/// further layers (/ws, /webtransport, /p2p-circuit ...) cannot be dialled.
std::optional<ip_endpoint> to_endpoint(const multiaddr& address);
multiaddr to_multiaddr(const ip_endpoint& endpoint);

} // namespace troupe::transport

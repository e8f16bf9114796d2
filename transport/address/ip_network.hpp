// SPDX-License-Identifier: BSD-3-Clause
// Ranges of IP addresses, such as 10.0.0.0/8, and how far an address is valid. Pure.
#pragma once

#include "transport/address/endpoint.hpp"

#include <span>

namespace troupe::transport {

struct ip_network {
  ip_endpoint address; ///< any host of the network; its port is 0
  unsigned prefix = 0; ///< the number of leading bits that all hosts share

  /// Takes 10.0.0.0/8, fc00::/7, a single address, or /ip4/10.0.0.0/ipcidr/8.
  static std::optional<ip_network> parse(std::string_view text);
  bool contains(const ip_endpoint& host) const;
  friend bool operator==(const ip_network&, const ip_network&) = default;
};

bool is_in(std::span<const ip_network> networks, const ip_endpoint& host);

/// The host to which a dial of this address sends packets, with port 0. For a relayed address, that is the
/// relay. An IPv4 address in the form of IPv6 becomes a plain one, so that no filter misses it.
std::optional<ip_endpoint> first_host(const multiaddr& address);

/// The block that the host belongs to, if it is one that the internet does not route. Loopback is no such
/// block.
std::optional<ip_network> private_block_of(const ip_endpoint& host);

} // namespace troupe::transport

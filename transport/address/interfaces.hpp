// SPDX-License-Identifier: BSD-3-Clause
// Expands a wildcard listen address to the addresses that peers can use. Identify
// never announces 0.0.0.0 or ::.
#pragma once

#include "transport/address/ip_network.hpp"

#include <vector>

namespace troupe::transport {

/// Maximum number of addresses for one listen address. Even on a machine with hundreds of
/// interfaces they fit into identify.
constexpr std::size_t expanded_max = 16;

bool is_loopback(const ip_endpoint& endpoint);

/// The addresses of the interfaces that are up, loopback last, with port 0. Leaves out link-local ones, which
/// peers cannot use without our zone. Empty if the system reports none.
std::vector<ip_endpoint> interface_addresses();
/// The same addresses, each with the length of its subnet's prefix.
std::vector<ip_network> interface_networks();
/// Whether the host is on loopback, or is the address of one of these interfaces.
bool is_this_machine(const std::vector<ip_network>& interfaces, const ip_endpoint& host);

/// Returns `bound` itself, or for a wildcard host one address for each interface of its family. A
/// `dual_stack` :: includes IPv4.
std::vector<multiaddr> expand_wildcard(const multiaddr& bound, const std::vector<ip_endpoint>& interfaces,
                                       bool dual_stack);

/// Raises the soft limit of open file descriptors to the hard limit, but not above
/// `wanted`. Returns the new limit.
std::size_t raise_descriptor_limit(std::size_t wanted = 65536);

} // namespace troupe::transport

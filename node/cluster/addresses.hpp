// SPDX-License-Identifier: BSD-3-Clause
// Finds addresses of this machine that other machines can dial. Blocking, as names are looked up.
#pragma once

#include "transport/http/http_client.hpp"

namespace troupe::cluster {

using transport::http_address; ///< a host and a port, also of the cluster

std::string host_name();
/// The same for all processes that share a loopback interface.
const std::string& machine_id();

/// Whether a socket with this host listens on all addresses, as with 0.0.0.0.
bool is_wildcard(std::string_view host);
/// Whether a node's multiaddr is on loopback.
bool is_loopback_multiaddr(std::string_view address);
/// The IP address from which this machine reaches the host. Empty if that is loopback, or there is no route.
std::string address_towards(const std::string& host);
/// The first IPv4 address of this machine that is not on loopback, or else 127.0.0.1.
std::string outward_address();
/// True only if the machine answers that nothing listens there.
bool refuses_connections(const http_address& at);

} // namespace troupe::cluster

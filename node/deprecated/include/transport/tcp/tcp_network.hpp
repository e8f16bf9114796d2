// SPDX-License-Identifier: BSD-3-Clause
// The former names of the network over real sockets.
#pragma once

#include "transport/net/socket_network.hpp"

namespace troupe::transport {

using tcp_network = socket_network;
using tcp_options = network_options;
using tcp_counters = network_counters;
using tcp_endpoint = ip_endpoint;

} // namespace troupe::transport

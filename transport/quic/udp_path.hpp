// SPDX-License-Identifier: BSD-3-Clause
// The two ends of a datagram.
#pragma once

#include "transport/address/socket_address.hpp"

namespace troupe::transport::quic {

struct udp_path {
  socket_address local; ///< never a wildcard: an answer must come from the address that the peer has used
  socket_address remote;
};

} // namespace troupe::transport::quic

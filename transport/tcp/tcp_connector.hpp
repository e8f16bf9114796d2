// SPDX-License-Identifier: BSD-3-Clause
// Listens and dials with TCP.
#pragma once

#include "transport/net/connection.hpp"

namespace troupe::transport {

std::unique_ptr<connector> make_tcp_connector(const connection_setup& setup);

} // namespace troupe::transport

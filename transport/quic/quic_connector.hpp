// SPDX-License-Identifier: BSD-3-Clause
// Listens and dials with QUIC v1.
#pragma once

#include "transport/net/connection.hpp"

namespace troupe::transport {

expected<std::unique_ptr<connector>, explained> make_quic_connector(const connection_setup& setup);

} // namespace troupe::transport

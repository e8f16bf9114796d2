// SPDX-License-Identifier: BSD-3-Clause
// Asks the kernel which user has the other end of a connection on loopback (docs/reference/trust.md, "Users
// of this machine"). Takes a few microseconds, and never waits for anything. Thread-safe.
#pragma once

#include "transport/address/endpoint.hpp"

namespace troupe::transport {

/// Whether the socket at `remote`, which is connected to `local`, belongs to the user of this process or to
/// root. Returns false if `remote` is not on loopback, if that socket has been closed, or if the kernel does
/// not tell.
bool is_own_users_socket(const ip_endpoint& remote, const ip_endpoint& local);

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// Tells systemd how this process does, if it runs as a service of the type `notify`. A message is one
// datagram with lines such as READY=1, to the socket that NOTIFY_SOCKET names.
#pragma once

#include "messages/types/time.hpp"

#include <optional>
#include <string_view>

namespace troupe {

/// Does nothing if there is no such socket. If it is full, READY=1 waits, and other messages are lost.
void tell_service_manager(std::string_view lines);

/// If this process says WATCHDOG=1 less often than that, it counts as hanging and is restarted. Empty: it
/// need not say so.
std::optional<duration> watchdog_limit();

} // namespace troupe

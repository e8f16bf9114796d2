// SPDX-License-Identifier: BSD-3-Clause
// Tells other folders which kinds a node runs. For any thread.
#pragma once

#include "actors/durable/kind.hpp"
#include "actors/runtime/service_interface.hpp"

namespace troupe::durable {

/// Empty if the node has no durable actors.
std::vector<kind> kinds_running_on(const service_host& host);

} // namespace troupe::durable

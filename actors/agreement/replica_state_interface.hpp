// SPDX-License-Identifier: BSD-3-Clause
// How a snapshot reads the replica.
#pragma once

#include "actors/agreement/replica_interface.hpp"
#include "actors/runtime/state_interface.hpp"

namespace troupe::brb {

state_part state_of_replica(const replica_handle& address, const options_ptr& options);

} // namespace troupe::brb

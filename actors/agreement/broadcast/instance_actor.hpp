// SPDX-License-Identifier: BSD-3-Clause
// The actor of one broadcast of this node (instance.hpp).
#pragma once

#include "actors/agreement/replica_interface.hpp"

namespace troupe::brb {

using instance_handle = handle<takes<tell_instance>, takes<crypto_result>>;

/// The instance sends its certificate to `replica`. It has no timers, and ends when nobody has its handle.
instance_handle spawn_instance(caf::actor_system& system, node_context context, options_ptr options,
                               replica_links links, handle<takes<certified>> replica, start_instance what);

} // namespace troupe::brb

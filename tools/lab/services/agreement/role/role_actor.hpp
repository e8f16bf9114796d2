// SPDX-License-Identifier: BSD-3-Clause
// The actor around a role: decodes the frames of honest nodes and sends the role's packets.
#pragma once

#include "actors/agreement/replica_interface.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "tools/lab/services/agreement/role/role.hpp"

#include <functional>

namespace troupe::lab {

struct role_command {
  bytes payload;
};

using role_handle =
  handle<takes<brb::frames_received>, takes<peer::joined>, takes<peer::left>, takes<role_command>>;

role_handle spawn_role(caf::actor_system& system, node_context context, peer::peers_handle peers,
                       role_maker make, role_options options);

} // namespace troupe::lab

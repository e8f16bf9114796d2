// SPDX-License-Identifier: BSD-3-Clause
// The actor behind the deprecated node::peers_actor(). It passes all messages on to the peers actor, except
// for `subscribe`: its own subscribers also hear `identified`, once between `joined` and `left`. For a peer
// that speaks no troupe protocol, they hear `identified` and `left`.
#pragma once

#include "actors/runtime/service_interface.hpp"

namespace troupe::deprecated {

/// The caller has to stop the actor.
peer::peers_handle spawn_peers_relay(const service_links& links);

} // namespace troupe::deprecated

// SPDX-License-Identifier: BSD-3-Clause
// The typed handle of a supervisor that is an actor of its own.
#pragma once

#include "actors/runtime/shell/supervisor.hpp"

namespace troupe {

/// Request: starts a child at run time. Returns the actor. Errors: already_running,
/// overloaded, stopping, restarting.
struct start_child {
  child what;
};
/// One-way: stops a child and removes it. An unknown key is logged.
struct stop_child {
  std::string key;
};

using supervisor_handle = handle<answers<caf::strong_actor_ptr, start_child>, takes<stop_child>>;
template <>
inline constexpr bool is_supervisor<supervisor_handle> = true;

/// Starts the children in order. As a child of another supervisor it is permanent; if it gives up, it ends
/// with an error, which its supervisor then handles.
supervisor_handle spawn_supervisor(caf::actor_system& system, node_context context,
                                   supervision_options options, std::vector<child> children,
                                   supervisor_hooks hooks = {});

} // namespace troupe

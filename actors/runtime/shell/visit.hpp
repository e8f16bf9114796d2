// SPDX-License-Identifier: BSD-3-Clause
// Lets a function that was sent to an actor as a `resume` find that actor.
#pragma once

#include <caf/fwd.hpp>

namespace troupe {

/// The actor that runs a `resume` on this thread. Null if there is none, or it has its own handler for them.
inline thread_local caf::scheduled_actor* visited_actor = nullptr;

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// The scheduler of a runtime: CAF's work sharing, but it wakes threads less often
// (docs/decisions/0011-work-sharing.md).
#pragma once

#include <caf/fwd.hpp>

namespace troupe {

/// Call this when the configuration is complete. It has no effect if that asks for another scheduler than
/// CAF's work sharing, or for CAF's profiler.
void use_worker_pool(caf::actor_system_config& config);

} // namespace troupe

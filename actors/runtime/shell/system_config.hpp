// SPDX-License-Identifier: BSD-3-Clause
// The configuration of all actor systems: threads, fairness and error categories.
#pragma once

#include "actors/runtime/shell/spawn_without_arguments.hpp"
#include "actors/runtime/shell/tickets.hpp"

#include <caf/actor_system_config.hpp>

#include <string>

namespace troupe {

enum class schedule : std::uint8_t {
  pool,    ///< production: a pool of threads
  virtual_ ///< simulation and tests: one thread, virtual time, runs only when called
};

struct system_options {
  schedule mode = schedule::pool;
  std::size_t threads = 0; ///< scheduler threads; 0 = min(cores, 4)
};

/// Fills `config`. Add the errors of further subsystems with add_error_domain. If your program has an actor
/// system of its own for a runtime, call this first, and then set what you want differently.
void configure(caf::actor_system_config& config, const system_options& options = {});

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// Calls of durable actors from C++: durable::actors, for a node that was started with kinds.
//
// Preview (docs/guides/embedding.md): durable::actors, durable::actor_ref, durable::call_error,
// durable::call_errc, durable::query, durable::found_keys, durable::subscription, durable::log_position,
// public_port. These names stay, but may get better successors (docs/reference/compatibility.md).
#pragma once

#include "actors/durable/api/actors.hpp"
#include "node/node.hpp"
#include "node/public/public_port.hpp"

#include <troupe/actor.hpp>

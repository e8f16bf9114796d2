// SPDX-License-Identifier: BSD-3-Clause
// A stable address for a supervised child. It passes every message on to the running actor, so handles
// stay valid when the child restarts. Up to 256 messages wait for the first start, and again while a start is
// under way. While the child is down later on, requests are answered with `restarting`, and one-way messages
// are dropped and counted; senders must resend those that matter. The proxy lives as long as its handle is
// used. A message costs one lock and no extra thread switch. From when a supervisor above the child has given
// up until the child is started again, requests are answered with `escalated`, also those that still wait.
#pragma once

#include "actors/runtime/shell/spawn.hpp"

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>

#include <atomic>
#include <memory>
#include <optional>
#include <string>

namespace troupe {

/// Sent by the supervisor: the actor now behind the address, or null while there is none.
struct proxy_target {
  caf::strong_actor_ptr target = {};
  /// It is being started. It may ask others for messages before it is behind the address.
  bool is_starting = false;
  std::string escalation = {}; ///< not empty: why a supervisor above it has given up
};

/// Counts one-way messages dropped because the child was down. Shared with the metrics.
using drop_counter = std::shared_ptr<std::atomic<std::uint64_t>>;

caf::actor spawn_untyped_proxy(caf::actor_system& system, node_context context, drop_counter dropped);

/// How the text of a proxy's error `escalated` begins.
inline constexpr const char* supervisor_gave_up = "the supervisor has given up: ";

std::optional<std::string> why_untyped_given_up(const caf::abstract_actor* address);

/// The text of the error that a request to this proxy gets now, if a supervisor has given up. For those who
/// send one-way messages. From any thread.
template <class Handle>
std::optional<std::string> why_given_up(const Handle& address) {
  return address ? why_untyped_given_up(caf::actor_cast<caf::abstract_actor*>(address)) : std::nullopt;
}

/// Makes the typed address of a child. Pass it to the supervisor with make_child.
template <class Handle>
Handle spawn_proxy(caf::actor_system& system, node_context context, drop_counter dropped = {}) {
  return caf::actor_cast<Handle>(spawn_untyped_proxy(system, std::move(context), std::move(dropped)));
}

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// The actor between the peers and the actors of the topics, which it supervises.
#pragma once

#include "actors/pubsub/pubsub_settings.hpp"
#include "actors/pubsub/router.hpp"
#include "actors/pubsub/topic_actor.hpp"

namespace troupe::pubsub {

/// What outlives restarts of the actor.
struct router_memory {
  std::shared_ptr<users_by_topic> users = std::make_shared<users_by_topic>();
  // Only used by the actor:
  std::shared_ptr<topic_counters> topic_counts = std::make_shared<topic_counters>();
  std::array<std::atomic<std::uint64_t>, router::refusals> refused{}; ///< by reason
  std::atomic<std::size_t> silent{0}; ///< streams of peers on which no complete RPC has come
  outlet::total queued = std::make_shared<std::atomic<std::size_t>>(0);
};

struct router_setup {
  service_links links;
  peer::connection_watcher address;          ///< of the actor; survives restarts
  configuration settings;
  std::shared_ptr<router_memory> kept;
};

pubsub_handle spawn_router(caf::actor_system& system, const node_context& context, router_setup setup);

} // namespace troupe::pubsub

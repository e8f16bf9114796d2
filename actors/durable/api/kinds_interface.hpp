// SPDX-License-Identifier: BSD-3-Clause
// Tells code outside of this service which kinds a node runs. The node owns the kinds, and any thread may
// ask.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/runtime/service_interface.hpp"

namespace troupe::durable {

/// Returns a copy of the node's kinds, which is empty if the node runs no durable actors.
std::vector<kind> kinds_running_on(const service_host& host);
/// Returns whether the node runs durable actors as a worker of a cluster, rather than alone.
bool runs_kinds_in_cluster(const service_host& host);
/// Returns false if the node has durable actors, and could not answer a call of them now: its handlers have
/// used up the threads, or it runs alone and lacks the lease of a shard, as it does while the store is away.
bool can_answer_calls(const service_host& host);
/// Returns how many threads each HTTP server of the node should have.
std::size_t http_threads_of(const service_host& host);

/// The path of the snapshot routes, below /api/v1/durable. The name of a kind begins with a letter, so this
/// path cannot hide the routes of a kind.
constexpr std::string_view cut_path = "/_snapshot";

} // namespace troupe::durable

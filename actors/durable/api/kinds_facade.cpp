// SPDX-License-Identifier: BSD-3-Clause
// Implements kinds_interface.hpp, so that other folders need not include the internals of the service. It
// runs on the caller's thread, and never waits for an actor.
#include "actors/durable/api/kinds_interface.hpp"

#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/threads/handler_pool.hpp"
#include "actors/durable/worker_interface.hpp"

namespace troupe::durable {

std::vector<kind> kinds_running_on(const service_host& host) {
  const auto* const running = std::any_cast<worker_pointer>(host.handles_of(service_name));
  return running == nullptr ? std::vector<kind>{} : (*running)->settings.kinds;
}

bool runs_kinds_in_cluster(const service_host& host) {
  const auto* const running = std::any_cast<worker_pointer>(host.handles_of(service_name));
  return running != nullptr && (*running)->settings.link && !(*running)->settings.kinds.empty();
}

bool can_answer_calls(const service_host& host) {
  const auto* const running = std::any_cast<worker_pointer>(host.handles_of(service_name));
  if (running == nullptr)
    return true;
  const auto& service = **running;
  if (service.handlers && service.handlers->is_exhausted())
    return false;
  // A worker passes calls on, so it needs no shards. Its place in the cluster is checked in node/cluster.
  if (service.settings.link)
    return true;
  const auto place = service.cluster->latest();
  return place.self.shards == service.addresses.shards.size() &&
         service.settings.links.context.clock->now() < place.lease_until;
}

std::size_t http_threads_of(const service_host& host) {
  const auto* const running = std::any_cast<worker_pointer>(host.handles_of(service_name));
  return running == nullptr ? 1 : (*running)->settings.threads.http;
}

} // namespace troupe::durable

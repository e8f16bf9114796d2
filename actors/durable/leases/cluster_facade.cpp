// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/leases/cluster_interface.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/threads/handler_pool.hpp"
#include "actors/durable/threads/usable_cores.hpp"
#include "actors/durable/worker_interface.hpp"

#include <future>

namespace troupe::durable {

cluster_member::cluster_member(const service_host& node)
  : service_(std::any_cast<worker_pointer>(*node.handles_of(service_name))) {}

cluster_member cluster_member::client(const service_links& links, std::shared_ptr<worker_link> link,
                                      std::string machine, std::set<std::string> seeds) {
  const auto session = links.context.rng.split("durable session").next();
  const auto service = std::make_shared<worker_state>(
    worker_settings{.links = links,
                    .self = {.name = {}, .process = session, .machine = std::move(machine)},
                    .for_shards = {0, shard_count, session},
                    .threads = {.handlers = std::min(usable_cores(), shard_count)},
                    .link = std::move(link),
                    .is_client = true,
                    .seeds = std::move(seeds)},
    nullptr);
  service->addresses.routers = {spawn_router(*links.system, links.context.named("router"), service, 0)};
  return cluster_member{service};
}

void cluster_member::stop_client() const {
  const auto ended = std::make_shared<std::promise<void>>();
  service_->addresses.routers.front()->attach_functor([ended] { ended->set_value(); });
  ask_to_stop(service_->addresses.routers.front());
  ended->get_future().wait();
  // The router's destructor closes the calls, too, but it may run later. Callbacks should be over when
  // this function returns, but one that blocks must not keep the program from ending.
  service_->client->calls().set_closed(true);
  service_->handlers->wait_until_idle(stop_patience);
}

membership cluster_member::place() const {
  return service_->cluster->latest();
}

void cluster_member::leave() const {
  service_->cluster->is_leaving = true;
  post(service_->addresses.keeper, leave_wanted{});
}

bool cluster_member::has_left() const {
  const auto now = place();
  return now.in_plan() == nullptr ||
         (now.has_handed_over() && service_->cluster->plan_known_to_all >= now.plan->version);
}

void cluster_member::wish(plan_wishes wishes) const {
  post(service_->addresses.keeper, std::move(wishes));
}

void cluster_member::exchange_record(std::uint64_t controller_epoch, const std::string& key,
                                     std::string value,
                                     std::function<void(std::optional<std::string>)> done) const {
  store_job job{{cluster_shard, controller_epoch}, {key}};
  if (!value.empty())
    job.commit.changes.emplace(key, std::move(value));
  const auto ended = [done = std::move(done)](const actor_store::result<job_result>& result) {
    if (!result || result->outcome != commit_outcome::done || result->loaded.front().second == "")
      return done(std::nullopt); // The store returns a damaged record as an empty value.
    done(result->loaded.front().second.value_or(""));
  };
  post(service_->addresses.store,
       job_order{std::move(job), store_promise<job_result>{service_->settings.links.caller, ended}});
}

std::shared_ptr<call_client> cluster_member::shared() const {
  return {service_, service_->client.get()};
}

service cluster_member::lend() const {
  auto borrowed = durable_service({}); // The node must still accept the service's settings.
  borrowed.make = [lent = service_](const service_links&, const section_values&, const stored_state&) {
    return std::optional{service_parts{.save = save_json([] { return "{}"; }), .handles = lent}};
  };
  return borrowed;
}

} // namespace troupe::durable

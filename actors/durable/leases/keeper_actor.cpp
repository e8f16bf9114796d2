// SPDX-License-Identifier: BSD-3-Clause
// The actor that does for all shards what needs one place: it runs the lease_keeper, and owns the threads for
// tasks.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/leases/lease_keeper.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/threads/simulated_tasks.hpp"
#include "actors/durable/threads/task_pool.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <set>

namespace troupe::durable {
namespace {

using keeper_inside = with_timers<keeper_handle>::extend<takes<resume>>;

class keeper_wiring {
public:
  static inline const char* name = "leases";
  using machine_shell = shell<lease_keeper, keeper_inside, std::reference_wrapper<keeper_wiring>>;

  keeper_wiring() = default;

  machine_shell& start(keeper_inside::pointer self, const node_context& context, worker_pointer service) {
    self_ = self;
    service_ = std::move(service);
    rng_ = context.rng;
    pool_.emplace(
      service_->code, service_->settings.task_threads, rng_.split("tasks"),
      [shards = service_->addresses.shards](shard_id to, task_ran ran) { post(shards[to], std::move(ran)); },
      [context](log_level level, const std::string& text) { context.line(level, text); }, context.clock);
    if (service_->settings.simulated)
      simulated_.emplace(simulated_setup(context), rng_);
    // After a restart of this actor, the shards may still have leases of its previous run. Nobody renews
    // those, so the shards must stop using them.
    for (const auto& each : service_->addresses.shards)
      send(self_, each, lease_renewed{0, {}});
    auto own = service_->settings.self;
    own.is_leaving = service_->cluster->is_leaving;
    core_.emplace(self, context, ticket_desk{},
                  lease_keeper{std::move(own), service_->addresses.shards.size()}, std::ref(*this));
    core_->start();
    return *core_;
  }

  /// Feeds an input that can change the worker's membership, and publishes the result.
  void take(auto input) {
    core_->feed(std::move(input));
    service_->cluster->publish(core_->snapshot());
  }

  void operator()(lease_job job) {
    const auto ended = [this](actor_store::result<lease_job_result> result) {
      take(lease_job_ended{std::move(result), core_->context().clock->wall_ms()});
      report_slow_tasks(); // Rounds come about once a second.
    };
    post(service_->addresses.store, lease_order{std::move(job), {asker{self_}, ended}});
  }
  template <class Message>
  void operator()(const lease_keeper::to_shard<Message>& order) {
    if constexpr (std::is_same_v<Message, lease_granted>) {
      lost_.erase(order.shard);
      // The shard forgets what it has handed over, so it could not take those tasks back.
      simulated_ ? simulated_->drop_waiting(order.shard) : pool_->drop_waiting(order.shard);
    } else if constexpr (std::is_same_v<Message, lease_renewed>) {
      if (order.message.epoch == 0)
        stop_tasks_of(order.shard);
    }
    if constexpr (requires { order.message.until; })
      simulated_ ? simulated_->extend_lease(order.shard, order.message.until)
                 : pool_->extend_lease(order.shard, order.message.until);
    send(self_, service_->addresses.shards.at(order.shard), order.message);
  }

  // A shard may have sent these two before it learnt of its loss.
  void run(task_due due) {
    if (!lost_.contains(due.shard))
      simulated_ ? simulated_->run(std::move(due)) : pool_->run(std::move(due));
  }
  void recall(const task_recalled& order) {
    if (!lost_.contains(order.shard))
      simulated_ ? simulated_->recall(order) : pool_->recall(order);
  }

private:
  simulated_tasks::setup simulated_setup(const node_context& context) {
    const auto& simulated = *service_->settings.simulated;
    return {
      *service_->code,
      context,
      10 * simulated.delay_max,
      [this](duration delay, std::function<void()> then) {
        send_after(self_, asker{self_}, delay, resume{std::move(then)});
      },
      [this](shard_id to, task_ran ran) { send(self_, service_->addresses.shards.at(to), std::move(ran)); },
      [observer = simulated.observer](const task_due& due, auto lease_until) {
        return observer ? observer->time_of_task(due, std::move(lease_until)) : duration::zero();
      }};
  }

  /// The shard's next owner runs these tasks again. Here they would escape their time limits and operators.
  void stop_tasks_of(shard_id shard) {
    lost_.insert(shard);
    simulated_ ? simulated_->stop_all_of(shard) : pool_->stop_all_of(shard);
  }

  void report_slow_tasks() {
    for (const auto& work : pool_->newly_slow(core_->now()))
      core_->context().line(log_level::warn,
                            fmt::format("the task {} of {} {} has run for {} s, and still holds its thread",
                                        short_name_of(work->table), work->to.kind, printable(work->to.key),
                                        task_pool::slow_after.count()));
  }

  keeper_inside::pointer self_ = nullptr;
  worker_pointer service_;
  random_stream rng_{0};
  std::optional<task_pool> pool_;
  std::set<shard_id> lost_; // The shards that this worker has given up, and not got again.
  std::optional<simulated_tasks> simulated_;
  std::optional<machine_shell> core_;
};

keeper_inside::behavior_type keeper_actor(self_ptr<keeper_inside, keeper_wiring> self, node_context context,
                                          const worker_pointer& service) {
  auto& state = self->state;
  auto& core = state.start(self, context, service);
  return {[&core](lease_wanted wanted) { core.feed(wanted); },
          [&core](retry_permit_wanted wanted) { core.feed(wanted); },
          [&state](plan_hinted hint) { state.take(hint); },
          [&core](leave_wanted wanted) { core.feed(wanted); },
          [&state](links_broken& broken) { state.take(std::move(broken)); },
          [&core](plan_wishes& wishes) { core.feed(std::move(wishes)); },
          [&state](task_due& due) { state.run(std::move(due)); },
          [&state](const task_recalled& order) { state.recall(order); },
          [&core](timer_fired fired) { core.wake(fired); },
          resumes};
}

} // namespace

child make_keeper(const worker_pointer& service) {
  return make_child({"leases"}, service->addresses.keeper,
                    [service](caf::actor_system& system, const node_context& context) {
                      return spawn(system, context, keeper_actor, service);
                    });
}

} // namespace troupe::durable

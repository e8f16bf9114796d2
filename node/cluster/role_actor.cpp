// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/role_actor.hpp"

#include "actors/runtime/shell/promise.hpp"

namespace troupe::cluster {
namespace {

constexpr auto roster_key = "roster";
constexpr std::chrono::milliseconds load_again_after{250};

using role_inside = role_handle::extend<takes<resume>>;

class controller_role {
public:
  static inline const char* name = "role";
  controller_role() = default;
  controller_role(const controller_role&) = delete;
  controller_role& operator=(const controller_role&) = delete;
  ~controller_role() { ask_to_stop(controller_); }

  void start(role_inside::pointer self, const node_context& context, const role_setup& setup) {
    self_ = self;
    context_ = context;
    setup_ = setup;
    follow_place();
  }

  void follow_place() {
    const auto place = member().place();
    if (!place.refusal.empty())
      return setup_->ended(place.refusal);
    if (const auto* own = place.in_plan(); own != nullptr && own->standing == durable::standing::incompatible)
      return setup_->ended(std::string{"the controller runs another release, and "} +
                           durable::mixed_releases_advice);
    const auto* const leader = place.plan->find(place.plan->controller);
    if (const auto process = leader == nullptr ? 0 : leader->process;
        std::exchange(leader_, process) != process)
      send(self_, setup_->worker, controller_moved{});
    if (std::exchange(epoch_, place.controller_epoch) == place.controller_epoch)
      return;
    ask_to_stop(std::exchange(controller_, controller_handle{}));
    setup_->door->set_controller(controller_);
    load_roster(epoch_);
  }

private:
  const durable::cluster_member& member() const { return *setup_->controller.member; }

  void load_roster(std::uint64_t epoch) {
    if (epoch == 0 || epoch != epoch_)
      return;
    member().exchange_record(
      epoch, roster_key, {}, [this, epoch, to = asker{self_}](std::optional<std::string> text) {
        post(to, resume{[this, epoch, text = std::move(text)] { take_roster(epoch, text); }});
      });
  }

  void take_roster(std::uint64_t epoch, const std::optional<std::string>& text) {
    if (epoch != epoch_)
      return;
    if (!text)
      return send_after(self_, asker{self_}, load_again_after, resume{[this, epoch] { load_roster(epoch); }});
    const auto known = roster_from(*text);
    if (!known) // without it, nodes could start without their data
      return context_->line(log_level::error,
                            "the list of nodes in the store is damaged (restore a backup): " +
                              known.error().text);
    auto with = setup_->controller;
    with.nodes.records = known->nodes;
    with.nodes.drained = known->drained;
    if (!known->nodes.empty()) // only a new cluster waits for its workers
      with.nodes.workers = 0;
    with.save = [in_cluster = member(), epoch](const roster& content, const controller_setup::saved& done) {
      in_cluster.exchange_record(
        epoch, roster_key, to_text(content), [=](const std::optional<std::string>& stored) {
          if (!stored)
            return done(unexpected(explained{"the store does not take the list of nodes and workers"}));
          in_cluster.wish({content.drained});
          done({});
        });
    };
    member().wish({known->drained});
    controller_ = spawn_controller(self_->system(), context_->named("controller"), with);
    setup_->door->set_controller(controller_);
    context_->line(log_level::info, "it is the controller now");
  }

  role_inside::pointer self_ = nullptr;
  std::optional<node_context> context_;
  std::optional<role_setup> setup_;
  std::uint64_t leader_ = 0; // the process of the controller
  std::uint64_t epoch_ = 0;  // of the controller's lease, if this worker has it
  controller_handle controller_;
};

role_inside::behavior_type role_actor(self_ptr<role_inside, controller_role> self, node_context context,
                                      const role_setup& setup) {
  auto& state = self->state;
  state.start(self, context, setup);
  return {[&state](place_changed) { state.follow_place(); }, resumes};
}

} // namespace

role_handle spawn_role(caf::actor_system& system, const node_context& context, const role_setup& setup) {
  return spawn(system, context, role_actor, setup);
}

} // namespace troupe::cluster

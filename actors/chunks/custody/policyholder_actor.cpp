// SPDX-License-Identifier: BSD-3-Clause
// The actor that runs an `application` for each policy that a user wants, and an `audit` for each challenge.
#include "actors/chunks/custody/application.hpp"
#include "actors/chunks/custody/audit.hpp"
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "messages/codec/packed.hpp"

namespace troupe::chunks::custody {
namespace {

using policyholder_inside = with_timers<policyholder_handle>::extend<takes<resume>>;
using policyholder_pointer = self_ptr<policyholder_inside, struct policyholder_state>;

struct policyholder_state {
  /// Carries out the effects of one machine.
  template <class Order>
  struct wiring {
    policyholder_state* state;
    std::uint64_t id;
    Order order;

    void operator()(send_to message) const { post(state->service->custody_lane, std::move(message)); }
    void operator()(const audit::look_for& search) const { state->look_for(id, search.parent); }
    void operator()(const tally& so_far) const {
      const auto tell_user = [goes_on = order.options.goes_on, done = order.done, so_far,
                              end = state->ender(id)] {
        if (goes_on(so_far))
          return;
        end();
        done(unexpected(chunk_problem{409, "the challenge was stopped"}));
      };
      if (order.options.goes_on)
        post(state->service->links.caller, resume{tell_user});
    }
    template <class Result>
    void operator()(const expected<Result, explained>& last) const {
      state->ender(id)();
      order.done(last.map_error([](const explained& why) { return chunk_problem{503, why.text, true}; }));
    }
  };

  policyholder_pointer self = nullptr;
  service_pointer service;
  std::map<std::uint64_t, shell<application, policyholder_inside, wiring<want_policy>>> applications;
  std::map<std::uint64_t, shell<audit, policyholder_inside, wiring<want_verdict>>> audits;
  std::uint64_t last_id = 0;
  random_stream random{0};
  static inline const char* name = "policyholder";
  policyholder_state() = default;

  /// The function removes a machine, from any thread, or from one of its own effects.
  std::function<void()> ender(std::uint64_t id) {
    return [this, id, actor = asker{self}] {
      post(actor, resume{[this, id] {
             applications.erase(id);
             audits.erase(id);
           }});
    };
  }
  void look_for(std::uint64_t id, const insured_chunk& parent) {
    service->source(asker{self},
                    file_chunk_limit)({parent.address}, [=, this](std::size_t, const found_chunk& content) {
      if (audits.contains(id))
        audits.at(id).feed(audit::looked_for{parent, content.value_or(bytes{})});
    });
  }

  template <class Order>
  void start(auto& jobs, const Order& order, auto core) {
    if (jobs.size() == insurance::jobs_max)
      return order.done(
        unexpected(chunk_problem{503, "too many files are being insured or challenged: try again later"}));
    const auto id = ++last_id;
    jobs
      .try_emplace(id, self, service->links.context, ticket_desk{}, std::move(core),
                   wiring<Order>{this, id, order})
      .first->second.start();
  }
  void take(const want_verdict& order) {
    const auto secret = random.next() + service->links.context.clock->wall_ms();
    const verdict trial{order.insured, sha256(packer{}.u64(secret).take()), order.options.follows_receipts,
                        wall_seconds(service->links)};
    start(audits, order, audit{service->links.self, trial, order.options.samples, secret});
  }

  /// Each machine knows which answers are its own.
  template <class Message>
  static void pass_to(auto& jobs, const arrived& next) {
    if (!std::holds_alternative<Message>(next.message))
      return;
    const sent_by<Message> answer{next.how.from, std::get<Message>(next.message)};
    for (auto& [id, core] : jobs)
      core.feed_from(answer.peer, answer);
  }
};

policyholder_inside::behavior_type policyholder_actor(policyholder_pointer self, node_context context,
                                                      const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  state.random = context.rng;
  return {[&state](const arrived& next) {
            policyholder_state::pass_to<decision>(state.applications, next);
            policyholder_state::pass_to<testimony>(state.audits, next);
          },
          [&state](const want_policy& order) {
            state.start(state.applications, order,
                        application{state.service->links.self, order.draft, order.cheats});
          },
          [&state](const want_verdict& order) { state.take(order); },
          [&state](const timer_fired& fired) {
            for (auto& [id, core] : state.applications)
              core.wake(fired);
            for (auto& [id, core] : state.audits)
              core.wake(fired);
          },
          resumes};
}

} // namespace

child make_policyholder(const std::shared_ptr<running>& service) {
  service->policyholder = spawn_proxy<policyholder_handle>(
    *service->links.system, service->links.context.named("policyholder-address"));
  return make_child({"policyholder"}, service->policyholder, [service](auto& system, const auto& context) {
    return spawn(system, context, policyholder_actor, service_pointer{service});
  });
}

} // namespace troupe::chunks::custody

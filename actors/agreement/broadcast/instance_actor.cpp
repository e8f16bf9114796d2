// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/instance_actor.hpp"

#include "actors/agreement/broadcast/instance.hpp"
#include "actors/agreement/outbox_shell_actor.hpp"
#include "messages/types/overloaded.hpp"

namespace troupe::brb {

namespace {

struct instance_state;
using instance_self = self_ptr<instance_handle, instance_state>;

class instance_shell : outbox_shell<instance_self> {
public:
  instance_shell(instance_self self, node_context context, options_ptr options, replica_links links,
                 handle<takes<certified>> replica, start_instance what)
    : outbox_shell(self, std::move(context), std::move(options), std::move(links)),
      replica_(std::move(replica)) {
    feed({}, [&] { instance_.emplace(*options_, out_, std::move(what)); });
  }

  void take(const tell_instance& told) {
    const auto* echo = std::get_if<echo_received>(&told.what);
    if (const auto& step = current_trace().context;
        echo && step.valid() && echo_steps_.size() < trace_span::details_max)
      echo_steps_.push_back(step);
    feed(echo ? echo->from : peer_id{},
         [&] { std::visit([&](const auto& input) { instance_->handle(input); }, told.what); });
  }

  void take(const crypto_result& result) {
    feed({}, [&] { out_.on_result(result); });
  }

private:
  void feed(const peer_id& peer, const outbox::task& input);

  handle<takes<certified>> replica_;
  std::optional<instance> instance_;
  std::vector<trace_context> echo_steps_; ///< the certificate's step depends on all of them
};

struct instance_state {
  std::optional<instance_shell> shell;
  static inline const char* name = "instance";
};

void instance_shell::feed(const peer_id& peer, const outbox::task& input) {
  const auto serve = overloaded{[&](certified& done) {
                                  std::ranges::for_each(echo_steps_, link_step);
                                  send(self_, replica_, std::move(done));
                                },
                                [&](send_packet& order) { carry_out(order); },
                                [&](refusal& order) { carry_out(order); },
                                [&](note& line) { carry_out(line); },
                                [&](crypto_job& job) { carry_out(job); },
                                [](auto&) {}};
  run(
    peer,
    [&] {
      input();
      out_.flush();
    },
    [&](effect& next) { std::visit(serve, next); });
  send_all_frames();
}

instance_handle::behavior_type instance_actor(instance_self self, node_context context, options_ptr options,
                                              replica_links links, handle<takes<certified>> replica,
                                              start_instance what, const trace_context& trace) {
  const trace_scope scope{trace}; // only messages pass a trace on by themselves
  auto& shell = self->state.shell.emplace(self, std::move(context), std::move(options), std::move(links),
                                          std::move(replica), std::move(what));
  return {[&shell](const tell_instance& told) { shell.take(told); },
          [&shell](const crypto_result& result) { shell.take(result); }};
}

} // namespace

instance_handle spawn_instance(caf::actor_system& system, node_context context, options_ptr options,
                               replica_links links, handle<takes<certified>> replica, start_instance what) {
  return spawn(system, std::move(context), instance_actor, std::move(options), std::move(links),
               std::move(replica), std::move(what), current_trace().context);
}

} // namespace troupe::brb

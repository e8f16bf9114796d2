// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/instance_actor.hpp"

#include "actors/agreement/broadcast/instance.hpp"
#include "actors/agreement/outbox_shell_actor.hpp"
#include "actors/peer/protocol_interface.hpp"
#include "messages/types/assert.hpp"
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

  void take(const peer_id& from, const wire::BrbEcho& table) {
    if (const auto& step = current_trace().context;
        step.valid() && echo_steps_.size() < trace_span::details_max)
      echo_steps_.push_back(step);
    feed(from, [&] {
      const auto echo = decode(table);
      echo ? instance_->handle(echo_received{from, *echo}) : out_.refuse(from, echo.error());
    });
  }

  void take(const tell_instance& told) {
    feed({}, [&] { std::visit([&](const auto& input) { instance_->handle(input); }, told.what); });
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
  return {[&shell](const peer::received& origin, const flat<wire::BrbEcho>& echo) {
            shell.take(origin.from, *echo);
          },
          [&shell](const tell_instance& told) { shell.take(told); },
          [&shell](const crypto_result& result) { shell.take(result); }};
}

/// The waits are short, as later slots cannot be delivered meanwhile, and so that an instance that always
/// crashes reaches the limit.
constexpr supervision_options instance_rules{
  .intensity = instance_restarts_max,
  .wait = {.min = std::chrono::milliseconds{1}, .max = std::chrono::milliseconds{20}}};

/// The log of the supervisor. Without it, each broadcast would add a line that its instance has stopped.
class warnings_only final : public log_sink {
public:
  explicit warnings_only(std::shared_ptr<log_sink> log) : log_(std::move(log)) {}
  bool wants(log_level level) const override {
    return level >= log_level::warn && log_ && log_->wants(level);
  }
  void write(log_level level, std::string_view actor, time_point at, std::string_view line) override {
    log_->write(level, actor, at, line);
  }

private:
  std::shared_ptr<log_sink> log_;
};

node_context with_log(node_context context, std::shared_ptr<log_sink> log) {
  context.log = std::move(log);
  return context;
}

std::string instance_key(std::uint64_t sequence) {
  return "instance-" + std::to_string(sequence);
}

} // namespace

instance_handle spawn_instance(caf::actor_system& system, node_context context, options_ptr options,
                               replica_links links, handle<takes<certified>> replica, start_instance what) {
  return spawn(system, std::move(context), instance_actor, std::move(options), std::move(links),
               std::move(replica), std::move(what), current_trace().context);
}

instance_supervisor::instance_supervisor(caf::scheduled_actor* replica, const node_context& context,
                                         options_ptr options, replica_links links)
  : replica_(replica), options_(std::move(options)), links_(std::move(links)), log_(context.log),
    children_(replica, with_log(context, std::make_shared<warnings_only>(log_)), instance_rules, {},
              {peer::blame_crashes(links_.peers), nullptr}) {
  children_.start();
}

void instance_supervisor::start(start_instance order) {
  set_view(std::move(order.now));
  // An instance stops as soon as it is asked to, so it needs no timer for that.
  child_spec spec{.key = instance_key(order.request->header.sequence),
                  .stop_within = child_spec::no_deadline};
  const auto begin = [this, request = std::move(order.request)](auto& system, const auto& context) {
    return spawn_instance(system, with_log(context, log_), options_, links_,
                          caf::actor_cast<handle<takes<certified>>>(replica_), {request, view_});
  };
  const auto added = children_.add(make_child(std::move(spec), begin));
  // If this supervisor has given up, the next replica continues the slot from its lock.
  TROUPE_ASSERT(added || added.error() == runtime_errc::stopping);
}

void instance_supervisor::stop(std::uint64_t sequence) {
  const trace_scope none{{}};
  // There is no child if the slot was delivered before its lock was synced.
  static_cast<void>(children_.remove(instance_key(sequence)));
}

instance_handle instance_supervisor::find(std::uint64_t sequence) const {
  return caf::actor_cast<instance_handle>(children_.find(instance_key(sequence)));
}

} // namespace troupe::brb

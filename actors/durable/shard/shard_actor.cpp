// SPDX-License-Identifier: BSD-3-Clause
// The actor around the machine of one shard, and the supervisor of all of them.
//
// The actor never runs a handler, so it can always take the end of its lease, and can always
// stop. The shard's turn_loop asks the machine for turns on other threads. So the machine is behind the
// loop's lock, and its effects are sent with post(), which any thread may use.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/shard/shard.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/store/guarded_store.hpp"
#include "actors/durable/threads/turn_loop.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

constexpr std::size_t busiest_per_shard = 10;
/// How many calls the shard takes from open_calls at a time. More would only hold the lock for longer.
constexpr std::size_t taken_calls_max = 64;
/// In the laboratory, one turn in so many is slow, so that the other actors of its shard go on meanwhile.
constexpr std::uint64_t simulated_slow_turn_odds = 16;

using shard_inside = with_timers<shard_handle>::extend<takes<resume>>;

/// Carries out the machine's effects. Each letter carries its own trace, so the messages that batch letters
/// belong to no trace. Otherwise the work for all of them would show in the trace of one.
class shard_wiring : public turn_source {
public:
  static inline const char* name = "shard";
  shard_wiring() = default;
  shard_wiring(const shard_wiring&) = delete;
  shard_wiring& operator=(const shard_wiring&) = delete;
  ~shard_wiring() override {
    if (!service_)
      return;
    const std::scoped_lock lock{loop().guard()};
    loop().detach(*this);
  }

  void start(shard_inside::pointer self, const node_context& context, worker_pointer service, shard_id id) {
    self_ = self;
    service_ = std::move(service);
    id_ = id;
    auto options = service_->settings.for_shards;
    options.id = id;
    options.evicts_at_random = static_cast<bool>(service_->settings.simulated);
    const std::scoped_lock lock{loop().guard()};
    shared().has_lease = false;
    run_ = service_->client->calls().begin_run(id);
    // Each run of the actor gets its own random numbers. Otherwise tasks after a restart would get the ids of
    // earlier ones.
    const auto rng = context.rng.split(std::to_string(run_));
    delays_ = rng.split("delays");
    core_.emplace(
      self, context, ticket_desk{},
      shard{options, service_->code->kinds, [clock = context.clock] { return clock->wall_ms(); }, rng},
      std::ref(*this));
    loop().attach(*this);
    // The first run need not ask, as the keeper starts after the shards and claims them all. After a restart
    // of this shard alone, the keeper believes that the shard still has its epoch.
    if (run_ > 1)
      (*this)(lease_wanted{id});
  }

  // ---- on the thread of the actor

  /// Runs `step` under the lock, and then lets the turns begin that it has made possible.
  void act(const auto& step) {
    dropped_objects dropped;
    const std::scoped_lock lock{loop().guard()};
    if (has_failed_)
      return;
    try {
      const destruction_delay delay{dropped};
      step();
    } catch (...) {
      loop().detach(*this); // The machine is in an unknown state, and the actor only ends later.
      throw;
    }
    if (!dropped.empty() && service_->handlers)
      service_->handlers->post([destroyed_with_job = std::move(dropped)] {});
    if (!shared().has_calls && !core_->machine().has_work())
      return;
    if (service_->handlers)
      loop().wake();
    else
      run_simulated_turns();
  }
  template <class Input>
  void feed(Input&& input) {
    act([&] { core_->feed(std::forward<Input>(input)); });
  }
  void take(const lease_granted& granted) {
    act([&] {
      core_->feed(granted);
      publish_status();
      shared().has_calls = true;
    });
  }
  void take(const lease_renewed& renewed) {
    act([&] {
      core_->feed(renewed);
      publish_status();
      auto busiest = core_->machine().busiest(busiest_per_shard);
      const std::scoped_lock lock{shared().guard};
      shared().busiest.swap(busiest);
      shared().blocked = core_->machine().blocked_actors();
      shared().stopped_fills = core_->machine().stopped_fills();
    });
  }
  void wake(const timer_fired& fired) {
    act([&] { core_->wake(fired); });
  }

  // ---- for the turn_loop, which holds the lock

  std::optional<turn_job> next_turn() override {
    if (shared().has_ended_jobs.load(std::memory_order_relaxed) && shared().has_ended_jobs.exchange(false))
      take_ended_jobs();
    // A call says which earlier answers may be dropped, as of the moment at which it is taken. If the calls
    // of a busy shard were taken long before their turns, each commit would write all their answers again.
    if ((is_idle_ || core_->machine().stored_calls() == 0) &&
        shared().has_calls.load(std::memory_order_relaxed) && shared().has_calls.exchange(false))
      take_calls();
    auto job = core_->feed(turn_wanted{});
    is_idle_ = !job;
    if (!job && shared().has_calls && service_->handlers)
      loop().wake();
    return job;
  }

  void end_turn(turn_job& ended) override {
    if (ended.has_missed() || ended.chore)
      core_->feed(ended);
    else
      finish_turn(ended);
    // If this turn was slow, the loop has gone on without it, and may have run out of work by now.
    if (service_->handlers)
      loop().wake();
  }

  void fail(std::exception_ptr why) override {
    has_failed_ = true;
    post(asker{self_}, resume{[why] { std::rethrow_exception(why); }});
  }

  // ---- effects

  void operator()(attempt_ended ended) const {
    if (ended.trace.valid())
      record_moment(core_->context(), ended.trace, "answered");
    const trace_scope scope{ended.trace};
    service_->client->calls().end(id_, std::move(ended));
  }
  void operator()(transfer messages) const {
    for (const auto& [serial, content] : messages.letters)
      if (content->trace.valid())
        record_moment(core_->context(), content->trace, "committed and sent");
    const auto& receiver = service_->addresses.shards.at(messages.to);
    if (!service_->statuses[messages.to].has_lease)
      service_->client->route(std::move(messages));
    else
      send_untraced(receiver, std::move(messages));
  }
  void operator()(const receipt& received) const {
    if (service_->statuses.at(received.to).has_lease)
      send_untraced(service_->addresses.shards[received.to], received);
    else
      service_->client->route(received);
  }
  void operator()(task_due due) const {
    due.work->table == query_table ? run_query(due)
                                   : send_untraced(service_->addresses.keeper, std::move(due));
  }
  void operator()(const task_recalled& recall) const { send_untraced(service_->addresses.keeper, recall); }
  void operator()(const lease_wanted& wanted) const { send_untraced(service_->addresses.keeper, wanted); }
  void operator()(const retry_permit_wanted& wanted) const {
    send_untraced(service_->addresses.keeper, wanted);
  }
  void operator()(job_sent sent) {
    const trace_scope none{{}};
    if (!service_->handlers)
      return post(service_->addresses.store, job_order{std::move(sent.job), to_actor(sent.number)});
    service_->store->jobs.add({std::move(sent.job), to_loop(sent.number)},
                              [this](std::size_t writer, const job_group& group) {
                                post(service_->addresses.writers[writer], jobs_waiting{group});
                              });
  }

  void operator()(const handler_blocked& blocked) const {
    core_->context().line(log_level::warn, blocked.text);
    const std::scoped_lock lock{shared().guard};
    ++shared().blocked_turns;
  }
  /// The blame is committed. Dropping the effect lets the process end.
  void operator()(const process_crashed&) const {}

private:
  shared_status& shared() const { return service_->statuses[id_]; }
  turn_loop& loop() const { return service_->code->loops[id_]; }
  static void send_untraced(const auto& receiver, auto message) {
    const trace_scope none{{}};
    post(receiver, std::move(message));
  }

  using job_outcome = actor_store::result<job_result>;
  /// The end of a job goes straight to the loop, which then also runs the callbacks of the answers. The way
  /// through the actor would cost each call another change of thread.
  std::function<void(job_outcome)> to_loop(std::uint64_t number) const {
    auto leave = [service = service_, id = id_, run = run_, number](job_outcome result) {
      auto& shared = service->statuses[id];
      {
        const std::scoped_lock lock{shared.guard};
        shared.ended_jobs.emplace_back(run, job_ended{number, std::move(result).value_or(job_result{})});
      }
      shared.has_ended_jobs = true;
      service->code->loops[id].wake();
    };
    auto once = std::make_shared<sure_answer<job_outcome>>(std::move(leave), lost<store::store_errc>());
    return [once = std::move(once)](job_outcome result) { once->end(std::move(result)); };
  }
  std::function<void(job_outcome)> to_actor(std::uint64_t number) {
    const auto ended = [this, number](job_outcome result) {
      act([&] {
        core_->feed(job_ended{number, std::move(result).value_or(job_result{})});
        publish_status();
        if (const auto& observer = service_->settings.simulated->observer)
          observer->after_job(id_, core_->machine());
      });
    };
    return store_promise<job_result>{asker{self_}, ended};
  }

  void take_ended_jobs() {
    {
      const std::scoped_lock lock{shared().guard};
      ended_jobs_.swap(shared().ended_jobs);
    }
    for (const auto& [run, ended] : ended_jobs_)
      if (run == run_)
        core_->feed(ended);
    ended_jobs_.clear();
    publish_status();
  }

  void take_calls() {
    // The lease was lost since this shard was woken, so the router looks for the new owner.
    if (!core_->machine().has_lease())
      return service_->client->route(id_);
    if (service_->client->calls().take(id_, run_, taken_calls_max, calls_))
      shared().has_calls = true;
    std::erase_if(calls_, [this](const attempt& call) { return passes_query_on(call); });
    core_->feed(std::span{calls_});
    calls_.clear();
  }

  bool passes_query_on(const attempt& call) const {
    if (call.request->asks != call_request::action::find)
      return false;
    if (service_->addresses.queries)
      send_untraced(service_->addresses.queries, query_order{id_, call});
    else
      (*this)(attempt_ended{call.entry, call.tries,
                            call_failed(call_errc::not_found, "this program keeps no index")});
    return true;
  }

  /// The query of a flow is a task that needs no thread. After `failed`, it is tried again like any task.
  void run_query(const task_due& due) const {
    service_->client->find(
      {decode<letter>(due.work->body).value_or(letter{}), {}, call_request::action::find}, watch_timeout,
      [own = service_->addresses.shards[id_], key = due.key](call_outcome found) {
        if (!found)
          found.error().code =
            found.error().code == call_errc::invalid || found.error().code == call_errc::not_found
              ? call_errc::refused
              : call_errc::failed;
        send_untraced(own, task_ran{key, std::move(found)});
      });
  }

  void finish_turn(turn_job& ended) {
    const auto* const error = ended.result ? nullptr : &ended.result.error();
    if (ended.message->trace.valid())
      record_turn(ended, error);
    if (ended.flows) // A signal or a command has its own trace, so the flow's trace would lack this turn.
      for (const auto& change : ended.flows->changes)
        if (const auto& own = change.record.start.trace;
            own.valid() && own.trace_low != ended.message->trace.trace_low)
          record_moment(core_->context(), own, "flow woken");
    for (const auto& [level, text] : ended.lines)
      core_->context().line(level, log_text_of(ended.message->to, ended.message->trace, text));
    core_->feed(ended);
    count_turn(ended, error);
  }

  void count_turn(const turn_job& ended, const call_error* error) const {
    const std::scoped_lock lock{shared().guard};
    shared().turns += ended.tries;
    shared().by_kind.resize(service_->code->kinds.size());
    auto& counts = shared().by_kind[service_->code->index_of(*ended.of)];
    ++counts.ended[outcome_index(error)];
    counts.ended.back() += ended.tries - 1;
    counts.time += ended.taken;
  }

  /// The step is only made when the turn has ended. One that was open during the handler would use the node's
  /// clock at its end, and the node may be gone by then.
  void record_turn(turn_job& ended, const call_error* error) const {
    const auto& message = *ended.message;
    const trace_step step{core_->context(),
                          fmt::format("{} {}", message.to.kind, short_name_of(message.table)), message.trace};
    if (auto* const span = current_trace().span; span != nullptr && step.context().valid())
      span->queued = span->begun = ended.begun;
    describe_step("key", printable(message.to.key));
    if (error != nullptr)
      fail_step(error->text);
    ended.trace = step.context();
  }

  /// A simulation has no threads for handlers, so they run here. A turn is slow if its end comes later, with
  /// a message.
  void run_simulated_turns() {
    const auto delay_max = static_cast<std::uint64_t>(10 * service_->settings.simulated->delay_max.count());
    const auto& observer = service_->settings.simulated->observer;
    for (;;) {
      auto job = next_turn();
      if (!job && !shared().has_calls)
        return;
      if (!job)
        continue;
      {
        const trace_scope trace{job->message->trace};
        const crash_scope blame{*job->message, nullptr};
        run_turn(service_->code->kinds, *job, service_->code->around);
      }
      auto delay =
        observer && !job->chore ? observer->time_of_turn(core_->machine(), *job) : duration::zero();
      if (delay_max != 0 && delays_.below(simulated_slow_turn_odds) == 0) {
        delay += duration{delays_.below(delay_max)};
      } else if (delay == duration::zero()) {
        end_turn(*job);
        continue;
      }
      const trace_scope none{{}};
      send_after(self_, asker{self_}, delay, resume{[this, slow = *std::move(job)]() mutable {
                   act([&] {
                     end_turn(slow);
                     shared().has_calls = true; // So that the shard is asked for a turn, as it expects.
                   });
                 }});
    }
  }

  void publish_status() {
    const auto status = core_->snapshot();
    shared().has_lease = status.epoch != 0;
    const std::scoped_lock lock{shared().guard};
    shared().status = status;
  }

  shard_inside::pointer self_ = nullptr;
  worker_pointer service_;
  shard_id id_ = 0;
  std::uint64_t run_ = 0;
  // These two are members only so that their memory is reused.
  std::vector<attempt> calls_;
  std::vector<std::pair<std::uint64_t, job_ended>> ended_jobs_;
  random_stream delays_{0};
  bool is_idle_ = true;     // The last next_turn() has found no turn.
  bool has_failed_ = false; // The machine has thrown on a thread of the loop, and the actor is about to end.
  std::optional<shell<shard, shard_inside, std::reference_wrapper<shard_wiring>>> core_;
};

shard_inside::behavior_type shard_actor(self_ptr<shard_inside, shard_wiring> self, node_context context,
                                        const worker_pointer& service, shard_id id) {
  auto& state = self->state;
  state.start(self, context, service, id);
  return {[&state](calls_waiting) { state.act([] {}); },
          [&state](const transfer& messages) { state.feed(messages); },
          [&state](const receipt& received) { state.feed(received); },
          [&state](const lease_granted& granted) { state.take(granted); },
          [&state](const lease_renewed& renewed) { state.take(renewed); },
          [&state](retry_permit_given given) { state.feed(given); },
          [&state](process_crashed& crash) { state.feed(std::move(crash)); },
          [&state](task_ran& ran) { state.feed(std::move(ran)); },
          [&state](timer_fired fired) { state.wake(fired); },
          resumes};
}

} // namespace

child make_shards(const worker_pointer& service) {
  std::vector<child> shards;
  for (shard_id id = 0; id < static_cast<shard_id>(service->addresses.shards.size()); ++id)
    shards.push_back(make_child({fmt::format("shard-{}", id)}, service->addresses.shards[id],
                                [service, id](caf::actor_system& system, const node_context& context) {
                                  return spawn(system, context, shard_actor, service, id);
                                }));
  return make_child({"shards"}, [shards](caf::actor_system& system, const node_context& context) {
    return spawn_supervisor(system, context, {}, shards);
  });
}

} // namespace troupe::durable

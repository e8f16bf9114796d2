// SPDX-License-Identifier: BSD-3-Clause
// The workload "calls". An operation is a call with all its repeats. Each node is a worker, and a call that
// gets no answer goes on to another one.
#include "actors/durable/api/actors.hpp"
#include "actors/durable/api/limits.hpp"
#include "actors/durable/catalog.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/leases/cluster_interface.hpp"
#include "messages/codec/utf8.hpp"
#include "node/program.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/lab/services/durable/actor_watch.hpp"
#include "tools/lab/services/durable/call_source.hpp"
#include "tools/lab/services/durable/random_calls.hpp"
#include "tools/lab/services/durable/switchboard.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/venue/sim_venue.hpp"
#include "tools/lab/workload/workload.hpp"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

constexpr duration call_timeout = 1s;
constexpr duration next_try_after = 300ms; // so that tries overlap
constexpr duration reader_stays_max = 3s;
constexpr duration calls_pursued_every = 50ms;
constexpr std::size_t time_skips_max = 1'000;  // as a flow may sleep again and again for ever
constexpr std::size_t shown_max = 120;         // bytes of a message or an answer in the report
constexpr std::uint64_t padding_max = 900'000; // leaves a ledger room for its entries

const std::vector<durable::kind>& simulated_kinds() {
  static const auto all = lab_kinds(0);
  return all;
}

/// For the report.
std::string shortened_json(std::string_view table, std::string_view body) {
  return printable(boost::json::serialize(durable::message_to_json(table, body)), shown_max);
}

const durable::kind::handler* simulated_handler(const durable::letter& message) {
  const auto* const of = durable::find_kind(simulated_kinds(), message.to.kind);
  return of == nullptr ? nullptr : of->handler_for(message.table);
}

class call_workload final : public workload {
public:
  call_workload(const calls_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec), source_(spec, options_.seed, options_.rng),
      database_(options_.nodes->database()) {
    if (!database_->watch)
      database_->watch = std::make_shared<actor_watch>(spec, *options_.what, options_.nodes->at(),
                                                       options_.load_from, options_.rng.split("guilty"));
  }

  void start() override {
    pursue_again();
    plan_step(options_.load_from + spec_.first);
  }
  bool done() const override { return steps_ == spec_.count; }

  std::string missing(const std::map<node_index, node_status>&) override {
    pursue();
    if (auto waiting = has_flows_ ? let_flows_end() : ""; !waiting.empty())
      return waiting;
    if (!open_.empty()) {
      const auto& message = database_->calls[open_.begin()->first].message;
      return fmt::format("{} for {} {} has no answer", durable::short_name_of(message.table), message.to.kind,
                         message.to.key);
    }
    if (!to_follow_.empty())
      return "the workload has not seen all of its answers";
    const auto true_time_ms = options_.nodes->at().clock()->wall_ms();
    if (!timers_due_by_ms_)
      timers_due_by_ms_ = true_time_ms + static_cast<std::uint64_t>(spec_.timers_within / 1ms);
    // A timer that was set by a wrong clock is stored with a wrong time, which does not say whether the timer
    // is due soon. So after a jump, all timers get the whole time.
    if (true_time_ms < *timers_due_by_ms_ &&
        std::ranges::count(options_.what->faults, fault_kind::jump, &fault_spec::kind) > 0)
      return "the time of timers_within is not over";
    return database_->take_history(shards(), *timers_due_by_ms_);
  }

  void add_operations(std::vector<operation_record>& to) const override {
    for (const auto& [index, operation] : operations_)
      to.push_back(operation);
  }

private:
  /// Once nothing but time can wake the open flows, sets the wall clocks forward to the next timer. Returns
  /// what the run still waits for. The calls of the flows that stay open are given up.
  std::string let_flows_end() {
    const auto stored = database_->read(shards());
    if (!stored || stored->open_flows.empty())
      return stored ? "" : stored.error().text;
    const auto waits_for_flow = [&](const auto& open) {
      return std::ranges::count(stored->open_flows, flow_of_call_[open.first], &durable::flow_record::id) > 0;
    };
    if (!std::ranges::all_of(open_, waits_for_flow) || !to_follow_.empty())
      return ""; // The caller reports those calls.
    // A timer that keeps firing may end a wait, too. But it must not use up the skips that the flows need.
    const bool follows_all = ++time_skips_ <= time_skips_max;
    auto next_ms = UINT64_MAX;
    for (const auto& timer : stored->timers)
      if (durable::woken_by(timer).step != durable::retry_flow &&
          (follows_all || timer.table == durable::flow_table))
        next_ms = std::min(next_ms, timer.time_ms);
    if (next_ms == UINT64_MAX || time_skips_ > 2 * time_skips_max) {
      while (!open_.empty())
        close_call(open_.begin()->first);
      return "";
    }
    for (node_index node = 0; node < options_.nodes->size(); ++node)
      if (auto& clock = options_.nodes->clock(node); clock.wall_ms() < next_ms)
        clock.jump(static_cast<std::int64_t>(next_ms - clock.wall_ms()));
    return stored->open_flows.front().text() + " has not ended";
  }

  void plan_step(duration from) {
    options_.plan->at(drawn_after(from, options_.rng, spec_.every), [this](duration when) {
      begin_calls(source_.step(options_.rng));
      if (spec_.cancels != 0 && options_.rng.below(1'000'000) < spec_.cancels)
        options_.plan->at(drawn_after(when, options_.rng, spec_.every),
                          [this](duration) { cancel_some_flow(); });
      if (++steps_ < spec_.count)
        plan_step(when);
    });
  }

  /// Whether the cancellation arrives does not matter, as all checks must hold either way.
  void cancel_some_flow() {
    const auto open = database_->open_flows(shards());
    const auto node = somebody({});
    if (auto* const tree = node && !open.empty() ? options_.nodes->life(*node)->tree() : nullptr) {
      const auto& flow = open[options_.rng.below(open.size())];
      durable::actors{tree_host{*tree}}.call(
        {durable::flow_letter(flow.start.to, {flow.id, durable::cancel_flow})}, call_timeout,
        [](const durable::call_outcome&) {});
    }
  }

  std::size_t shards() const {
    return std::ranges::find(options_.what->workloads, calls_spec::kind, &workload_spec::kind)
      ->as<calls_spec>()
      ->shards;
  }

  void begin_calls(std::vector<durable::call_record> calls) {
    for (auto& call : calls) {
      if (call.follows) {
        if (is_admitted(call))
          readers_[database_->readers.add(call.message)] = now();
        continue;
      }
      call.begun = now();
      const auto index = database_->calls.size();
      operations_[index] = operation_of(call);
      database_->calls.push_back(std::move(call));
      try_call(index);
    }
  }

  void close_call(std::size_t index) {
    open_.erase(index);
    database_->watch->call_ended(database_->calls[index]);
    if (!database_->calls[index].then)
      return;
    to_follow_.push_back(index);
    // In simulation, an outcome arrives in the middle of an actor's handler, where no user's code belongs.
    const auto soon = handed_over([this] { follow_up(); });
    if (auto* const world = options_.nodes->at().world())
      world->schedule(world->now(), soon);
    else
      soon();
  }

  void follow_up() {
    try {
      for (const auto index : std::exchange(to_follow_, {}))
        begin_calls(source_.follow(database_->calls[index], options_.rng));
    } catch (...) { // An exception must not pass through the scheduler, so pursue() throws it again.
      thrown_ = std::current_exception();
    }
  }

  void pursue_again() {
    pursue();
    options_.plan->at(now() + calls_pursued_every, [this] { pursue_again(); });
  }
  void pursue() {
    std::vector<std::size_t> overdue;
    for (const auto moment = now(); const auto& [index, due] : open_)
      if (due <= moment)
        overdue.push_back(index);
    for (const auto index : overdue)
      database_->calls[index].is_repeated ? try_call(index) : close_call(index);
    follow_up();
    move_readers();
    if (thrown_)
      std::rethrow_exception(thrown_);
  }

  void move_readers() {
    for (auto& [number, due] : readers_) {
      const auto node = due <= now() ? somebody({}) : std::nullopt;
      if (auto* const tree = node ? options_.nodes->life(*node)->tree() : nullptr) {
        due = now() + duration{options_.rng.below(reader_stays_max.count())};
        database_->readers.connect(number, durable::actors{tree_host{*tree}},
                                   handed_over([](const auto& work) { work(); }));
      }
    }
  }

  void try_call(std::size_t index) {
    const auto& call = database_->calls[index];
    open_[index] = now() + (call.is_repeated ? next_try_after : 2 * call_timeout);
    auto& nodes = *options_.nodes;
    const auto node = somebody({});
    if (!node || nodes.life(*node)->tree() == nullptr)
      return;
    operations_[index].on = *node;
    send_call(
      durable::actors{tree_host{*nodes.life(*node)->tree()}}, call, index, call_timeout,
      handed_over([this, index, node = *node](const auto& outcome) { take_outcome(index, node, outcome); }));
  }

  void take_outcome(std::size_t index, node_index node, const durable::call_outcome& outcome) {
    // The packets of workers are not in the trace of the network. Without this, two different runs of a
    // program that has only durable actors could have the same fingerprint, and `lab replay` could not tell
    // them apart.
    if (auto* const simulated = dynamic_cast<sim_venue*>(&options_.nodes->at()))
      for (const auto number :
           {std::uint64_t{index}, simulated->events(), static_cast<std::uint64_t>(now().count())})
        simulated->fold(number);
    auto& call = database_->calls[index];
    if (!outcome && outcome.error().code == durable::call_errc::running)
      flow_of_call_[index] = outcome.error().flow_id;
    if (!open_.contains(index) || (call.is_repeated && !is_final(outcome)))
      return;
    operations_[index].on = node;
    end_call(call, operations_[index], outcome, now());
    close_call(index);
  }

  const calls_spec& spec_;
  call_source source_;
  std::shared_ptr<actor_database> database_;
  std::uint32_t steps_ = 0;
  std::map<std::size_t, operation_record> operations_; // by the index of the call
  std::map<std::size_t, duration> open_;               // when a call is repeated or given up
  std::map<std::size_t, duration> readers_;            // when each reader moves to another node
  std::vector<std::size_t> to_follow_;                 // calls that have ended, and have a continuation
  std::exception_ptr thrown_;                          // by a continuation
  std::optional<std::uint64_t> timers_due_by_ms_;
  bool has_flows_ = spec_.pattern == saga_pattern_name || spec_.pattern == booking_pattern_name ||
                    std::ranges::any_of(this_program().kinds, &durable::kind::has_flows);
  std::map<std::size_t, std::uint64_t> flow_of_call_;
  std::size_t time_skips_ = 0;
};

void describe_calls(form& on, workload_spec& value, const scenario& in, node_index) {
  auto& keys = *value.as<calls_spec>();
  on.name("pattern", keys.pattern, pattern_names(), presence::optional);
  on.number("count", keys.count, {1, 100'000});
  on.number("keys", keys.keys, {1, 1'000'000});
  on.span("first", keys.first, {0s, 24h}, presence::optional);
  on.span("every", keys.every, {1us, 1h}, presence::optional);
  on.span("timers_within", keys.timers_within, {0s, 24h}, presence::optional);
  on.number("message_bytes", keys.message_bytes, {0, padding_max});
  on.number("state_bytes", keys.state_bytes, {0, padding_max});
  on.number("map_keys", keys.map_keys, {0, 10'000});
  on.number("shards", keys.shards, {1, durable::shard_count});
  on.fraction("cancels", keys.cancels);
  on.fraction("lost_answers", keys.lost_answers);
  on.span("store_delay", keys.store_delay, {0s, 500ms}, presence::optional);
  on.number("guilty", keys.guilty, {0, 1'000'000});
  on.span("slow_turns", keys.slow_turns, {0s, 24h}, presence::optional);
  on.span("hanging_tasks", keys.hanging_tasks, {0s, 24h}, presence::optional);
  on.span("within", keys.within, {1ms, 24h}, presence::optional);
  if (const bool blocks = keys.slow_turns > 0s || keys.hanging_tasks > 0s; blocks != (keys.guilty > 0))
    on.complain("guilty", blocks ? "no actor is guilty: say how many are, as in guilty = 2"
                                 : "the guilty actors do nothing wrong: set slow_turns or hanging_tasks");
  if (keys.pattern != ledger_pattern_name && keys.map_keys > 0)
    on.complain("pattern", "map_keys needs pattern = \"ledger\"");
  if (keys.pattern != ledger_pattern_name && keys.message_bytes + keys.state_bytes > 0)
    on.complain("pattern", "message_bytes and state_bytes need pattern = \"ledger\"");
  if (in.algorithm != algorithm::troupe)
    on.complain("kind", "this workload needs algorithm = \"troupe\"");
  if (keys.pattern == random_pattern_name && callable_messages(this_program().kinds).empty())
    on.complain("kind", "the pattern random has nothing to send, as the kinds take only internal messages");
  static const auto valid = durable::check_kinds(simulated_kinds());
  if (!valid)
    on.complain("kind", valid.error().text);
  for (const auto& each : simulated_kinds())
    for (const auto& runner : each.tasks)
      if (runner.stand_in == nullptr)
        on.complain(
          "kind",
          fmt::format("the laboratory runs no real tasks: give the kind {} a function `stand_in` for {}",
                      each.name, durable::short_name_of(runner.table)));
}

} // namespace

std::vector<durable::kind> lab_kinds(std::uint32_t upgrades) {
  auto kinds = this_program().kinds;
  kinds.push_back(ledger_kind());
  kinds.push_back(saga_kind());
  kinds.push_back(booking_kind());
  for (auto& each : kinds) {
    each.version += upgrades;
    for (auto& runner : each.tasks)
      runner.run = runner.stand_in;
  }
  return kinds;
}

operation_record operation_of(const durable::call_record& call) {
  const auto& message = call.message;
  return {0,
          fmt::format("{} {} {} {}", message.to.kind, printable(message.to.key),
                      durable::short_name_of(message.table), shortened_json(message.table, message.body)),
          call.begun,
          std::nullopt,
          operation_record::result::unknown,
          "",
          calls_spec::kind};
}

bool is_admitted(const durable::call_record& call) {
  const auto* const of = durable::find_kind(this_program().kinds, call.message.to.kind);
  return of == nullptr || of->admits(call.message);
}

void send_call(const durable::actors& through, const durable::call_record& call, std::size_t index,
               duration timeout, std::function<void(durable::call_outcome)> done) {
  if (!is_admitted(call))
    return done(unexpected(durable::call_error{durable::call_errc::refused, durable::forbidden_text}));
  const auto* const handler = simulated_handler(call.message);
  const bool has_key = call.is_repeated && handler != nullptr && !handler->is_const &&
                       durable::find_kind(simulated_kinds(), call.message.to.kind)->is_stored();
  through.call({call.message, has_key ? std::to_string(index) : ""}, timeout, std::move(done));
}

void end_call(durable::call_record& call, operation_record& operation, const durable::call_outcome& outcome,
              duration now) {
  call.outcome = outcome;
  if (!outcome && outcome.error().may_have_happened())
    return;
  operation.answered = call.ended = now;
  if (outcome) {
    operation.outcome = operation_record::result::ok;
    operation.what += " gives " + shortened_json(simulated_handler(call.message)->answer_table, *outcome);
    return;
  }
  operation.outcome =
    is_refusal(outcome) ? operation_record::result::refused : operation_record::result::failed;
  operation.error = outcome.error().text;
  if (is_refusal(outcome))
    operation.what += " is refused: " + printable(operation.error, shown_max);
}

workload_kind calls_kind() {
  workload_kind calls{};
  calls.name = calls_spec::kind;
  calls.fresh = []() -> workload_spec { return calls_spec{std::string{pattern_names().front()}}; };
  calls.describe = describe_calls;
  calls.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<call_workload>(*spec.as<calls_spec>(), std::move(options));
  };
  calls.operations = [](const workload_spec& spec) -> std::size_t { return spec.as<calls_spec>()->count; };
  calls.smaller = [](const workload_spec& of) {
    const auto& now = *of.as<calls_spec>();
    std::vector<smaller_workload> all;
    for (const auto& [name, member] : {std::pair{"count", &calls_spec::count},
                                       {"keys", &calls_spec::keys},
                                       {"shards", &calls_spec::shards}})
      for (auto next = now; const auto number : smaller_numbers(now.*member, 1)) {
        next.*member = static_cast<std::uint32_t>(number);
        all.push_back({next, fmt::format("{} of the calls cut to {}", name, number)});
      }
    if (auto next = now; std::exchange(next.lost_answers, 0) != 0)
      all.push_back({next, "no answer of the store is lost"});
    if (auto next = now; std::exchange(next.guilty, 0) != 0) {
      next.slow_turns = next.hanging_tasks = {};
      all.push_back({next, "no actor is guilty"});
    }
    return all;
  };
  calls.prepare = [](const workload_spec& spec, life_options& of) {
    if (named(of.services, durable::service_name) != nullptr)
      return;
    const auto& keys = *spec.as<calls_spec>();
    auto rng = of.context.rng.split("actor database");
    const std::size_t loaded_max =
      rng.below(2) == 0 ? 1 : 400; // few keys would otherwise never leave the memory
    const auto store = of.database->connect(of.storage->files("durable"), keys.lost_answers, rng);
    auto& links = of.database->links;
    if (!links)
      links = std::make_shared<switchboard>(of.at->world(), keys.lost_answers, rng.split("links"),
                                            of.database->watch);
    const auto name = node_name(of.self);
    const std::size_t routers = rng.split("routers").below(3) == 0 ? 2 : 1;
    of.services.push_back(durable::clustered_service(
      lab_kinds(of.database->upgrades[of.self]),
      {{name, 0, name}, links->plug_in(name, of.nodes->id(of.self)), store},
      {{store, keys.shards, keys.store_delay, loaded_max, of.database->watch, routers}}));
  };
  return calls;
}

} // namespace troupe::lab

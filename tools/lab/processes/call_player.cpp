// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/processes/call_player.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/store/postgres_store.hpp"
#include "node/cluster/cluster_client.hpp"
#include "tools/lab/processes/inbox.hpp"
#include "tools/lab/processes/store_cluster.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_names.hpp"
#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/lab/services/durable/actor_watch.hpp"
#include "tools/lab/services/durable/call_source.hpp"
#include "tools/process/machine_clock.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

class call_player {
public:
  call_player(const scenario& what, const experiment_options& how)
    : what_(what), how_(how),
      cluster_(what, plan_, [this] { return now(); }, random_stream{how.seed}.split("nemesis")) {
    auto connected =
      troupe::cluster::client::connect(runtime_, cluster_.folder() + "/certificates", cluster_.addresses());
    if (!connected)
      throw std::runtime_error{connected.error().text};
    client_ = *std::move(connected);
  }

  run_record play() {
    begun_ = std::chrono::steady_clock::now();
    for (const auto& spec : what_.workloads) {
      const auto& keys = *spec.as<calls_spec>();
      const auto rng = random_stream{how_.seed}.split(fmt::format("workload {}", users_.size() + 1));
      steps_left_ += keys.count;
      users_.push_back({&keys, rng, call_source{keys, how_.seed, rng}});
      plan_step(users_.back(), users_.back().spec->first);
    }
    cluster_.start_faults();
    pass_until("load", duration::max(), [this] { return now() >= what_.load && steps_left_ == 0; });
    record_.load_until = now();
    cluster_.mend_all();
    const auto end = now() + what_.settle;
    const bool is_answered =
      pass_until("quiet", end, [this] { return open_ == 0 && !cluster_.is_upgrading(); });
    judge(is_answered ? final_history(end)
                      : unexpected(explained{fmt::format("{} calls have no answer", open_)}));
    record_.virtual_time = now();
    record_.faults = cluster_.faults();
    for (const auto kind : cluster_.left_out())
      record_.notes.push_back(fmt::format("{} is left out: it needs simulation", name_of(kind)));
    if (users_.front().spec->guilty > 0)
      record_.notes.emplace_back("guilty actors are left out: they need simulation");
    for (const auto& rule : actor_watch::rules)
      if (std::ranges::count(what_.checks, rule.name, &check_spec::name) > 0)
        record_.notes.push_back(fmt::format("the check {} is left out: it needs simulation", rule.name));
    record_.notes.emplace_back("worker processes: faults of links are between a worker and PostgreSQL");
    return std::move(record_);
  }

private:
  struct user {
    const calls_spec* spec;
    random_stream rng;
    call_source source;
    std::uint32_t steps = 0;
  };

  duration now() const { return std::chrono::steady_clock::now() - begun_; }

  /// Returns true once `holds` does, and false at `end` or if the run was interrupted.
  bool pass_until(std::string_view phase, duration end, const std::function<bool()>& holds) {
    while (!holds()) {
      record_.interrupted = record_.interrupted || how_.interrupted();
      if (record_.interrupted || now() >= end)
        return false;
      inbox_->run_until(begun_ + std::min({end, now() + 100ms, plan_.next().value_or(end)}));
      while (const auto due = plan_.take(now()))
        (*due)();
      if (how_.tell)
        how_.tell({std::string{phase}, now(), what_.load, 0});
    }
    return true;
  }

  void plan_step(user& who, duration from) {
    const auto when = from + drawn_exponential(who.rng, who.spec->every);
    plan_.at(when, [this, &who, when] {
      begin_calls(who, who.source.step(who.rng));
      --steps_left_;
      if (++who.steps < who.spec->count)
        plan_step(who, when);
    });
  }

  void begin_calls(user& who, std::vector<durable::call_record> calls) {
    for (auto& call : calls) {
      if (call.follows) {
        if (is_admitted(call))
          readers_.connect(readers_.add(call.message), client_->actors(),
                           [to = inbox_](auto work) { to->put(std::move(work)); });
        continue;
      }
      call.begun = now();
      record_.operations.push_back(operation_of(call));
      calls_.push_back(std::move(call));
      ++open_;
      try_call(who, calls_.size() - 1);
    }
  }

  void try_call(user& who, std::size_t index) {
    send_call(client_->actors(), calls_[index], index, 2s,
              [this, &who, index, to = inbox_](const durable::call_outcome& outcome) {
                to->put([this, &who, index, outcome] { take_outcome(who, index, outcome); });
              });
  }

  void take_outcome(user& who, std::size_t index, const durable::call_outcome& outcome) {
    if (calls_[index].is_repeated && !is_final(outcome))
      return plan_.at(now() + 50ms, [this, &who, index] { try_call(who, index); });
    --open_;
    end_call(calls_[index], record_.operations[index], outcome, now());
    begin_calls(who, who.source.follow(calls_[index], who.rng));
  }

  /// The shards are read one after another while workers go on, so two readings in a row must agree.
  expected<durable::history, explained> final_history(duration end) {
    const auto store = durable::open_postgres_store(cluster_.store_url(), std::make_shared<machine_clock>(),
                                                    [](const std::string&) {});
    if (!store)
      return unexpected(store.error());
    const auto due_by =
      std::chrono::system_clock::now().time_since_epoch() + users_.front().spec->timers_within;
    const auto read = [&] {
      return read_history(**store, durable::shard_count, static_cast<std::uint64_t>(due_by / 1ms))
        .and_then([this](durable::history stored) { return readers_.added_to(std::move(stored)); });
    };
    for (;; pass_until("quiet", now() + 200ms, [] { return false; })) {
      const auto first = read();
      auto second = first ? read() : first;
      const bool is_last = now() >= end || record_.interrupted;
      if (second && (is_last || first->all_states == second->all_states))
        second->all_calls = calls_;
      else if (!is_last)
        continue;
      return second;
    }
  }

  void judge(const expected<durable::history, explained>& history) {
    const auto add = [&](const std::string& name, const std::string& violation) {
      auto& result = record_.checks.emplace_back(check_result{
        name, violation.empty(), violation.empty() ? fmt::format("{} calls", calls_.size()) : violation, {}});
      result.reached = !record_.interrupted;
      if (!result.passed && result.reached)
        result.violated_at = now();
    };
    add("liveness", history ? "" : history.error().text);
    for (const auto& rule : history_rules())
      if (history && std::ranges::count(what_.checks, rule.check->name, &check_spec::name) > 0)
        add(rule.check->name, violation_of(*rule.check, *history));
    const bool has_failed =
      std::ranges::any_of(record_.checks, [](const auto& each) { return each.reached && !each.passed; });
    record_.outcome = has_failed ? verdict::failed : record_.interrupted ? verdict::partial : verdict::passed;
  }

  const scenario& what_;
  const experiment_options& how_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  agenda plan_;
  store_cluster cluster_;
  std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
  runtime runtime_{2, troupe::cluster::configure};
  std::unique_ptr<troupe::cluster::client> client_;
  log_readers readers_;
  std::deque<user> users_;
  std::size_t steps_left_ = 0;
  std::vector<durable::call_record> calls_;
  std::size_t open_ = 0;
  run_record record_;
};

} // namespace

run_record play_calls_on_processes(const scenario& what, const experiment_options& how) {
  try {
    return call_player{what, how}.play();
  } catch (const std::runtime_error& failure) {
    run_record none;
    none.outcome = verdict::failed;
    none.checks.push_back(
      {"liveness", false, std::string{"the cluster does not run: "} + failure.what(), {}});
    return none;
  }
}

} // namespace troupe::lab

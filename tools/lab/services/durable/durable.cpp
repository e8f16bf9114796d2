// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/durable.hpp"

#include "node/program.hpp"
#include "tools/lab/check/check.hpp"
#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/lab/services/durable/actor_watch.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

class history_check final : public check {
public:
  /// `is_required`: it fails in a run without calls, as somebody has asked for it by its name.
  history_check(const durable::check& rule, bool is_required)
    : check(rule.name), rule_(rule), is_required_(is_required) {}

  void judge(const final_state& end, duration at) override {
    const auto& database = *end.nodes.database();
    if (end.reached && (is_required_ || !database.calls.empty()))
      if (auto violation = violation_in(database, end); !violation.empty())
        complain(at, std::move(violation));
    checked(end, database.calls.size(), " calls");
  }

private:
  std::string violation_in(const actor_database& database, const final_state& end) const {
    if (!end.unsettled.empty())
      return end.unsettled;
    if (!database.history())
      return "no call was checked: this needs a workload of kind \"calls\", and a quorum of voters";
    return violation_of(rule_, *database.history());
  }

  const durable::check& rule_;
  bool is_required_;
};

/// Reports what the actor_watch has found during the run.
class watched_check final : public check {
public:
  explicit watched_check(actor_watch::rule rule) : check(actor_watch::rules[rule].name), rule_(rule) {}

  void judge(const final_state& end, duration at) override {
    const auto& watch = end.nodes.database()->watch;
    if (!watch)
      return complain(at, "nothing was checked: this needs a workload of kind \"calls\"");
    const auto found = watch->finding_of(rule_);
    if (!found.violation.empty())
      complain(found.at, found.violation);
    checked(end, found.count, actor_watch::rules[rule_].counted);
  }

private:
  actor_watch::rule rule_;
};

std::string failed_call(const durable::history& history) {
  for (const auto& call : history.all_calls)
    if (!call.outcome && is_final(call.outcome) && !is_refusal(call.outcome))
      return fmt::format("{} for {} {} has failed: {}", durable::short_name_of(call.message.table),
                         call.message.to.kind, call.message.to.key, call.outcome.error().text);
  return {};
}

std::string stuck_flow(const durable::history& history) {
  for (const auto& flow : history.open_flows)
    if (flow.is_stuck())
      return fmt::format("{} is stuck: {}", flow.text(), flow.trouble);
  return {};
}

std::string open_flow(const durable::history& history) {
  if (auto stuck = stuck_flow(history); history.open_flows.empty() || !stuck.empty())
    return stuck;
  return fmt::format("{} still waits for `{}`{} (if it may do so for ever, check `no-stuck-flows` instead)",
                     history.open_flows.front().text(), history.open_flows.front().waits_for,
                     history.timers.empty() ? ", but nothing is left that could end that wait" : "");
}

std::string first_dead_letter(const durable::history& history) {
  if (history.dead_letters.empty())
    return {};
  const auto& dead = history.dead_letters.front();
  return fmt::format("{} from {} {} for {} {} is a dead letter: {}", durable::short_name_of(dead.table),
                     dead.from.kind, dead.from.key, dead.to.kind, dead.to.key, dead.reason);
}

} // namespace

std::string violation_of(const durable::check& rule, const durable::history& history) {
  try {
    return rule.violation(history);
  } catch (const std::exception& failure) {
    return std::string{"the check has thrown: "} + failure.what();
  }
}

const std::vector<history_rule>& history_rules() {
  static const durable::check served{"calls-answered", failed_call};
  static const durable::check alive{"no-dead-letters", first_dead_letter};
  static const durable::check once{"exactly-once", not_exactly_once};
  static const durable::check ordered{"linearizable", not_linearizable};
  static const durable::check fired{"ledger-timers-fired", stalled_timer};
  static const durable::check modelled{"ledger-entries-right", wrong_collection};
  static const durable::check ending{"flows-end", open_flow};
  static const durable::check unstuck{"no-stuck-flows", stuck_flow};
  static const durable::check sagas{"ledger-flows-right", wrong_saga};
  static const durable::check bookings{"ledger-bookings-right", wrong_booking};
  static const auto all = [] {
    const auto& own = this_program();
    std::vector<history_rule> rules{
      {&served, "no call of a durable actor fails, other than by a refusal or for a fault",
       !own.kinds.empty()},
      {&alive, "no message, timer or task of a durable actor becomes a dead letter", !own.kinds.empty()},
      {&once, "each answered call, message, timer and task of the pattern `ledger` takes effect once", false},
      {&ordered, "the answers of the pattern `ledger` fit one order of each actor's turns", false},
      {&fired, "no timer of the pattern `ledger` is left at the end", false},
      {&modelled,
       "the maps and logs of the pattern `ledger`, and what their readers get, always equal a model", false},
      {&ending, "each flow ends, and none is stuck or differs in a replay",
       std::ranges::any_of(own.kinds, &durable::kind::has_flows)},
      {&unstuck, "like `flows-end`, but flows may wait for ever", false},
      {&sagas, "each flow of the pattern `ledger-flows` ends once, and each of its steps takes effect once",
       false},
      {&bookings, "each flow of the pattern `ledger-bookings` compensates once, however it is cancelled",
       false}};
    for (const auto& rule : own.checks)
      rules.push_back({&rule, "a check of this program", true});
    return rules;
  }();
  return all;
}

void add_durable(service_tables& to) {
  to.workloads.push_back(calls_kind());
  to.actors.insert(to.actors.end(), {"shard", "leases", "durable-store", "router"});
  for (const auto rule : {actor_watch::in_time, actor_watch::budgets, actor_watch::sent_once,
                          actor_watch::consistent, actor_watch::stopped, actor_watch::limited})
    to.checks.push_back({actor_watch::rules[rule].name, actor_watch::rules[rule].says,
                         [rule] { return std::make_unique<watched_check>(rule); }, false});
  for (const auto& rule : history_rules()) {
    if (named(to.checks, rule.check->name) != nullptr)
      throw std::invalid_argument{"two checks are called " + rule.check->name + " (rename yours)"};
    to.checks.push_back({rule.check->name, rule.says,
                         [rule] { return std::make_unique<history_check>(*rule.check, !rule.in_groups); },
                         rule.in_groups});
  }
}

} // namespace troupe::lab

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_turns.hpp"
#include "actors/durable/shard/turn_draft.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

/// Beyond this size, an actor only keeps the frames that have open conditions.
constexpr std::size_t actor_frames_bytes_max = 4 * journal_bytes_max;

class flow_turns {
public:
  flow_turns(turn_job& job, turn_draft& draft, bool is_strict)
    : job_(job), work_(*job.flows), self_(job.message->to), draft_(draft), is_strict_(is_strict),
      watching_(work_.watching) {
    if (!work_.frames)
      work_.frames =
        std::static_pointer_cast<flow_frames>(with_delayed_destruction(std::make_shared<flow_frames>()));
  }

  void run() {
    if (job_.handler->begin_flow != nullptr)
      begin();
    else if (job_.handler == &kind::wakes_flow)
      wake(*job_.message);
    else
      draft_.run_handler();
    if (draft_.result.state || draft_.forgets())
      check_conditions();
    if (job_.has_missed()) // The user has caught the miss, so the changed frames must not be kept.
      return;
    for (auto& [id, flow] : changed_)
      store(flow);
    work_.records = std::move(records_);
  }

private:
  struct changed_flow : loaded_flow {
    bool was_stuck = false;
    bool is_new = false;
    bool is_put_off = false;  ///< Its conditions have to be checked in a later job.
    bool needs_timer = false; ///< Its timer has fired, or may have become a dead letter.
  };

  // ---- loading

  /// Takes the flow out of the cache, so that a job which fails destroys the changed frame.
  changed_flow& change(std::uint64_t id) {
    if (const auto known = changed_.find(id); known != changed_.end())
      return known->second;
    auto cached = work_.frames->by_id.extract(id);
    work_.frames->memory -= cached ? cached.mapped().memory() : 0;
    changed_flow flow{cached ? std::move(cached.mapped()) : loaded_flow{read_record(id)}};
    flow.was_stuck = flow.record.is_stuck();
    return changed_[id] = std::move(flow);
  }

  void keep(loaded_flow flow) {
    work_.frames->memory += flow.memory();
    const auto id = flow.record.id;
    work_.frames->by_id.emplace(id, std::move(flow));
  }

  /// A miss also prefetches the flows up to `last`.
  flow_record read_record(std::uint64_t id, std::uint64_t last = 0) const {
    const auto found =
      job_.entries->scan({flow_key(self_, id), flow_key(self_, std::max(id, last) + 1), 1}).entries;
    auto record = found.empty() || found.front().key != flow_key(self_, id)
                    ? std::nullopt
                    : decode<flow_record>(*found.front().value);
    if (!record)
      throw std::runtime_error{fmt::format(
        "its flow {} is damaged: restore a backup, or end that flow with `durable flows cancel --force`",
        flow_id_text(id))};
    return *std::move(record);
  }

  /// Replays the journal. This must come before the job adds to that journal.
  void revive(loaded_flow& flow) {
    stored_flow stored{flow.record};
    for (const auto& each : job_.entries->scan(flow_range(self_, flow.record.id)).entries)
      if (serial_in(each.key) != 0)
        stored.add_turn(each.key, *each.value);
    auto frame = std::make_shared<flow_frame>(*job_.of, flow.record, is_strict_);
    frame->replay(stored);
    if (!frame->warning().empty())
      draft_.log(fmt::format("in the flow {}, {}", flow_id_text(frame->id), frame->warning()),
                 log_level::warn);
    flow.frame = flow.frame ? flow.frame : std::move(frame);
    flow.message = stored.journal.at(0).body;
    flow.due.assign(stored.journal.end() -
                      static_cast<std::ptrdiff_t>(flow.record.end_turn - flow.record.next_turn),
                    stored.journal.end());
  }

  /// Returns whether `work` has succeeded. Otherwise the flow is stuck now.
  bool guard(std::uint64_t id, const auto& work) {
    try {
      work_.running = job_.handler->begin_flow != nullptr && id == work_.id ? 0 : id;
      work();
      work_.running = 0;
      return true;
    } catch (...) {
      work_.running = 0;
      if (job_.has_missed())
        throw;
      make_stuck(change(id), error_of_exception().text);
      return false;
    }
  }

  void make_stuck(changed_flow& flow, const std::string& why) {
    flow.frame = nullptr;
    flow.record.trouble = why.empty() ? "an exception without a text" : why;
    watching_.erase(flow.record.id);
    draft_.log(fmt::format("the flow {} {} is stuck: {}", short_name_of(flow.record.start.table),
                           flow_id_text(flow.record.id), why),
               log_level::error);
  }

  // ---- what makes a flow run

  void begin() {
    auto& flow = changed_[work_.id];
    flow.is_new = true;
    flow.record = {work_.id, *job_.message, std::string{job_.handler->answer_table},
                   job_.fingerprint.bytes.empty() ? "" : job_.answers_key, job_.fingerprint};
    flow.record.kept_ms = work_.kept_ms;
    flow.record.start.time_ms = job_.wall_ms;
    flow.message = std::exchange(flow.record.start.body, {});
    flow.frame = std::make_shared<flow_frame>(*job_.of, flow.record, is_strict_);
    add_turn(flow, {0, flow.record.start.table, flow.message});
    run_turn(flow);
  }

  void wake(const letter& message) {
    const auto step = woken_by(message).step;
    if (step == abort_flow || work_.mode == flow_mode::deleted)
      return abort();
    if (!work_.mode) // The result has come after the end of its flow.
      return;
    auto& flow = change(work_.id);
    flow.needs_timer =
      message.role == letter_role::timer || work_.mode == flow_mode::halted || step == retry_flow;
    if (step == retry_flow)
      flow.record.trouble.clear();
    if (work_.mode == flow_mode::halted)
      make_stuck(flow, "its code has crashed the process, or has hung until an operator interrupted it");
    else if (!work_.trouble.empty())
      make_stuck(flow, work_.trouble);
    if (!flow.record.is_stuck() && (!flow.frame || is_strict_))
      guard(work_.id, [&] { revive(flow); });
    while (message.is_answer && flow.frame && flow.due.empty() && overdue_sleep(flow) != 0) {
      add_turn(flow, {overdue_sleep(flow)});
      run_due_turns(flow);
    }
    if (step == cancel_flow ? !std::exchange(flow.record.is_cancelled, true)
                            : step >= flow.record.first_step && step < cancel_flow)
      add_turn(flow,
               message.is_answer ? journal_turn{step, message.table, message.body} : journal_turn{step});
    run_due_turns(flow);
    // The state may have changed while the flow was stuck or put off.
    while (watching_.contains(work_.id) && check_conditions_of(work_.id))
      continue;
  }

  /// Returns a sleep that was due before the job's message was sent, or 0. After a pause, the timer may come
  /// later than that message, and a late approval would then beat its deadline.
  std::uint64_t overdue_sleep(const loaded_flow& flow) const {
    const auto& message = *job_.message;
    const auto sent_ms = message.time_ms == 0
                           ? draft_.shard_time_ms()
                           : message.time_ms + (message.role == letter_role::timer ? 0 : job_.lead_ms);
    const auto [due_ms, step] = flow.frame->next_sleep();
    return message.table != flow_table && due_ms < std::min(sent_ms, draft_.shard_time_ms()) ? step : 0;
  }

  /// This also ends a flow whose record is damaged, or that its actor has lost through damage.
  void abort() {
    if (!work_.mode && job_.entries->scan(flow_range(self_, work_.id, 1)).entries.empty())
      return;
    try {
      change(work_.id);
    } catch (const std::runtime_error&) {
      changed_[work_.id] = {{{.id = work_.id, .start = {.to = self_}}}};
      erase_readable_turns();
    }
    change(work_.id).needs_timer = true;
    auto& record = change(work_.id).record;
    record.is_cancelled = true;
    draft_.order({.role = letter_role::cancel_task, .to = self_, .waiter = {work_.id}});
    record.outcome = unexpected(
      call_error{call_errc::refused, "an operator has ended the flow halfway, or has deleted its actor"});
    watching_.erase(work_.id);
  }

  void erase_readable_turns() try {
    for (const auto& each : job_.entries->scan(flow_range(self_, work_.id)).entries)
      records_[each.key] = std::nullopt;
  } catch (const std::runtime_error& damage) {
    draft_.log(damage.what(), log_level::error);
  }

  /// Each flow sees the changes of those before it, so two flows cannot both find a lock free.
  void check_conditions() {
    for (const auto id : flow_ids{watching_})
      if (!work_.frames->by_id.contains(id) && !changed_.contains(id))
        load_watcher(id);
    for (bool has_run = true; std::exchange(has_run, false);)
      for (const auto id : flow_ids{watching_})
        has_run = check_conditions_of(id) || has_run;
  }

  /// A flow whose record is damaged cannot be marked as stuck, but must not fail the other turns of its
  /// actor.
  void load_watcher(std::uint64_t id) try {
    loaded_flow flow{read_record(id, *work_.watching.rbegin())};
    if (guard(id, [&] { revive(flow); }))
      keep(std::move(flow));
  } catch (const std::exception& damage) {
    watching_.erase(id);
    draft_.log(
      fmt::format("the conditions of the flow {} cannot be checked: {}", flow_id_text(id), damage.what()),
      log_level::error);
  }

  /// Returns whether the flow has run.
  bool check_conditions_of(std::uint64_t id) {
    std::uint64_t step = 0;
    const bool is_checked = guard(id, [&] {
      loaded_flow& flow = changed_.contains(id) ? changed_.at(id) : work_.frames->by_id.at(id);
      step = flow.due.empty() ? flow.frame->fulfilled(draft_.actor()) : 0;
      if (step != 0 && is_strict_ && !changed_.contains(id))
        revive(flow);
    });
    // After forget(), the conditions have to see the state of a new actor.
    if (draft_.forgets() || (step != 0 && is_full()))
      change(id).is_put_off = true;
    if (!is_checked || step == 0 || is_full())
      return false;
    auto& flow = change(id);
    add_turn(flow, {overdue_sleep(flow) != 0 ? overdue_sleep(flow) : step});
    run_due_turns(flow);
    // A retry has to check the condition again, as another flow may have taken a lock by then.
    if (flow.record.is_stuck())
      records_.erase(flow_key(self_, id, --flow.record.end_turn));
    return true;
  }

  // ---- turns

  /// Two flows that keep waking each other would otherwise never let the job end.
  bool is_full() const { return draft_.is_full() || written_bytes_ >= turn_bytes_max; }

  /// The turn is stored even if it cannot run, so a stuck flow loses no result.
  void add_turn(changed_flow& flow, journal_turn next) {
    next.time_ms = job_.wall_ms;
    records_[flow_key(self_, flow.record.id, flow.record.end_turn++)] = encode(next);
    flow.due.push_back(std::move(next));
  }

  void run_due_turns(changed_flow& flow) {
    while (flow.frame && !flow.due.empty() && !is_full()) {
      auto before = draft_.save();
      if (!guard(flow.record.id, [&] { run_turn(flow); }))
        draft_.restore(std::move(before));
    }
    if (flow.frame && flow.frame->has_condition())
      watching_.insert(flow.record.id);
  }

  void run_turn(changed_flow& flow) {
    auto& record = flow.record;
    auto next = std::move(flow.due.front());
    flow.due.erase(flow.due.begin());
    next.time_ms = job_.wall_ms;
    next.version = job_.of->version;
    next.seed = job_.rng.next();
    const auto first_order = draft_.result.orders.size();
    flow.frame->run(next, draft_);
    draft_.end_turn(first_order);
    if (const auto fits = check_timer_count(work_.own_timers, draft_.result.orders); !fits)
      throw std::length_error{fits.error().text};
    for (auto& order : std::span{draft_.result.orders}.subspan(first_order))
      order.trace = trace_for(record);
    watching_.erase(record.id);
    if (flow.frame->outcome())
      return end(flow);

    auto value = encode(next);
    require_at_most(record.next_turn + 1 - record.first_turn, flow_turns_max, "without again(), the flow",
                    "turns");
    require_at_most(record.bytes + value.size(), journal_bytes_max, "without again(), the flow",
                    "bytes of journal");
    if (flow.frame->has_condition()) {
      work_.lacks_room = flow.is_new && watching_.size() >= watching_flows_max;
      require_at_most(watching_.size() + 1, watching_flows_max, "the actor", "flows with open conditions");
      watching_.insert(record.id);
    }
    record.bytes += value.size();
    written_bytes_ += value.size();
    records_[flow_key(self_, record.id, record.next_turn++)] = std::move(value);
  }

  /// After again(), the first turn waits for the flow's timer. A flow without any wait would otherwise hold
  /// the thread.
  void end(changed_flow& flow) {
    auto& record = flow.record;
    const auto frame = std::exchange(flow.frame, nullptr);
    if (!frame->next_message()) {
      require_at_most(frame->outcome()->value_or("").size(), message_max, "the answer", "bytes");
      record.outcome = frame->outcome();
      return;
    }
    erase_journal(record);
    record.first_turn = record.next_turn = record.end_turn;
    record.first_step = frame->next_step();
    record.bytes = 0;
    add_turn(flow, {0, record.start.table, *frame->next_message()});
    record.is_cancelled = record.is_cancelled && !frame->was_cancelled();
    if (record.is_cancelled)
      add_turn(flow, {cancel_flow});
  }

  /// A signal or a command comes with its own trace, but the flow's steps belong to the trace of its start.
  trace_context trace_for(const flow_record& record) const {
    return record.start.trace.trace_low == job_.message->trace.trace_low ? trace_context{}
                                                                         : record.start.trace;
  }

  // ---- the result

  void erase_journal(const flow_record& record) {
    for (auto turn = record.first_turn; turn < record.end_turn; ++turn)
      records_[flow_key(self_, record.id, turn)] = std::nullopt;
  }

  void set_timer(changed_flow& flow) {
    auto& record = flow.record;
    std::pair<std::uint64_t, std::uint64_t> next{draft_.shard_time_ms(), 0};
    auto& [due_ms, step] = next;
    if (record.is_stuck())
      step = retry_flow;
    else if (!record.outcome && (flow.is_put_off || record.next_turn < record.end_turn))
      step = continue_flow;
    else if (!record.outcome)
      next = flow.frame->next_sleep();
    if (std::exchange(record.alarm, step) == step && !flow.needs_timer)
      return;
    auto& timer = draft_.result.orders.emplace_back(
      flow_timer(self_, {record.id, step}, due_ms - std::min(due_ms, job_.lead_ms)));
    timer.trace = trace_for(record);
    timer.task_id = step == retry_flow ? job_.of->build : 0; // See waits_for_other_build().
  }

  void store(changed_flow& flow) {
    auto& record = flow.record;
    set_timer(flow);
    record.changed_ms = job_.wall_ms;
    record.waits_for = flow.frame && !record.outcome ? flow.frame->waits_for() : "";
    if (flow.is_new)
      work_.outcome = record.outcome.value_or(still_running(record.id));
    if (record.id == work_.id && job_.message->table == flow_table)
      draft_.result.answer = encode(record);
    if (flow.is_new && record.outcome) {
      records_.erase(records_.lower_bound(flow_key(self_, record.id)),
                     records_.lower_bound(flow_key(self_, record.id + 1)));
      return;
    }
    records_[flow_key(self_, record.id)] = record.outcome ? std::nullopt : std::optional{encode(record)};
    if (record.outcome) {
      erase_journal(record);
      record.start.body = std::move(flow.message);
    }
    const bool watches = watching_.contains(record.id);
    work_.changes.push_back(
      {record, watches ? flow_mode::watching : flow_mode::waiting, flow.is_new, flow.was_stuck});
    if (flow.frame && !record.outcome && (watches || work_.frames->memory < actor_frames_bytes_max))
      keep(std::move(flow));
  }

  turn_job& job_;
  flow_work& work_;
  const actor_name& self_;
  turn_draft& draft_;
  bool is_strict_;
  flow_ids watching_; // The flows with an open condition, as of now.
  std::map<std::uint64_t, changed_flow> changed_;
  record_changes records_;
  std::size_t written_bytes_ = 0;
};

} // namespace

std::shared_ptr<flow_work> flow_work::of(const state_record& actor, const turn_job& job) {
  const bool wakes = job.handler == &kind::wakes_flow;
  if ((actor.flows.empty() && !wakes && job.handler->begin_flow == nullptr) ||
      job.handler == job.of->next_page)
    return nullptr;
  auto work = std::make_shared<flow_work>();
  work->id = wakes ? woken_by(*job.message).flow : 0;
  for (const auto& [id, mode] : actor.flows) {
    if (id == work->id)
      work->mode = mode;
    if (mode == flow_mode::watching)
      work->watching.insert(work->watching.end(), id);
  }
  work->own_timers.timers = timers_without_flows(actor);
  return work;
}

expected<void, call_error> check_flow_count(const state_record& actor, const letter& message) {
  if (actor.flows.size() >= actor_flows_max)
    return unexpected(
      call_error{call_errc::overloaded,
                 fmt::format("the actor has {} open flows, which is the limit", actor_flows_max)});
  // Addresses are cheap, so callers without a token must leave room for all others.
  if (message.by && message.by->subject.empty() && actor.flow_guests.size() >= watching_flows_max / 2)
    return unexpected(
      call_error{call_errc::overloaded, "the actor has too many open flows to take one without a token"});
  const auto is_own = [guest = guest_of(message)](const auto& each) { return each.second == guest; };
  if (std::cmp_greater_equal(std::ranges::count_if(actor.flow_guests, is_own), guest_flows_max))
    return unexpected(
      call_error{call_errc::overloaded,
                 fmt::format("this caller has its limit of {} open flows on this actor", guest_flows_max)});
  return {};
}

void run_with_flows(turn_job& job, turn_draft& draft, bool is_strict) {
  flow_turns{job, draft, is_strict}.run();
}

} // namespace troupe::durable

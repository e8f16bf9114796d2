// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_turns.hpp"
#include "actors/durable/flows/abort_orders.hpp"
#include "actors/durable/flows/flow_ownership.hpp"
#include "actors/durable/flows/journal_writes.hpp"
#include "actors/durable/shard/turn_draft.hpp"

#include <fmt/format.h>

#include <ranges>

namespace troupe::durable {
namespace {

/// Beyond this size, an actor only keeps the frames that have open conditions.
constexpr std::size_t actor_frames_bytes_max = 16U << 20U;
/// A job replays so many flows in order to cancel them. The others get their cancellations by their timers.
constexpr std::size_t cancelled_at_once_max = 16;
/// A flow that refuses its call at once only keeps a message of this size, or callers could fill the store.
constexpr std::size_t refused_message_bytes_max = 4'096;

/// This text is stored, and is all that marks such a flow once it is stuck.
constexpr auto halted_text = "its code has crashed the process, or has hung until an operator interrupted it";

bool is_half_full(std::size_t turns, std::size_t bytes) {
  return turns >= flow_turns_max / 2 || bytes >= journal_bytes_max / 2;
}

call_outcome was_cancelled() {
  return unexpected(call_error{call_errc::refused, cancelled{}.what()});
}

/// A mere look at a new or an older state stores that state. That would count as an effect of a refused
/// event, whose next try would then not run.
void drop_unchanged_state(const turn_job& job, turn_result& result) {
  if (result.state && result.orders.empty() && // After forget(), even an equal state has to be written.
      result.state == job.of->save(job.of->make(job.state, job.version).get()))
    result.state.reset();
}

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
    cancel_named_flows();
    if (draft_.result.state)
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
    bool answers = false;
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

  stored_flow read_journal(const flow_record& record) const {
    stored_flow stored{record};
    if (record.has_short_journal())
      return stored;
    for (const auto& each : job_.entries->scan(flow_range(self_, record.id)).entries)
      if (serial_in(each.key) != 0)
        stored.add_turn(each.key, *each.value);
    return stored;
  }

  /// Replays the journal. This must come before the job adds to that journal.
  void revive(loaded_flow& flow) {
    auto stored = read_journal(flow.record);
    auto frame = std::make_shared<flow_frame>(*job_.of, flow.record, is_strict_);
    frame->replay(stored);
    if (!frame->warning().empty())
      draft_.log(fmt::format("in the flow {}, {}", flow_id_text(frame->id), frame->warning()),
                 log_level::warn);
    flow.frame = flow.frame ? flow.frame : std::move(frame);
    take_journal(flow, std::move(stored));
  }

  static void take_journal(loaded_flow& flow, stored_flow stored) {
    flow.due.clear();
    flow.story = {flow.record.first_step};
    flow.message = stored.journal.empty() ? "" : stored.journal.front().body;
    for (auto number = flow.record.first_turn; auto& turn : stored.journal)
      number++ < flow.record.next_turn ? flow.story.add(std::move(turn))
                                       : flow.due.push_back(std::move(turn));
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
    work_.open[work_.id] = flow_mode::waiting;
    flow.record = {work_.id, *job_.message, std::string{job_.handler->answer_table},
                   job_.fingerprint.bytes.empty() ? "" : job_.answers_key, job_.fingerprint};
    flow.record.kept_ms = work_.kept_ms;
    flow.record.is_event = work_.is_event;
    flow.record.start.time_ms = job_.wall_ms;
    flow.message = std::exchange(flow.record.start.body, {});
    flow.frame = std::make_shared<flow_frame>(*job_.of, flow.record, is_strict_);
    add_turn(flow, {0, flow.record.start.table, flow.message});
    run_turn(flow);
    if (work_.is_event && flow.record.outcome && !*flow.record.outcome)
      drop_unchanged_state(job_, draft_.result);
  }

  void wake(const letter& message) {
    const auto step = woken_by(message).step;
    for (const auto id : work_.asked)
      if (is_open(id) && peek(id).start.waiter == message.waiter)
        cancel(id);
    const auto mode = work_.open.find(work_.id);
    if (step == abort_flow || (mode != work_.open.end() && mode->second == flow_mode::deleted))
      return abort();
    if (mode == work_.open.end()) // The result has come after the end of its flow.
      return;
    auto& flow = change(work_.id);
    if (step == cancel_flow && !flow.record.has_code() && !flow.record.is_cancelled)
      throw refused{"the flow has answered already, and only `--force` ends the work that it has left"};
    flow.needs_timer = message.role == letter_role::timer || step == retry_flow;
    if (step == retry_flow)
      flow.record.trouble.clear();
    if (!note_halt(flow) && !work_.trouble.empty())
      make_stuck(flow, work_.trouble);
    if (flow.record.has_code() && !flow.record.is_stuck() && (!flow.frame || is_strict_))
      guard(work_.id, [&] { revive(flow); });
    while (message.is_answer && flow.frame && flow.due.empty() && overdue_sleep(flow) != 0) {
      add_turn(flow, {overdue_sleep(flow)});
      run_due_turns(flow);
    }
    end_loose_step(flow, {step, message.table, message.body});
    if (flow.record.has_code() &&
        (step == cancel_flow ? !std::exchange(flow.record.is_cancelled, true)
                             : step >= flow.record.first_step && step < cancel_flow))
      add_turn(flow,
               message.is_answer ? journal_turn{step, message.table, message.body} : journal_turn{step});
    run_due_turns(flow);
    cancel_named_flows();
    // The state may have changed while the flow was stuck or put off.
    while (watching_.contains(work_.id) && check_conditions_of(work_.id))
      continue;
  }

  /// Returns whether the flow's code has crashed or hung, which makes the flow stuck.
  bool note_halt(changed_flow& flow) {
    if (const auto mode = work_.open.find(flow.record.id);
        mode == work_.open.end() || mode->second != flow_mode::halted)
      return false;
    flow.needs_timer = true;
    make_stuck(flow, halted_text);
    return true;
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

  // ---- cancelling

  bool is_open(std::uint64_t id) const { return work_.open.at(id) != flow_mode::deleted; }

  /// Returns a flow's record without changing that flow. A damaged record is returned as an empty one.
  flow_record peek(std::uint64_t id) const try {
    const auto cached = work_.frames->by_id.find(id);
    return changed_.contains(id)                 ? changed_.at(id).record
           : cached != work_.frames->by_id.end() ? cached->second.record
                                                 : read_record(id);
  } catch (const std::runtime_error&) {
    return {};
  }

  /// Carries out the new orders of turn::cancel_flows(), before any of those flows can go on.
  void cancel_named_flows() {
    for (const auto& orders = draft_.result.orders; next_order_ < orders.size();) {
      if (orders[next_order_++].role != letter_role::cancel_flows)
        continue;
      const auto order = orders[next_order_ - 1]; // NOLINT(performance-unnecessary-copy-*): the vector grows
      std::vector<std::string> keys;
      for (const auto& [id, mode] : work_.open)
        if (!changed_.contains(id) && !work_.frames->by_id.contains(id))
          keys.push_back(flow_key(self_, id));
      job_.entries->load(keys,
                         [](std::size_t) {}); // Each miss runs the job again, so this one stands for all.
      for (const auto& [id, mode] : work_.open)
        if (id != order.waiter.flow && is_open(id) && peek(id).start.table == order.table)
          cancel(id);
    }
  }

  void cancel(std::uint64_t id) {
    const bool is_untouched = !changed_.contains(id);
    auto& flow = change(id);
    if (is_untouched)
      note_halt(flow);
    if (!flow.record.has_code())
      return;
    if (is_untouched && !flow.frame && !flow.record.is_stuck() && revived_++ < cancelled_at_once_max)
      guard(id, [&] { revive(flow); });
    flow.is_put_off = flow.is_put_off || !flow.frame;
    if (!std::exchange(flow.record.is_cancelled, true))
      add_turn(flow, {cancel_flow});
    run_due_turns(flow);
  }

  /// This also ends a flow whose record is damaged, or that its actor has lost through damage.
  void abort() {
    if (!work_.open.contains(work_.id) && job_.entries->scan(flow_range(self_, work_.id, 1)).entries.empty())
      return;
    try {
      if (auto& flow = change(work_.id); flow.record.has_code()) {
        replay_for_abort(flow);
        auto stored = read_journal(flow.record);
        for (auto& order : abort_orders(stored, flow.frame.get()))
          draft_.order(std::move(order));
        take_journal(flow, std::move(stored));
      }
    } catch (const std::runtime_error&) {
      changed_.try_emplace(work_.id, changed_flow{{{.id = work_.id, .start = {.to = self_}}}});
      erase_readable_turns();
    }
    auto& flow = change(work_.id);
    flow.needs_timer = true;
    draft_.order({.role = letter_role::cancel_task, .to = self_, .waiter = {work_.id}});
    const bool has_code = flow.record.has_code();
    if (!flow.record.outcome) {
      flow.record.is_cancelled = true;
      answer(flow, unexpected(
                     uncertain_refusal("an operator has ended the flow halfway, or has deleted its actor")));
    }
    // The steps of earlier rounds are no longer in the journal.
    for (const auto& step : flow.record.loose)
      if (!step.asked_flow.empty() && !step.is_cancelled)
        draft_.order(cancellation_of_ask(self_, {work_.id, step.number}, receiver_in(step.asked_flow)));
    if (has_code)
      end_journal(flow);
    // A compensation may be among these steps, and nobody else would learn that it has not happened.
    for (const auto& step : std::exchange(flow.record.loose, {}))
      if (auto news = news_of(self_, work_.id, step, uncertain_table,
                              "an operator has ended its flow (the step may still happen)"))
        draft_.order(*std::move(news));
    if (const auto mode = work_.open.find(work_.id);
        mode != work_.open.end() && mode->second == flow_mode::deleted)
      flow.record.story = flow.record.start.body = ""; // Only the outcome stays, for the caller.
    watching_.erase(work_.id);
  }

  /// Replays the flow, as only its frame knows which steps nobody has waited for. A flow whose code has
  /// crashed or hung is not replayed.
  void replay_for_abort(changed_flow& flow) {
    if (const auto mode = work_.open.find(work_.id); flow.frame || mode == work_.open.end() ||
                                                     mode->second == flow_mode::halted ||
                                                     flow.record.trouble == halted_text)
      return;
    work_.running = work_.id;
    try {
      revive(flow);
    } catch (...) {
      if (job_.has_missed()) {
        work_.running = 0;
        throw;
      }
      draft_.log(fmt::format("the flow {} is ended without a replay: {}", flow_id_text(work_.id),
                             error_of_exception().text),
                 log_level::warn);
    }
    work_.running = 0;
  }

  void erase_readable_turns() try {
    for (const auto& each : job_.entries->scan(flow_range(self_, work_.id)).entries)
      records_[each.key] = std::nullopt;
  } catch (const std::runtime_error& damage) {
    draft_.log(damage.what(), log_level::error);
  }

  // ---- conditions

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
    if (!watching_.contains(id)) // Another flow has cancelled it.
      return false;
    std::uint64_t step = 0;
    const bool is_checked = guard(id, [&] {
      loaded_flow& flow = changed_.contains(id) ? changed_.at(id) : work_.frames->by_id.at(id);
      step = flow.frame && flow.due.empty() ? flow.frame->fulfilled(draft_.actor()) : 0;
      if (step != 0 && is_strict_ && !changed_.contains(id))
        revive(flow);
    });
    if (step != 0 && is_full())
      change(id).is_put_off = true;
    if (!is_checked || step == 0 || is_full())
      return false;
    auto& flow = change(id);
    const auto own_turn = flow.record.end_turn;
    add_turn(flow, {overdue_sleep(flow) != 0 ? overdue_sleep(flow) : step});
    run_due_turns(flow);
    // A retry has to check the condition again, as another flow may have taken a lock by then.
    if (flow.record.is_stuck() && flow.record.next_turn == own_turn)
      drop_last_turn(flow.record, records_);
    cancel_named_flows();
    return true;
  }

  // ---- turns

  /// Two flows that keep waking each other would otherwise never let the job end.
  bool is_full() const { return draft_.is_full() || written_bytes_ >= turn_bytes_max; }

  /// The turn is stored even if it cannot run, so a stuck flow loses no result.
  void add_turn(changed_flow& flow, journal_turn next) {
    next.time_ms = job_.wall_ms;
    append_turn(flow.record, encode(next), records_);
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
    // The cancellation has come between again() and the next round.
    if (record.is_cancelled && record.next_turn == record.first_turn && !flow.is_new) {
      answer(flow, was_cancelled());
      return end_journal(flow);
    }
    next.time_ms = job_.wall_ms;
    next.version = job_.of->version;
    next.seed = job_.rng.next();
    const auto first_order = draft_.result.orders.size();
    auto& frame = *flow.frame;
    frame.run(next, draft_);
    draft_.end_turn(first_order);
    if (const auto fits = check_timer_count(work_.own_timers, draft_.result.orders); !fits)
      throw std::length_error{fits.error().text};
    const bool is_between_rounds = frame.has_returned() && frame.next_message() && !record.outcome &&
                                   std::ranges::count(flow.due, 0U, &journal_turn::woken_by) == 0;
    const auto next_message = is_between_rounds && !record.is_cancelled ? frame.next_message() : std::nullopt;
    if (next.returns)
      require_at_most(frame.outcome().value_or("").size(), message_max, "the answer", "bytes");
    const bool has_ended = !frame.has_coroutines() && (next.returns || is_between_rounds || record.outcome);
    if (!has_ended)
      store_turn(flow, next);

    // Nothing fails from here on, so the record may change.
    for (auto& order : frame.take_orders())
      draft_.order(std::move(order));
    for (auto& order : std::span{draft_.result.orders}.subspan(first_order))
      order.trace = trace_for(record);
    if ((next.returns || is_between_rounds) && !next_message)
      answer(flow, frame.next_message() ? was_cancelled() : frame.outcome());
    flow.story.add(std::move(next));
    frame.has_condition() && !has_ended ? void(watching_.insert(record.id))
                                        : void(watching_.erase(record.id));
    if (has_ended)
      end_journal(flow);
    // The next round waits for the flow's timer, as a flow without any wait would otherwise hold the thread.
    // While sub-flows of this round still run, it has to share their journal, or to wait for a new one.
    if (next_message && !is_half_full(record.next_turn - record.first_turn, record.bytes))
      add_turn(flow, {0, record.start.table, *next_message});
  }

  void store_turn(changed_flow& flow, const journal_turn& done) {
    auto& record = flow.record;
    auto value = encode(done);
    const auto turns = record.next_turn + 1 - record.first_turn;
    require_at_most(turns, flow_turns_max, "without again(), the flow", "turns");
    require_at_most(record.bytes + value.size(), journal_bytes_max, "without again(), the flow",
                    "bytes of journal");
    work_.lacks_room = flow.is_new && turns == 1 && record.start.from.kind.empty() &&
                       flow.frame->has_condition() && watching_.size() >= watching_flows_max;
    if (work_.lacks_room)
      require_at_most(watching_.size() + 1, watching_flows_max, "the actor", "flows with open conditions");
    if (is_half_full(turns, record.bytes + value.size()) && !is_half_full(turns - 1, record.bytes))
      draft_.log(
        fmt::format("the journal of the flow {} {} is half full, and a full one makes it stuck (let the "
                    "flow call again(), which now waits for the sub-flows to end)",
                    short_name_of(record.start.table), flow_id_text(record.id)),
        log_level::warn);
    record.bytes += value.size();
    written_bytes_ += value.size();
    replace_turn(record, record.next_turn++, std::move(value), records_);
  }

  // ---- the end

  static void answer(changed_flow& flow, call_outcome outcome) {
    flow.record.outcome = std::move(outcome);
    flow.answers = true;
  }

  /// Erases the journal when no code is left to run, at the end of the flow or of a round.
  void end_journal(changed_flow& flow) {
    auto& record = flow.record;
    if (const auto frame = std::exchange(flow.frame, nullptr)) {
      std::ranges::move(flow_ownership{*frame}.loose_steps(), std::back_inserter(record.loose));
      record.first_step = frame->next_step();
    }
    erase_journal(record, records_);
    if (record.outcome)
      tell_story(flow, record);
    for (auto& late : std::exchange(flow.due, {}))
      end_loose_step(flow, std::move(late));
  }

  static void tell_story(const changed_flow& flow, flow_record& to) {
    const bool is_turned_down = flow.is_new && !*to.outcome;
    to.story = encode(flow.story);
    to.start.body = is_turned_down && flow.message.size() > refused_message_bytes_max ? "" : flow.message;
  }

  /// Does nothing unless the step that has woken `late` is loose.
  void end_loose_step(changed_flow& flow, journal_turn late) {
    auto& record = flow.record;
    const auto step = std::ranges::find(record.loose, late.woken_by, &loose_step::number);
    if (step == record.loose.end())
      return;
    if (auto news = news_of(self_, record.id, *step, late.table, late.body))
      draft_.order(*std::move(news));
    record.loose.erase(step);
    if (auto story = decode<flow_story>(record.story)) {
      late.time_ms = job_.wall_ms;
      story->add(std::move(late));
      record.story = encode(*story);
    }
  }

  /// A signal or a command comes with its own trace, but the flow's steps belong to the trace of its start.
  trace_context trace_for(const flow_record& record) const {
    return record.start.trace.trace_low == job_.message->trace.trace_low ? trace_context{}
                                                                         : record.start.trace;
  }

  // ---- the result

  void set_timer(changed_flow& flow) {
    auto& record = flow.record;
    std::pair<std::uint64_t, std::uint64_t> next{draft_.shard_time_ms(), 0};
    auto& [due_ms, step] = next;
    if (record.is_stuck())
      step = retry_flow;
    else if (record.has_code() && (flow.is_put_off || record.next_turn < record.end_turn))
      step = continue_flow;
    else if (record.has_code())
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
    move_long_journal_out(record, records_);
    record.changed_ms = job_.wall_ms;
    record.waits_for = flow.frame                                  ? flow.frame->waits_for()
                       : record.has_code() || record.loose.empty() ? ""
                                                                   : record.loose.front().text;
    if (flow.is_new)
      work_.outcome = record.outcome.value_or(still_running(record.id));
    if (!flow.is_new || !record.has_ended())
      records_[flow_key(self_, record.id)] =
        record.has_ended() ? std::nullopt : std::optional{encode(record)};
    const bool watches = watching_.contains(record.id);
    const auto mode = record.outcome ? (watches ? flow_mode::closing_and_watching : flow_mode::closing)
                                     : (watches ? flow_mode::watching : flow_mode::waiting);
    // Answers and stories are kept for longer than the flow, so they must not have the results of its steps.
    auto journal = std::exchange(record.short_journal, {});
    if (record.id == work_.id && job_.message->table == flow_table)
      draft_.result.answer = encode(record);
    auto& told = work_.changes.emplace_back(
      flow_change{flow.frame ? record : std::move(record), mode, flow.is_new, flow.was_stuck, flow.answers});
    flow.record.short_journal = std::move(journal);
    if (flow.answers && told.record.has_code())
      tell_story(flow, told.record);
    if (flow.frame && (watches || work_.frames->memory < actor_frames_bytes_max))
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
  std::size_t next_order_ = 0; // The first one that cancel_named_flows() has not seen.
  std::size_t revived_ = 0;
};

} // namespace

std::shared_ptr<flow_work> flow_work::of(const state_record& actor, const turn_job& job) {
  const bool wakes = job.handler == &kind::wakes_flow;
  if ((actor.flows.empty() && !wakes && job.handler->begin_flow == nullptr) ||
      job.handler == job.of->next_page)
    return nullptr;
  auto work = std::make_shared<flow_work>();
  work->id = wakes ? woken_by(*job.message).flow : 0;
  work->open = actor.flows;
  for (const auto& [id, mode] : actor.flows)
    if (mode == flow_mode::watching || mode == flow_mode::closing_and_watching)
      work->watching.insert(work->watching.end(), id);
  if (const auto asker = wakes && work->id == 0 ? origin_of(*job.message) : 0; asker != 0)
    for (const auto& [id, origin] : actor.flow_origins)
      if (origin == asker)
        work->asked.insert(id);
  work->own_timers.timers = timers_without_flows(actor);
  return work;
}

void run_with_flows(turn_job& job, turn_draft& draft, bool is_strict) {
  flow_turns{job, draft, is_strict}.run();
}

} // namespace troupe::durable

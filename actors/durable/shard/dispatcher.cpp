// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/dispatcher.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/message.hpp"
#include "actors/durable/flows/flow_count.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

using action = call_request::action;

constexpr auto backlog_text = "too many messages or tasks of actors wait: try again later";
/// How often a stored letter is given to a handler that throws, before it becomes a dead letter.
constexpr std::uint32_t handler_tries = 3;
/// The pause before a failed task runs again doubles with each failure, up to about four minutes.
constexpr std::uint64_t first_task_pause_ms = 250;
constexpr std::uint32_t task_pause_doublings = 10;

bool exceeds_backlog(const shard_data& data, const std::vector<letter>& orders) {
  return std::ranges::any_of(orders, [&](const letter& order) {
    return order.role == letter_role::task ? data.head()->tasks - data.head()->held_tasks >= backlog_max
           : order.role == letter_role::cancel_task
             ? data.tasks().has_backlog(data.clock().time_ms())
             : order.role <= letter_role::question && data.head()->messages >= backlog_max;
  });
}

/// The runtime itself repeats a call until its deadline, so even a short setting keeps the answer for this
/// long. The senders of webhooks repeat theirs for days.
duration repeated_for(const attempt& call, time_point now) {
  if (call.request->is_event)
    return std::chrono::weeks{1};
  return 2 * std::min<duration>(call.deadline - now, call_timeout_max);
}

/// The asker of a dead letter has got a refusal, and must get no second answer if that letter is sent again.
bool awaits_answer(const letter& handled) {
  return handled.role == letter_role::question && !handled.is_answered;
}

bool goes_on(const call_outcome& outcome) {
  return !outcome && outcome.error().code == call_errc::running;
}

bool holds_condition(shard_data& data, const call_request& request, time_point now) {
  if (request.if_match.empty())
    return true;
  const auto& actor = data.actor(actor_key(request.message.to), now)->record;
  if (actor.state.empty() && actor.collections.empty())
    return false;
  const auto tag = state_tag(actor.state);
  return std::ranges::any_of(request.if_match, [&](const auto& each) { return each == tag || each == "*"; });
}

unexpected<call_error> condition_failed() {
  return call_failed(call_errc::state_changed, "the actor does not have the state that the request expects");
}

unexpected<call_error> actor_paused() {
  return call_failed(call_errc::paused, "the actor is paused (`durable resume` lets it go on)");
}

/// Stands for a dead letter in its refusal. A flow would otherwise make a second dead letter with its
/// content.
letter envelope_of(const letter& asked) {
  return {.role = asked.role,
          .to = asked.to,
          .tag = asked.tag,
          .from = asked.from,
          .trace = asked.trace,
          .waiter = asked.waiter};
}

/// No repeat runs an event again once its flow has had an effect. So it goes on like a `send` of its actor.
letter as_sent(letter event) {
  event.from = event.to;
  return event;
}

/// The text of an exception may have secrets, and a flow passes a refusal on to its caller, who may be
/// anybody.
constexpr auto hidden_cause_text = "the log says why";
constexpr auto may_have_happened_text = " (the task may have happened)";

/// `last` is how the last try has ended, or says that no try runs.
call_error refusal_of_given_up(const letter& work, const call_error& last) {
  if (work.is_cancelled && last.is_untouched && work.failures == 0)
    return {call_errc::refused, "it was cancelled before it began"};
  const auto text = work.is_cancelled ? std::string{"it was cancelled"}
                                      : fmt::format("its last try of {} has failed: {}", work.tries_max,
                                                    work.waiter.flow != 0 ? hidden_cause_text : last.text);
  return uncertain_refusal(text + may_have_happened_text);
}

} // namespace

std::string text_of(const actor_name& actor) {
  return fmt::format("{} {}", actor.kind, printable(actor.key));
}

bool dispatcher::is_in_memory(const actor_name& actor) const {
  const auto* const of = find_kind(*kinds_, actor.kind);
  return of != nullptr && !of->is_stored();
}

bool dispatcher::takes(const letter& asked, std::string_view table) const {
  const auto* const of = find_kind(*kinds_, (asked.role == letter_role::task ? asked.to : asked.from).kind);
  return asked.waiter.flow != 0 || (of != nullptr && of->handler_for(table) != nullptr);
}

void dispatcher::drop_memory_actors(time_point unused_since) {
  memory_actors_.erase_if([&](const auto& entry) { return entry.used < unused_since; });
  memory_actors_.shrink_if_sparse();
}

void dispatcher::drop_object(shard_data& data, const actor_name& actor, time_point now) {
  if (is_in_memory(actor))
    memory_actors_.erase(actor_key(actor));
  else
    data.actor(actor_key(actor), now)->record.object = nullptr;
}

// ---- turns

expected<void, call_error> dispatcher::begin_turn(shard_data& data, shared_letter message, bool is_call,
                                                  time_point now, std::optional<turn_job>& job) {
  const auto handler = find_handler(*kinds_, *message);
  if (!handler)
    return unexpected(handler.error());
  const auto& of = *find_kind(*kinds_, message->to.kind);
  auto key = actor_key(message->to);
  auto* entry = of.is_stored() ? data.actor(key, now) : memory_actors_.find(key);
  if (entry == nullptr && memory_actors_.size() >= shard_memory_actors_max)
    return call_failed(call_errc::overloaded,
                       "there are too many actors in memory: try again when some are idle");
  // The turn of an actor in memory cannot be undone. So the backlog is checked before the turn, although the
  // turn may add nothing to it.
  if (is_call && !of.is_stored() &&
      std::max(data.head()->messages, data.head()->tasks - data.head()->held_tasks) >= backlog_max)
    return call_failed(call_errc::overloaded, backlog_text);
  if (entry == nullptr)
    entry = memory_actors_.try_emplace(key).first;
  auto& actor = entry->record;
  if (entry->is_damaged)
    return call_failed(call_errc::failed, damaged_state_text);
  // An older program would drop the fields that it does not know when it saves the state.
  if (!actor.state.empty() && actor.version > of.version)
    return call_failed(
      call_errc::failed,
      fmt::format("its state has version {}, but this program only knows {}", actor.version, of.version));
  if ((*handler)->begin_flow != nullptr && is_call)
    if (auto fits = check_flow_count(actor, *message); !fits)
      return fits;
  entry->used = now;
  entry->pins += of.is_stored() ? 1U : 0U;
  ++actor.turns;
  job = turn_job{std::move(message), &of, *handler, actor.object};
  job->tries_max = is_call ? 1 : handler_tries;
  if (!actor.object || job->tries_max > 1) // Each further try needs a new object.
    job->state = actor.state;
  job->version = actor.version;
  job->wall_ms = data.clock().wall_ms();
  job->lead_ms = data.clock().lead_ms();
  job->rng = random_stream{rng_.next()};
  if (!of.collections.empty())
    job->entries = data.entries().reader_for(actor.collections);
  job->has_backlog = data.head()->messages >= backlog_max / 2;
  job->begun = now;
  job->actor_key = std::move(key);
  add_flows(data, actor, *job);
  return {};
}

void dispatcher::add_flows(shard_data& data, const loaded_actor& actor, turn_job& job) {
  job.flows = flow_work::of(actor, job);
  if (!job.flows)
    return;
  if (job.handler->begin_flow != nullptr)
    job.flows->id = first_flow_id(data.next_serial(), job.message->to) + rng_.below(flow_id_random_values);
  job.flows->frames = data.frames().take(job.actor_key);
  job.state = actor.state; // Undoing the turn of one flow needs a new object.
  if (!job.entries)
    job.entries = data.entries().reader_for({});
}

void dispatcher::end_flows(shard_data& data, turn_job& ended) {
  data.frames().put(ended.actor_key, std::move(ended.flows->frames), ended.begun);
  for (auto& change : ended.flows->changes) {
    auto& flow = change.record;
    const auto result_kept = std::max<duration>(keys_kept_, std::chrono::milliseconds{flow.kept_ms});
    // A flow that answers in its first turn does so like any handler.
    if (change.answers && !change.is_new) {
      // answer_letter() turns a refused `send` into a dead letter, which a cancellation should not leave
      // behind. An actor that has used `ask` needs its answer in any case.
      if (!flow.start.from.kind.empty() && (!flow.is_cancelled || awaits_answer(flow.start)))
        answer_letter(data, flow.start, flow.answer_table, flow.outcome.value());
      if (flow.is_event && !flow.is_cancelled && !flow.outcome.value())
        add_dead_letter(data, as_sent(flow.start), flow.outcome.value().error().text);
      data.keep_result(flow, result_kept);
    }
    if (history_ == duration::zero()) {
      flow.story.clear();
      flow.start.body.clear();
    }
    // Nobody has learnt the id of a flow that answers at once.
    if ((change.answers || flow.has_ended()) && (history_ != duration::zero() || !change.is_new))
      data.keep_story(flow, std::max(history_, result_kept));
  }
}

/// An actor in memory has no pin. If it was dropped as idle while its handler ran, it comes back here.
shard_data::actor_entry& dispatcher::entry_after(shard_data& data, const turn_job& ended, time_point now) {
  auto& entry = ended.of->is_stored() ? data.unpin_actor(ended.actor_key)
                                      : *memory_actors_.try_emplace(ended.actor_key).first;
  entry.used = now;
  return entry;
}

void dispatcher::drop_turn(shard_data& data, const turn_job& ended) {
  if (ended.of->is_stored())
    data.unpin_actor(ended.actor_key);
  if (!ended.answers_key.empty())
    data.unpin_answers(ended.answers_key);
}

void dispatcher::undo_run(shard_data& data, turn_job& missed, time_point now) {
  auto& actor = data.actor(missed.actor_key, now)->record;
  actor.object = nullptr; // The handler may have changed it before the read.
  missed.state = actor.state;
  data.entries().load(missed.entries);
}

/// The objects of the user are swapped and never dropped here, so that their destructors run where the job
/// ends.
dispatcher::call_result dispatcher::end_turn(shard_data& data, shard_data::actor_entry& entry,
                                             turn_job& ended, bool is_call) {
  auto& actor = entry.record;
  const bool in_memory = !ended.of->is_stored();
  actor.object.swap(ended.object);
  if (!ended.result && ended.flows) // The frames that the turn has changed are gone already.
    data.frames().put(ended.actor_key, std::move(ended.flows->frames), ended.begun);
  if (!ended.result && ended.flows && ended.flows->lacks_room)
    ended.result.error().code = call_errc::overloaded;
  if (!ended.result)
    return {unexpected(ended.result.error())};
  auto& result = *ended.result;
  const auto undo_object = [&] { ended.object = std::move(actor.object); };
  auto fits = check_timer_count(actor, result.orders);
  // Only calls are refused for a backlog. A stored letter has no caller who could try again, and if it
  // waited, two shards with full outboxes could wait for each other for ever.
  if (fits && is_call && !in_memory && exceeds_backlog(data, result.orders))
    fits = call_failed(call_errc::overloaded, backlog_text);
  if (!fits) {
    undo_object(); // Undoes the turn: the next one makes the object from the state.
    return {unexpected(std::move(fits.error()))};
  }
  if (result.state == actor.state && (actor.version == ended.of->version || actor.state.empty()))
    result.state.reset();
  const bool has_effect = result.state || !result.orders.empty() || !result.collections.empty() ||
                          (ended.flows && std::ranges::any_of(ended.flows->changes, [](const auto& each) {
                             return !each.is_new || !each.record.has_ended();
                           }));
  const bool is_change = has_effect || (ended.flows && !ended.flows->changes.empty());
  // An actor in memory has no record. Deleting it, or cancelling a timer, would mark one as changed.
  if (in_memory)
    std::erase_if(result.orders, [](const auto& order) {
      return order.role == letter_role::cancel_timer || order.role == letter_role::forget;
    });
  data.apply(entry, ended);
  if (is_change)
    data.forbid_reserve();
  if (ended.flows)
    end_flows(data, ended);
  if (const auto* const outcome = ended.flows && ended.flows->outcome ? &*ended.flows->outcome : nullptr;
      outcome != nullptr && ended.flows->is_event && has_effect && !*outcome && !goes_on(*outcome))
    add_dead_letter(data, as_sent(*ended.message), outcome->error().text);
  if (ended.flows && ended.flows->outcome)
    return {*std::move(ended.flows->outcome), is_change, has_effect};
  if (is_call && ended.handler == &kind::wakes_flow && result.answer.empty())
    return {call_failed(call_errc::not_found, "the actor has no such open flow")};
  return {std::move(result.answer), is_change, has_effect};
}

// ---- calls

bool dispatcher::can_answer(shard_data& data, const attempt& call, time_point now) const {
  const auto& actor = call.request->message.to;
  if (call.request->asks == action::handle && is_in_memory(actor))
    return true;
  // Both records are asked for before either is checked, so that one job loads them both. For a request
  // about a dead letter or a whole kind, the actor is one that does not exist.
  const bool has_answers = data.answers(answers_key(call), now) != nullptr;
  return data.actor(actor_key(actor), now) != nullptr && has_answers;
}

std::optional<dispatcher::call_result> dispatcher::begin_call(shard_data& data, const attempt& call,
                                                              bool has_room, time_point now,
                                                              std::optional<turn_job>& job) {
  const auto& request = *call.request;
  // During an upgrade, only the newer program may open the message. The older handler would not look at its
  // caller.
  if (request.message.by &&
      !find_handler(*kinds_, request.message).map(&kind::handler::is_open).value_or(false))
    return call_result{unexpected(
      call_error{call_errc::unavailable, "the worker that has the actor does not open this message", true})};
  if (!is_in_memory(request.message.to))
    return begin_once(data, call, has_room, now, job);
  // Answers that were kept in memory would be lost in just the crash after which a caller repeats its call.
  if (!request.idempotency_key.empty())
    return call_result{call_failed(call_errc::invalid, key_in_memory_text)};
  if (data.is_paused(request.message.to))
    return call_result{actor_paused()};
  if (!request.if_match.empty())
    return call_result{condition_failed()};
  const auto begun = begin_turn(data, {call.request, &request.message}, true, now, job);
  return begun ? std::nullopt : std::optional{call_result{unexpected(begun.error())}};
}

/// Begins the call unless its answer is recorded already. The answer is stored in the same commit as the
/// turn, so after a crash there are either both or neither, and a repeat never takes effect twice.
std::optional<dispatcher::call_result> dispatcher::begin_once(shard_data& data, const attempt& call,
                                                              bool has_room, time_point now,
                                                              std::optional<turn_job>& job) {
  const auto& request = *call.request;
  auto key = answers_key(call);
  auto& entry = *data.answers(key, now);
  const auto* const handler = find_handler(*kinds_, request.message).value_or(nullptr);
  message_hashes fingerprint;
  if (auto outcome = earlier_outcome(data.clock(), entry, call, handler, fingerprint))
    return call_result{*std::move(outcome)};
  if (data.is_paused(request.message.to) && !aborts_flow(request.message))
    return call_result{actor_paused()};
  const bool is_recorded = handler == nullptr || !handler->is_const || !request.idempotency_key.empty();
  if (!has_room && handler != nullptr && is_recorded)
    return call_result{call_failed(call_errc::no_space, "the disk is full")};
  const auto begun = holds_condition(data, request, now)
                       ? begin_turn(data, {call.request, &request.message}, true, now, job)
                       : condition_failed();
  if (begun) {
    ++entry.pins;
    if (job->flows) {
      job->flows->kept_ms =
        static_cast<std::uint64_t>(repeated_for(call, now) / std::chrono::milliseconds{1});
      job->flows->is_event = request.is_event;
    }
    job->answers_key = std::move(key);
    job->fingerprint = std::move(fingerprint);
    return std::nullopt;
  }
  call_result result{unexpected(begun.error())};
  if (is_recorded)
    keep_answer(data, call, key, entry, std::move(fingerprint), result, now);
  return result;
}

dispatcher::call_result dispatcher::answer_once(shard_data& data, const attempt& call, time_point now,
                                                const std::function<call_outcome()>& carry_out) const {
  const auto& request = *call.request;
  const auto key = answers_key(call);
  auto& entry = *data.answers(key, now);
  message_hashes fingerprint;
  if (auto outcome = earlier_outcome(data.clock(), entry, call,
                                     find_handler(*kinds_, request.message).value_or(nullptr), fingerprint))
    return {*std::move(outcome)};
  call_result result{holds_condition(data, request, now) ? carry_out() : condition_failed()};
  if ((request.asks != action::inspect && request.asks != action::activity) ||
      !request.idempotency_key.empty())
    keep_answer(data, call, key, entry, std::move(fingerprint), result, now);
  return result;
}

dispatcher::call_result dispatcher::end_call(shard_data& data, const attempt& call, turn_job& ended,
                                             time_point now) {
  auto result = end_turn(data, entry_after(data, ended, now), ended, true);
  if (ended.answers_key.empty())
    return result;
  auto& entry = data.unpin_answers(ended.answers_key);
  // A read is not recorded. It may simply run again, as a caller who repeats it has not seen the first
  // answer.
  if (!ended.handler->is_const || !call.request->idempotency_key.empty() || result.is_change)
    keep_answer(data, call, ended.answers_key, entry, std::move(ended.fingerprint), result, now);
  return result;
}

void dispatcher::keep_answer(shard_data& data, const attempt& call, const std::string& key,
                             shard_data::answers_entry& entry, message_hashes fingerprint,
                             call_result& result, time_point now) const {
  // A recorded overload would be returned to every retry with the same idempotency key.
  if (!result.outcome && result.outcome.error().code == call_errc::overloaded)
    return;
  const bool has_key = !call.request->idempotency_key.empty();
  if (!result.outcome && !result.has_effect && has_key && call.request->is_event)
    return;
  entry.record.fingerprint = std::move(fingerprint);
  data.keep_answer(key, entry, has_key ? std::nullopt : std::optional{call.number}, result.outcome,
                   !has_key                  ? answers_kept
                   : goes_on(result.outcome) ? delay_max
                                             : std::max(keys_kept_, repeated_for(call, now)));
  result.is_change = true;
  if (call.request->asks == action::handle)
    data.forbid_reserve();
}

// ---- stored letters

bool dispatcher::can_deliver(shard_data& data, const letter& stored, time_point now) const {
  if (stored.role == letter_role::expiry)
    return data.answers(stored.tag, now) != nullptr;
  return (stored.role != letter_role::timer && is_in_memory(stored.to)) ||
         data.actor(actor_key(stored.to), now) != nullptr;
}

void dispatcher::begin_letter(shard_data& data, const std::string& key, const shared_letter& stored,
                              const std::string& reason, time_point now, std::optional<turn_job>& job) {
  if (stored->role == letter_role::expiry)
    return data.expiry_reached(key, *stored, *data.answers(stored->tag, now));
  auto* const entry = stored->role == letter_role::timer ? data.actor(actor_key(stored->to), now) : nullptr;
  // The timer of a damaged actor is not listed either, but becomes a dead letter.
  if (entry != nullptr && !entry->is_damaged && !lists_timer(entry->record, key, *stored))
    return data.timer_fired(key, *stored, *entry, false);
  // A flow would wait for ever for a dead letter. So it keeps the letter in its journal, and becomes stuck.
  const bool wakes_flow = stored->answers_flow() || stored->table == flow_table;
  const auto begun = reason.empty() || wakes_flow ? begin_turn(data, stored, false, now, job)
                                                  : call_failed(call_errc::failed, reason);
  if (begun && wakes_flow)
    job->flows->trouble = reason;
  if (begun)
    return;
  data.forbid_reserve();
  auto dead = *stored;
  // A timer that cannot reach its handler would make the same dead letter in each period.
  dead.is_stopped = entry != nullptr && dead.period_ms != 0;
  if (entry != nullptr)
    data.timer_fired(key, *stored, *entry, false);
  if (begun.error().code == call_errc::not_found && !dead.is_answered)
    dead.is_answered = refuse_for_answer(data, dead, "its answer cannot be delivered");
  add_dead_letter(data, std::move(dead), begun.error().text);
}

void dispatcher::end_letter(shard_data& data, const std::string& key, turn_job& ended, time_point now) {
  const auto& stored = *ended.message;
  auto& entry = entry_after(data, ended, now);
  data.forbid_reserve();
  // A repeating timer is set again before the turn's orders. The other order would bring back a timer that
  // the handler has cancelled or replaced.
  if (stored.role == letter_role::timer)
    data.timer_fired(key, stored, entry, true);
  if (auto outcome = end_turn(data, entry, ended, false).outcome; !goes_on(outcome))
    answer_letter(data, stored, ended.handler->answer_table, std::move(outcome));
}

void dispatcher::answer_letter(shard_data& data, const letter& handled, std::string_view table,
                               call_outcome outcome) {
  const bool is_question = awaits_answer(handled);
  if (outcome && is_question)
    return_to(data, handled.from, handled, table, *std::move(outcome));
  else if (!outcome && is_question && outcome.error().code == call_errc::refused &&
           takes(handled, refusal_table))
    return_refusal(data, handled.from, handled, outcome.error());
  else if (!outcome) {
    auto dead = handled;
    if (is_question && dead.waiter.flow != 0 && outcome.error().code == call_errc::failed)
      dead.is_answered = refuse(data, envelope_of(dead), fmt::format("it has failed: {}", hidden_cause_text));
    add_dead_letter(data, std::move(dead), outcome.error().text);
  }
}

void dispatcher::end_task(shard_data& data, const std::string& key, const letter& work, call_outcome result) {
  data.forbid_reserve();
  const bool has_thrown = !result && result.error().code == call_errc::failed;
  if (has_thrown && !work.is_cancelled && work.failures + 1 != work.tries_max) {
    auto again = work;
    const auto backoff_ms = first_task_pause_ms << std::min(again.failures++, task_pause_doublings);
    const auto pause_ms = result.error().retry_ms != 0 ? result.error().retry_ms : backoff_ms;
    again.time_ms = data.clock().time_ms() + pause_ms;
    again.reason = result.error().text;
    again.has_place = false; // Tasks that keep failing would otherwise hold all places.
    notes_.push_back(
      {note::level::warn, fmt::format("the task {} of {} runs again in {} ms: {}", short_name_of(work.table),
                                      text_of(work.to), pause_ms, result.error().text)});
    return data.replace_task(key, work, std::move(again));
  }
  data.task_ended(key, work);
  if (work.is_given_up() && (!result || work.waiter.flow == 0))
    return;
  if (has_thrown && !work.is_cancelled)
    notes_.push_back(
      {note::level::warn, fmt::format("the last try of the task {} of {} has failed: {}",
                                      short_name_of(work.table), text_of(work.to), result.error().text)});
  if (has_thrown || (!result && result.error().code == call_errc::paused))
    result = unexpected(refusal_of_given_up(work, result.error()));
  if (result) {
    const auto table = find_kind(*kinds_, work.to.kind)->runner_for(work.table)->result_table;
    if (work.is_given_up())
      return add_dead_letter(data,
                             {.to = work.to,
                              .table = std::string{table},
                              .body = *std::move(result),
                              .from = work.to,
                              .is_answered = true,
                              .is_answer = true,
                              .waiter = work.waiter},
                             fmt::format("an operator has ended the flow {}, but its task {} has happened",
                                         flow_id_text(work.waiter.flow), short_name_of(work.table)));
    // An actor need not take `done`. Sending it anyway would make a dead letter of each such task.
    if (!work.is_answered && (table != done_table || takes(work, table)))
      return_to(data, work.to, work, table, *std::move(result));
  } else if (result.error().code == call_errc::refused && !work.is_answered && takes(work, refusal_table)) {
    return_refusal(data, work.to, work, result.error());
  } else {
    add_dead_letter(data, work, result.error().text);
  }
}

/// Sends the answer to a question, or the result of a task.
void dispatcher::return_to(shard_data& data, const actor_name& asker, const letter& question,
                           std::string_view table, std::string body) {
  data.send({.to = asker,
             .table = std::string{table},
             .body = std::move(body),
             .tag = question.tag,
             .from = question.to,
             .time_ms = data.clock().wall_ms(),
             .trace = question.trace,
             .is_answer = true,
             .waiter = question.waiter});
}

void dispatcher::return_refusal(shard_data& data, const actor_name& asker, const letter& question,
                                const call_error& why) {
  if (question.waiter.flow == 0)
    return return_to(data, asker, question, refusal_table, why.stored());
  return_to(data, asker, question, why.is_uncertain ? uncertain_table : refusal_table,
            question.table.empty() ? why.stored() : why.stored() + '\0' + encode(question));
}

void dispatcher::add_dead_letter(shard_data& data, letter dead, std::string reason) {
  notes_.push_back({note::level::warn, fmt::format("{} for {} is a dead letter: {}",
                                                   short_name_of(dead.table), text_of(dead.to), reason)});
  // Without a refusal, the actor would wait for ever.
  dead.is_answered = dead.is_answered || refuse(data, envelope_of(dead), reason);
  data.add_dead_letter(std::move(dead), std::move(reason));
}

bool dispatcher::refuse_for_answer(shard_data& data, const letter& lost, const std::string& reason) const {
  return lost.is_answer && !is_refusal_table(lost.table) &&
         refuse(data,
                {.role = letter_role::question,
                 .to = lost.from,
                 .tag = lost.tag,
                 .from = lost.to,
                 .waiter = lost.waiter},
                reason + " (what was asked for has happened)", true);
}

bool dispatcher::refuse(shard_data& data, const letter& unanswered, const std::string& reason,
                        bool has_happened) const {
  const bool is_task = unanswered.role == letter_role::task;
  const auto& waiter = is_task ? unanswered.to : unanswered.from;
  if ((!is_task && unanswered.role != letter_role::question) || unanswered.is_answered ||
      !takes(unanswered, refusal_table))
    return false;
  return_refusal(data, waiter, unanswered,
                 {.code = call_errc::refused,
                  .text = is_task ? reason + may_have_happened_text : reason,
                  .is_uncertain = is_task || has_happened});
  return true;
}

} // namespace troupe::durable

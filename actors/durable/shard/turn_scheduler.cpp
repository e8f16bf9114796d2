// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/turn_scheduler.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/shard/operator_requests.hpp"
#include "actors/durable/shard/quarantine.hpp"
#include "actors/durable/shard/task_starter.hpp"

#include <fmt/format.h>

#include <ranges>

namespace troupe::durable {
namespace {

/// Once the next job has so many bytes to write, or so many bytes of answers wait for it, further turns wait.
/// Otherwise both would pile up in memory for as long as a slow commit takes.
constexpr std::size_t job_bytes_max = 4U << 20U;
/// How many calls or letters of each source have their records loaded ahead of their turns.
constexpr std::size_t loaded_ahead_max = 256;
/// Fewer for timers, because after an outage all shards have a backlog of them at the same time. A call then
/// waits for the loads of all shards.
constexpr std::size_t timers_ahead_max = 16;

/// A call steps aside so often before it holds its actor. Other turns could otherwise change or evict what
/// the call reads for ever.
constexpr std::size_t steps_aside_max = 3;

enum turn_origin : std::uint8_t {
  from_aside = waiting_calls::lane_count,
  from_messages,
  from_mailboxes,
  from_timers,
  origin_count
};

attempt_ended failed_attempt(const attempt& call, call_errc code, std::string text) {
  return {call.entry, call.tries, unexpected(call_error{code, std::move(text), true})};
}

attempt_ended late_attempt(const attempt& call) {
  return failed_attempt(call, call_errc::timed_out, "no answer came in time");
}

/// The answers of kinds without a state leave at once, as nothing of them is committed.
void let_out(output_gate& out, const attempt& call, dispatcher::call_result result, bool is_in_memory,
             const trace_context& trace = {}) {
  using enum output_gate::change;
  const bool is_change = result.is_change;
  const auto made = call.request->asks == call_request::action::handle ? of_handler : of_operator;
  attempt_ended answer{call.entry, call.tries, std::move(result.outcome), false, trace};
  if (is_in_memory)
    out.emit(std::move(answer));
  else
    out.hold(std::move(answer), is_change ? made : none);
}

} // namespace

void turn_scheduler::add(attempt call, const dispatcher& rules) {
  const auto& request = *call.request;
  if (!request.idempotency_key.empty())
    call.answers_key = answers_key(call);
  calls_
    .in(request.asks != call_request::action::handle ? waiting_calls::for_operators
        : rules.is_in_memory(request.message.to)     ? waiting_calls::in_memory
                                                     : waiting_calls::stored)
    .push_back(std::move(call));
}

bool turn_scheduler::has_work(const shard_data& data, const dispatcher& rules) const {
  const auto& agenda = data.agenda().window();
  return !calls_.empty() || !inbound_.queue().empty() ||
         std::ranges::any_of(running_, &running_turn::may_resume) ||
         (!agenda.empty() && agenda.begin()->second->time_ms <= data.clock().time_ms()) ||
         std::ranges::any_of(data.parked().list().by_owner, [&](const auto& each) {
           return rules.is_active(data, each.first) && !data.parked().is_put_off(each.first);
         });
}

bool turn_scheduler::is_busy(const actor_name& actor) const {
  std::size_t of_kind = 0;
  for (const auto& each : running_)
    if (const auto& other = each.letter.content->to; other.kind == actor.kind && !each.is_abandoned)
      if (++of_kind >= shard_turns_max || other.key == actor.key)
        return true;
  return false;
}

bool turn_scheduler::has_room(const shard_moment& at) {
  return at.data.unwritten_bytes() < job_bytes_max && at.out.held_bytes() < job_bytes_max;
}

// ---- the next turn

std::optional<turn_job> turn_scheduler::next_turn(const shard_moment& at) {
  // Until its message is received, a turn that still runs keeps all later messages of its sender waiting.
  for (auto& each : running_)
    if (each.is_unreceived() && !each.suspended)
      park(at, each.letter);
  auto job = resume(at);
  if (job)
    return job;
  for (std::size_t idle = 0; !job && idle < origin_count;)
    idle = try_source(at, job) ? 0 : idle + 1;
  if (job) {
    job->id = running_.back().id;
    running_.back().flows = job->flows;
  }
  if (at.is_serving && (!job || (lacks_records_ && !has_asked_)))
    ask_for_records(at);
  return job;
}

bool turn_scheduler::try_source(const shard_moment& at, std::optional<turn_job>& job) {
  source_ = (source_ + 1) % origin_count;
  if (source_ < waiting_calls::lane_count)
    return try_lane(at, static_cast<waiting_calls::lane>(source_), job);
  if (source_ == from_aside)
    return calls_.offer_aside(
      [&](attempt& call) { return !is_busy(call.request->message.to) && try_call(at, call, job); });
  // On a full disk, messages are at most parked. An operator can only remove those that have reached a
  // mailbox.
  if (!at.is_serving || !has_room(at) ||
      (at.is_disk_full && (source_ != from_messages || at.data.parked().list().paused.empty())))
    return false;
  return source_ == from_messages    ? try_messages(at, job)
         : source_ == from_mailboxes ? try_mailboxes(at, job)
                                     : try_timers(at, job);
}

/// Says which records the waiting work needs, so that one job loads them all, and not one job for each turn.
void turn_scheduler::ask_for_records(const shard_moment& at) {
  lacks_records_ = false;
  has_asked_ = true;
  at.data.forget_wants();
  // The first of each source is always asked for, or large records of one source could starve the others.
  const auto ask_for = [&](const auto& entries, const auto& ask) {
    std::size_t count = 0;
    for (const auto& each : entries)
      if ((count > 0 && at.data.wants_enough()) || ++count > loaded_ahead_max || !ask(each))
        return;
  };
  const auto for_call = [&](const attempt& call) {
    at.rules.can_answer(at.data, call, at.now);
    return true;
  };
  const auto for_letter = [&](const letter& stored) {
    if (is_about_place(stored))
      task_starter::can_take_place_message(at, stored);
    else if (at.rules.is_active(at.data, stored.to) || stored.role == letter_role::expiry ||
             aborts_flow(stored))
      at.rules.can_deliver(at.data, stored, at.now);
    return true;
  };
  ask_for(calls_.in(waiting_calls::for_operators), [&](const attempt& call) {
    can_answer_operator(at, call);
    return true;
  });
  ask_for(calls_.in(waiting_calls::stored), for_call);
  std::vector<const attempt*> next_aside;
  for (const auto& [actor, queue] : calls_.aside())
    if (!is_busy(actor))
      next_aside.push_back(&queue.calls.front());
  ask_for(next_aside, [&](const attempt* call) { return for_call(*call); });
  if (at.is_disk_full)
    return;
  ask_for(inbound_.queue(), [&](const auto& message) { return for_letter(*message.content); });
  for (const auto& [id, queue] : at.data.parked().queues())
    ask_for(queue.window(), [&](const auto& entry) { return for_letter(*entry.second); });
  ask_for(at.data.agenda().window() | std::views::take(timers_ahead_max), [&](const auto& entry) {
    return entry.second->time_ms <= at.data.clock().time_ms() && for_letter(*entry.second);
  });
}

// ---- calls

bool turn_scheduler::try_lane(const shard_moment& at, waiting_calls::lane which,
                              std::optional<turn_job>& job) {
  auto& lane = calls_.in(which);
  const auto before = lane.size();
  while (which != waiting_calls::for_operators && !lane.empty()) {
    const auto& actor = lane.front().request->message.to;
    if (!is_busy(actor) && calls_.aside_for(actor) == nullptr)
      break;
    interrupt_for_abort(at, lane.front().request->message);
    set_aside(at, std::move(lane.front()));
    lane.pop_front();
  }
  if (!lane.empty() && try_call(at, lane.front(), job))
    lane.pop_front();
  return lane.size() != before;
}

void turn_scheduler::set_aside(const shard_moment& at, attempt call) {
  const auto& actor = call.request->message.to;
  const auto* const queue = calls_.aside_for(actor);
  if (at.data.is_blocked(actor) &&
      ((queue != nullptr &&
        (queue->calls.size() >= blocked_calls_max || queue->bytes >= blocked_bytes_max)) ||
       calls_.aside_calls() >= 2 * blocked_calls_max || calls_.aside_bytes() >= 2 * blocked_bytes_max))
    return at.out.emit(failed_attempt(call, call_errc::overloaded,
                                      "too many calls wait for a handler of this actor: try again later"));
  calls_.set_aside(std::move(call));
}

/// Begins, answers or fails the call. Returns false if it has to wait for the lease, a record or the store.
bool turn_scheduler::try_call(const shard_moment& at, attempt& call, std::optional<turn_job>& job) {
  const auto request = call.request;
  const bool is_for_handler = request->asks == call_request::action::handle;
  const bool is_in_memory = is_for_handler && at.rules.is_in_memory(request->message.to);
  const auto fail = [&](attempt_ended error) {
    at.out.emit(std::move(error));
    return true;
  };
  if (at.now >= call.deadline)
    return fail(late_attempt(call));
  if (at.data.is_head_damaged())
    return fail(failed_attempt(call, call_errc::unavailable, "the store is damaged: restore a backup"));
  // A kind in memory records no answers, so it cannot tell a repeat from a new call, and might run it twice.
  if (is_in_memory && call.is_doubtful)
    return fail(failed_attempt(call, call_errc::unavailable, "its worker was lost during the call"));
  // No commit checks the epoch for a kind in memory. Only the lease's time keeps two workers from answering
  // for the same actor.
  if (!at.is_serving || !(is_in_memory ? at.is_in_term : has_room(at)))
    return false;
  if (!(is_for_handler ? at.rules.can_answer(at.data, call, at.now) : can_answer_operator(at, call))) {
    lacks_records_ = true;
    return false;
  }
  auto result = is_for_handler ? at.rules.begin_call(at.data, call, !at.is_disk_full, at.now, job)
                               : std::optional{answer_operator(at, *this, call)};
  if (!result) {
    if (const auto& first = call.missed)
      std::tie(job->wall_ms, job->lead_ms, job->rng) = std::tie(first->wall_ms, first->lead_ms, first->rng);
    running_.push_back({++turns_, at.now, {{}, job->message}, std::move(call)});
    return true;
  }
  let_out(at.out, call, *std::move(result), is_in_memory);
  return true;
}

// ---- stored letters

bool turn_scheduler::try_messages(const shard_moment& at, std::optional<turn_job>& job) {
  // The head only has the last serial of each sender, so a crash would lose a suspended message that was
  // passed.
  if (inbound_.queue().empty() || std::ranges::any_of(running_, &running_turn::is_unreceived))
    return false;
  stored_letter next{inbound_.queue().front().id, inbound_.queue().front().content};
  const auto& actor = next.content->to;
  if (is_about_place(*next.content)) { // This needs no turn, so it never waits for an actor.
    if (!task_starter::can_take_place_message(at, *next.content)) {
      lacks_records_ = true;
      return false;
    }
    task_starter::take_place_message(at, *next.content);
    inbound_.received(at.data, next.id);
  } else if (!at.is_disk_full && at.rules.is_active(at.data, actor) && !is_busy(actor) &&
             !at.data.parked().has_one(actor) && !at.suspects.puts_off(at, next.id, *next.content)) {
    if (!try_letter(at, std::move(next), job))
      return false;
  } else if (at.data.parked().is_full(actor)) {
    inbound_.drop_first_sender(*at.data.head());
    return true;
  } else {
    park(at, next);
  }
  inbound_.pop();
  return true;
}

void turn_scheduler::park(const shard_moment& at, stored_letter& message) {
  const auto& actor = message.content->to;
  const bool lacks_kind = !at.rules.has_kind(actor);
  if (lacks_kind && !at.data.parked().has_one(actor))
    at.out.hold(
      note{note::level::warn,
           fmt::format("this program has no kind {}, so the messages for it are kept", actor.kind)});
  message.key =
    at.data.park(*message.content, lacks_kind || at.data.parked().list().paused.contains({actor.kind, {}}));
  inbound_.received(at.data, message.id);
  const auto before = std::exchange(message.id, {id_, serial_in(message.key)});
  at.suspects.moved(at.data, before, message.id);
}

bool turn_scheduler::try_mailboxes(const shard_moment& at, std::optional<turn_job>& job) {
  const auto& parked = at.data.parked();
  const auto& by_owner = parked.list().by_owner;
  for (auto left = by_owner.size(); left > 0; --left) {
    last_mailbox_ = (last_mailbox_ + 1) % by_owner.size();
    const auto& [owner, mailbox] = *std::next(by_owner.begin(), static_cast<std::ptrdiff_t>(last_mailbox_));
    if (!at.rules.is_active(at.data, owner) || is_busy(owner) || parked.is_put_off(owner))
      continue;
    // In the mailbox of a kind, all messages of a busy actor are passed over, so each actor keeps its order.
    const auto& window = parked.queues().at(mailbox.id).window();
    const auto next =
      std::ranges::find_if(window, [&](const auto& each) { return !is_busy(each.second->to); });
    if (next == window.end())
      continue;
    const stored_letter first{{id_, serial_in(next->first)}, next->second, next->first};
    if (at.suspects.puts_off(at, first.id, *first.content)) {
      at.data.put_off_messages(first.content->to); // The later ones must not overtake it.
      return true;
    }
    if (try_letter(at, first, job))
      return true;
  }
  return false;
}

/// A timer stays in the agenda until its turn ends. It does not fire twice, as its actor is busy until then.
bool turn_scheduler::try_timers(const shard_moment& at, std::optional<turn_job>& job) {
  for (const auto& [key, due] : at.data.agenda().window()) {
    if (due->time_ms > at.data.clock().time_ms())
      break;
    if (is_busy(due->to))
      continue;
    stored_letter timer{{id_, serial_in(key)}, due, key};
    if (!at.suspects.puts_off(at, timer.id, *due))
      return try_letter(at, std::move(timer), job);
    at.data.skip_timer(timer.key);
    return true;
  }
  return false;
}

/// Returns false if the letter has to wait for a record, or for its turn in the quarantine.
bool turn_scheduler::try_letter(const shard_moment& at, stored_letter stored, std::optional<turn_job>& job) {
  if (!at.rules.can_deliver(at.data, *stored.content, at.now)) {
    lacks_records_ = true;
    return false;
  }
  if (!at.suspects.admits(at, stored.id, *stored.content))
    return false;
  at.rules.begin_letter(at.data, stored.key, stored.content,
                        quarantine::is_poison(at.data, stored.id)
                          ? fmt::format("it has crashed the process {} times", crashes_max)
                          : "",
                        at.now, job);
  if (job)
    running_.push_back({++turns_, at.now, std::move(stored)});
  else
    letter_handled(at, stored);
  return true;
}

void turn_scheduler::letter_handled(const shard_moment& at, const stored_letter& stored) {
  at.suspects.ended(at, stored.id);
  if (stored.key.empty())
    inbound_.received(at.data, stored.id);
  else if (stored.key.front() == parked_prefix)
    at.data.parked_handled(stored.key);
}

// ---- running turns

void turn_scheduler::end_turn(const shard_moment& at, turn_job& ended) {
  const auto place = std::ranges::find(running_, ended.id, &running_turn::id);
  TROUPE_ASSERT(place != running_.end());
  auto turn = std::move(*place);
  running_.erase(place);
  if (turn.is_reported)
    note_blocked(at);
  if (turn.is_abandoned && !turn.is_dropped)
    dispatcher::drop_turn(at.data, ended);
  if (!turn.counts())
    return;
  if (ended.has_missed())
    return suspend(at, std::move(turn), ended);
  const bool is_in_memory = !ended.of->is_stored();
  if (turn.call) {
    let_out(at.out, *turn.call, at.rules.end_call(at.data, *turn.call, ended, at.now), is_in_memory,
            ended.trace);
  } else {
    at.rules.end_letter(at.data, turn.letter.key, ended, at.now);
    letter_handled(at, turn.letter);
  }
  if (at.now - turn.begun >= slow_after)
    calls_.set_aside_all(is_in_memory ? waiting_calls::in_memory : waiting_calls::stored, ended.message->to);
}

void turn_scheduler::suspend(const shard_moment& at, running_turn turn, turn_job& missed) {
  dispatcher::undo_run(at.data, missed, at.now);
  if (turn.call) {
    auto& first = turn.call->missed;
    first = std::make_shared<attempt::first_run>(
      attempt::first_run{missed.wall_ms, missed.lead_ms, missed.rng, first ? first->misses + 1 : 1});
    // Stepping aside would drop the frames and journals that the job has loaded, and the id of a new flow.
    if (first->misses <= steps_aside_max && !missed.flows &&
        calls_.wait_for_entries(*turn.call, missed.entries))
      return dispatcher::drop_turn(at.data, missed);
  }
  turn.is_reported = false;
  turn.suspended = std::make_shared<turn_job>(std::move(missed));
  running_.push_back(std::move(turn));
}

std::optional<turn_job> turn_scheduler::resume(const shard_moment& at) {
  const auto ready = std::ranges::find_if(running_, &running_turn::may_resume);
  if (ready == running_.end() || !has_room(at))
    return std::nullopt;
  ready->begun = at.now;
  return std::move(*std::exchange(ready->suspended, nullptr));
}

void turn_scheduler::watch(const shard_moment& at) {
  for (auto& each : running_) {
    if (each.suspended)
      continue;
    const auto& message = *each.letter.content;
    if (at.now - each.begun >= blocked_after && !std::exchange(each.is_reported, true))
      at.out.emit(handler_blocked{fmt::format(
        "the handler of {} for {} has blocked for more than a second, and the other messages of that "
        "actor wait (move slow work to a task)",
        text_of(message.to), short_name_of(message.table))});
    if (at.now - each.begun >= stuck_after && !each.call && each.counts() &&
        !std::exchange(each.is_stuck, true))
      at.suspects.record_try(at.data, each.letter.id);
  }
  note_blocked(at);
  // Nothing else would end these calls while their actor is busy, and they would keep their memory.
  for (const auto& late : calls_.take_late(at.now))
    at.out.emit(late_attempt(late));
}

std::set<actor_name> turn_scheduler::blocked_actors() const {
  std::set<actor_name> blocked;
  for (const auto& each : running_)
    if (each.is_reported && !each.is_abandoned)
      blocked.insert(each.letter.content->to);
  return blocked;
}

std::optional<turn_scheduler::turn_in_progress> turn_scheduler::turn_of(const actor_name& actor) const {
  for (const auto& each : running_)
    if (each.letter.content->to == actor && !each.is_abandoned)
      // The record of a dropped turn may never have been committed, so its key says nothing.
      return turn_in_progress{each.letter.content, each.is_dropped ? "" : each.letter.key, each.begun,
                              each.is_stuck};
  return std::nullopt;
}

void turn_scheduler::abandon_turn_of(const shard_moment& at, const actor_name& actor, const char* why) {
  for (auto& each : running_) {
    if (each.letter.content->to == actor && each.is_unreceived())
      park(at, each.letter);
    if (each.letter.content->to == actor)
      halt_flow(at, *each.letter.content);
    if (each.letter.content->to != actor || std::exchange(each.is_abandoned, true))
      continue;
    at.rules.drop_object(at.data, actor, at.now); // The handler goes on changing the old one.
    if (each.is_dropped)
      continue;
    if (each.call) // Callers would repeat the call after `unavailable`, and its handler would hang again.
      at.out.emit(failed_attempt(*each.call, call_errc::failed, why));
    else
      at.suspects.ended(at, each.letter.id);
    if (each.suspended)
      dispatcher::drop_turn(at.data, *each.suspended);
  }
  std::erase_if(running_, [](const running_turn& each) { return each.suspended && each.is_abandoned; });
  note_blocked(at);
}

void turn_scheduler::note_blocked(const shard_moment& at) const {
  std::set<actor_name> blocked;
  std::map<std::string, std::size_t> by_kind;
  for (const auto& actor : blocked_actors())
    blocked.insert(++by_kind[actor.kind] < shard_turns_max ? actor : actor_name{actor.kind, {}});
  at.data.set_blocked(std::move(blocked));
}

bool turn_scheduler::halt_flow(const shard_moment& at, const letter& culprit) const {
  for (const auto& each : running_)
    if (const auto id = each.running_flow(); id != 0 && each.letter.content.get() == &culprit)
      if (auto* const actor = at.data.actor(actor_key(culprit.to), at.now)) {
        at.data.stop_flow(actor_key(culprit.to), *actor, id, flow_mode::halted);
        return true;
      }
  return false;
}

/// An abort would otherwise wait behind the very flow that hangs.
void turn_scheduler::interrupt_for_abort(const shard_moment& at, const letter& command) {
  const auto wanted = woken_by(command);
  if (wanted.step == abort_flow &&
      std::ranges::count(running_, wanted.flow, &running_turn::running_flow) > 0 && at.is_serving &&
      at.data.actor(actor_key(command.to), at.now) != nullptr)
    abandon_turn_of(at, command.to, "an operator has ended a flow that hung during the call");
}

bool turn_scheduler::fail_crashed_call(const shard_moment& at, const letter& culprit) {
  const auto turn = std::ranges::find_if(running_, [&](const running_turn& each) {
    return each.letter.content.get() == &culprit && each.call && each.counts();
  });
  // The call of an actor in memory is never repeated once it may have begun.
  if (turn == running_.end() || at.rules.is_in_memory(culprit.to))
    return false;
  const auto crashed = []() -> call_outcome {
    return unexpected(call_error{call_errc::failed, "its handler has crashed the process"});
  };
  let_out(at.out, *turn->call, at.rules.answer_once(at.data, *turn->call, at.now, crashed), false);
  return true;
}

std::optional<head_record::letter_id> turn_scheduler::id_of(const letter& running) const {
  for (const auto& each : running_)
    if (each.letter.content.get() == &running && !each.call && each.counts())
      return each.letter.id;
  return std::nullopt;
}

void turn_scheduler::reset(const dispatcher& rules, output_gate& out, bool has_lost_lease) {
  for (auto& each : running_) {
    // The turn of a stored actor leaves no trace, so its call is simply repeated.
    if (each.call && each.counts())
      out.emit(attempt_ended{each.call->entry, each.call->tries, std::nullopt,
                             rules.is_in_memory(each.letter.content->to)});
    each.is_dropped = true;
  }
  std::erase_if(running_, [](const running_turn& each) { return each.suspended != nullptr; });
  calls_.end_loading(true);
  if (has_lost_lease)
    for (const auto& call : calls_.take_all())
      out.emit(attempt_ended{call.entry, call.tries, std::nullopt});
  inbound_ = {};
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/operator_requests.hpp"

#include "actors/durable/api/message.hpp"
#include "actors/durable/shard/quarantine.hpp"
#include "actors/durable/shard/task_starter.hpp"
#include "actors/durable/shard/turn_scheduler.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

using request_action = call_request::action;

constexpr auto removed_text = "an operator has removed it";

/// Whether the request has the key of a letter that it may touch. With any other key, it would erase a record
/// that the counts in the head still include.
bool names_letter(const call_request& request) {
  const auto& key = request.message.tag;
  return key.size() > sizeof(std::uint64_t) &&
         (request.asks == request_action::remove_letter
            ? key.front() == task_prefix || key.front() == parked_prefix
            : key.front() == dead_prefix &&
                (request.asks == request_action::resend || request.asks == request_action::discard));
}

/// Sends a dead letter again, or deletes it.
call_outcome end_dead_letter(shard_data& data, const call_request& request, time_point now) {
  auto& entry = *data.letter_at(request.message.tag, now);
  if (entry.is_damaged && request.asks == request_action::resend)
    return call_failed(call_errc::failed, "this dead letter is damaged");
  if (!entry.is_damaged && entry.record.empty())
    return call_failed(call_errc::not_found, "there is no such dead letter");
  if (request.asks == request_action::resend) {
    letter again = entry.record;
    if (again.is_answered && again.answers_flow())
      return call_failed(
        call_errc::refused,
        "it only says how a step of a flow has ended, and no code waits for that (act on it, and delete it)");
    if (again.needs_force() && !request.is_forced)
      return call_failed(
        call_errc::refused,
        "the actor that waited for it has got a refusal, and would get no answer now (--force, or "
        "force=true over HTTP, sends it all the same)");
    auto* const actor =
      std::exchange(again.is_stopped, false) ? data.actor(actor_key(again.to), now) : nullptr;
    const bool restarts = actor != nullptr && !actor->is_damaged &&
                          timers_without_flows(actor->record).size() < timers_max &&
                          !actor->record.timers.contains(again.tag);
    again.time_ms =
      restarts || again.role == letter_role::task ? data.clock().time_ms() : data.clock().wall_ms();
    again.failures = 0;
    if (again.role != letter_role::task) // A flow that begins anew must not repeat the ids of its tasks.
      again.task_id = 0;
    again.reason.clear();
    again.trace = request.message.trace;
    if (restarts) {
      data.restart_timer(*actor, std::move(again));
    } else {
      // The actor no longer has this timer and would ignore it, so it comes back as a message.
      if (again.role == letter_role::timer)
        again.role = letter_role::message;
      data.send(std::move(again));
    }
  }
  data.erase_dead(request.message.tag, entry);
  return {};
}

call_outcome inspect_actor(const shard_moment& at, const actor_name& actor,
                           const shard_data::actor_entry& entry) {
  if (at.rules.is_in_memory(actor))
    return encode(state_record{});
  if (entry.is_damaged)
    return call_failed(call_errc::failed, damaged_state_text);
  state_record shown = entry.record;
  for (auto& [name, timer] : shown.timers) // Operators compare these times with the wall clock.
    timer.due_ms -= std::min(timer.due_ms, at.data.clock().lead_ms());
  return encode(shown);
}

activity_record activity_of(const shard_moment& at, const turn_scheduler& turns, const actor_name& actor,
                            const state_record& stored) {
  const auto& paused = at.data.parked().list().paused;
  activity_record found{paused.contains(actor), paused.contains({actor.kind, {}}), at.data.clock().lead_ms()};
  for (const auto& [name, timer] : stored.timers)
    if (!is_flow_timer(name))
      found.timers.push_back(timed_key(agenda_prefix, timer.due_ms, timer.serial));
  for (const auto& [key, work] : at.tasks.started())
    if (work->to == actor)
      found.started_tasks.push_back(key);
  found.mailbox = at.data.parked().prefix_for(actor);
  found.put_off_until_ms = at.suspects.put_off_until_ms(at.data, actor);
  if (const auto turn = turns.turn_of(actor)) {
    found.turn_table = turn->message->table;
    // The timer of a flow is not listed, so its turn shows like a call, which an operator can interrupt.
    found.turn_key = turn->message->table == flow_table ? "" : turn->key;
    found.turn_age_ms = static_cast<std::uint64_t>((at.now - turn->begun) / std::chrono::milliseconds{1});
  }
  return found;
}

/// Spares the places of the `open` flows, whose callers still have to get their outcomes.
void erase_stories(shard_data& data, const actor_name& actor, const open_flows& open) {
  if (data.head()->story_sweep_at_ms == 0)
    return;
  std::uint64_t from = 0;
  const auto erase_until = [&](std::uint64_t id) {
    data.erase_in_background({story_key(actor, std::exchange(from, id + 1)), story_key(actor, id), 0});
  };
  for (const auto& [id, mode] : open)
    erase_until(id);
  erase_until(first_flow_id(data.next_serial(), actor));
}

/// A turn that has begun has the state from before the deletion, so it would bring that state back.
void delete_actor(const shard_moment& at, turn_scheduler& turns, const actor_name& actor) {
  const auto turn = turns.turn_of(actor);
  turns.abandon_turn_of(at, actor, "the actor was deleted during the call");
  // A message stays in its mailbox, and goes to the new actor. But one that is stuck would block that, too.
  if (turn && turn->is_stuck && turn->key.starts_with(parked_prefix)) {
    at.rules.add_dead_letter(at.data, *turn->message, "its actor was deleted while its handler was stuck");
    at.data.parked_handled(turn->key);
  }
  at.rules.drop_object(at.data, actor, at.now);
  const auto key = actor_key(actor);
  auto& entry = *at.data.actor(key, at.now);
  at.data.forget(key, entry);
  erase_stories(at.data, actor, entry.record.flows);
  for (const auto& [id, mode] : entry.record.flows)
    at.data.stop_flow(key, entry, id, flow_mode::deleted);
}

call_outcome set_pause(const shard_moment& at, const actor_name& name, bool is_paused) {
  const auto& paused = at.data.parked().list().paused;
  if (!is_paused && name.key.empty())
    at.data.resume_fill(name.kind);
  if (!is_paused)
    at.suspects.hurry(at.data, name);
  if (paused.contains(name) == is_paused)
    return {};
  // A whole kind can always be paused, as that is the way out when this limit is reached.
  if (is_paused && !name.key.empty() && paused.size() >= shard_pauses_max)
    return call_failed(
      call_errc::refused,
      fmt::format("{} actors of its shard are paused already (pause their kind instead)", shard_pauses_max));
  at.data.set_paused(name, is_paused);
  at.tasks.recall_paused(at);
  return {};
}

call_outcome remove_timer(const shard_moment& at, turn_scheduler& turns, const letter& named) {
  const auto key = actor_key(named.to);
  if (!at.data.actor(key, at.now)->record.timers.contains(named.tag))
    return call_failed(call_errc::not_found, "the actor has no such timer");
  if (is_flow_timer(named.tag))
    return call_failed(call_errc::refused,
                       "a flow would wait for this timer for ever (use `durable flows cancel`)");
  if (const auto turn = turns.turn_of(named.to);
      turn && turn->message->role == letter_role::timer && turn->message->tag == named.tag)
    turns.abandon_turn_of(at, named.to, removed_text);
  at.data.remove_timer(key, *at.data.actor(key, at.now), named.tag);
  return {};
}

call_outcome remove_letter(const shard_moment& at, turn_scheduler& turns, const call_request& request) {
  const auto& actor = request.message.to;
  const auto& key = request.message.tag;
  const letter removed = at.data.letter_at(key, at.now)->record;
  if (removed.table.empty() || removed.to != actor)
    return call_failed(call_errc::not_found, "the actor has no such task or message");
  if (removed.answers_flow() && is_refusal_table(removed.table) && !request.is_forced)
    return call_failed(
      call_errc::not_found,
      "this refusal is part of a flow, which would wait for it for ever (use `durable flows cancel`)");
  if (removed.table == flow_table && !request.is_forced)
    return call_failed(call_errc::not_found,
                       "this is the cancellation of a flow, and nobody would send it again");
  if (key.front() == task_prefix) {
    at.tasks.remove(at, key, removed, request.is_forced);
  } else {
    if (const auto turn = turns.turn_of(actor); turn && turn->key == key)
      turns.abandon_turn_of(at, actor, removed_text);
    at.suspects.ended(at, {at.suspects.shard(), serial_in(key)});
    at.data.parked_handled(key);
  }
  if (!request.is_forced || removed.from != actor)
    at.rules.refuse(at.data, removed, removed_text);
  if (!request.is_forced)
    at.rules.refuse_for_answer(at.data, removed, "an operator has removed the answer");
  return {};
}

call_outcome carry_out_request(const shard_moment& at, turn_scheduler& turns, const call_request& request) {
  const auto& actor = request.message.to;
  const auto& entry = *at.data.actor(actor_key(actor), at.now);
  switch (request.asks) {
  case request_action::inspect:
    return inspect_actor(at, actor, entry);
  case request_action::activity:
    return encode(activity_of(at, turns, actor, entry.record));
  case request_action::forget:
    delete_actor(at, turns, actor);
    return encode(state_record{});
  case request_action::pause:
    return set_pause(at, actor, true);
  case request_action::resume:
    return set_pause(at, actor, false);
  case request_action::interrupt:
    if (!turns.turn_of(actor))
      return call_failed(call_errc::not_found, "no handler of the actor is running");
    turns.abandon_turn_of(at, actor, "an operator has interrupted the call");
    return {};
  case request_action::remove_timer:
    return remove_timer(at, turns, request.message);
  default:
    break;
  }
  if (!names_letter(request))
    return call_failed(call_errc::not_found, "this worker knows no such request");
  return request.asks == request_action::remove_letter ? remove_letter(at, turns, request)
                                                       : end_dead_letter(at.data, request, at.now);
}

} // namespace

bool can_answer_operator(const shard_moment& at, const attempt& call) {
  const bool has_others = at.rules.can_answer(at.data, call, at.now);
  if (!names_letter(*call.request))
    return has_others;
  const auto* const named = at.data.letter_at(call.request->message.tag, at.now);
  return named != nullptr &&
         (!named->record.is_stopped || at.data.actor(actor_key(named->record.to), at.now) != nullptr) &&
         has_others;
}

dispatcher::call_result answer_operator(const shard_moment& at, turn_scheduler& turns, const attempt& call) {
  return at.rules.answer_once(at.data, call, at.now,
                              [&] { return carry_out_request(at, turns, *call.request); });
}

} // namespace troupe::durable

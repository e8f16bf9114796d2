// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_watches.hpp"
#include "actors/durable/shard/repeated_calls.hpp"

namespace troupe::durable {
namespace {

bool has_no_answer(const state_record& actor, std::uint64_t flow) {
  const auto open = actor.flows.find(flow);
  return open != actor.flows.end() && open->second < flow_mode::closing;
}

/// The release 0.4.0 has kept the numbers of an ended flow's turns, so that flow would seem to have code.
std::string without_turns(const std::string& stored) {
  auto record = decode<flow_record>(stored);
  if (record)
    record->first_turn = record->next_turn = record->end_turn;
  return record ? encode(*record) : stored;
}

} // namespace

void flow_watches::serve(const shard_moment& at) {
  for (const auto& [id, record] : at.data.take_ended_flows())
    while (const auto woken = waiting_.extract(id))
      at.out.hold(attempt_ended{woken.mapped().entry, woken.mapped().tries, record});
  constexpr std::size_t loading_max = 32;
  if (at.is_serving)
    for (auto& call : std::exchange(due_, {}))
      if (due_.size() >= loading_max || at.out.held_bytes() >= turn_bytes_max || !try_answer(at, call))
        due_.push_back(std::move(call));
}

/// Returns false if the call has to wait for the store.
bool flow_watches::try_answer(const shard_moment& at, const attempt& call) {
  const auto& asked = call.request->message;
  const auto id = flow_id_in(asked.tag);
  const auto answer = [&](call_outcome outcome) {
    at.out.hold(attempt_ended{call.entry, call.tries, std::move(outcome)});
    return true;
  };
  const auto* const actor = at.data.actor(actor_key(asked.to), at.now);
  if (actor != nullptr && has_no_answer(actor->record, id)) {
    if (call.request->asks == call_request::action::read_flow)
      return answer(still_running(id));
    waiting_.emplace(id, call);
    return true;
  }
  const auto* kept = at.data.answers(story_key(asked.to, id), at.now);
  const bool is_former = actor != nullptr && kept != nullptr && kept->record.empty() && !kept->is_damaged;
  if (is_former)
    kept = at.data.answers(former_story_key(asked.to, id), at.now);
  if (actor == nullptr || kept == nullptr)
    return false;
  // A story counts until a sweep has erased it, as lists have it for that long.
  if (!kept->record.empty())
    return answer(is_former ? kept->record.answers.at(0).map(without_turns) : kept->record.answers.at(0));
  return answer(
    actor->is_damaged || kept->is_damaged
      ? call_failed(call_errc::failed, "the flow is damaged: restore a backup")
      : call_failed(call_errc::not_found, "the actor has no such flow, or the flow's result has expired"));
}

void flow_watches::end_old(const shard_moment& at) {
  const auto ends = [&](const attempt& call) {
    if (at.now >= call.deadline)
      at.out.emit(
        attempt_ended{call.entry, call.tries, call_failed(call_errc::timed_out, "no answer came in time")});
    return at.now >= call.deadline;
  };
  std::erase_if(due_, ends);
  std::erase_if(waiting_, [&](const auto& each) { return ends(each.second); });
}

void flow_watches::reset(output_gate& out) {
  for (auto& [id, call] : std::exchange(waiting_, {}))
    due_.push_back(std::move(call));
  for (const auto& call : std::exchange(due_, {}))
    out.emit(attempt_ended{call.entry, call.tries, std::nullopt});
}

} // namespace troupe::durable

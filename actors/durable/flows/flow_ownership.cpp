// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_ownership.hpp"

#include <fmt/format.h>

namespace troupe::durable {

// ---- waits

void flow_ownership::enter(const wait& begun) {
  if (!frame_.is_running())
    return;
  for (auto* const each : begun.slots) {
    each->is_needed = true;
    if (each->owner->is_done && !each->is_done && each->number != 0)
      (each->owner = begun.own)->owned.push_back(each);
  }
  if (begun.own->may_not_pause && !begun.own->cleans_up() && !begun.is_met() &&
      std::ranges::any_of(begun.slots, &flow_slot::can_be_cut_short))
    frame_.fail(
      "it was cancelled, but waits for another sleep or condition (let troupe::cancelled pass; if the wait "
      "is part of a cleanup, write `const auto cleanup = flow.cleanup();` before it)");
  cancel_work_of(begun);
}

void flow_ownership::leave(const wait& ended) {
  auto& own = *ended.own;
  bool is_delivered = !ended.is_met();
  bool is_passed_on = false;
  for (auto* const each : ended.slots) {
    if (!each->has_ended())
      continue;
    own.cancels_asks = own.cancels_asks && !each->refusal;
    if (!ended.is_interruptible() || !each->was_cancelled)
      continue;
    is_passed_on = true;
    // After a cancelled ask or task, the next pause still throws. A loop that catches refusals then ends
    // there.
    is_delivered = is_delivered || each->number == 0 || each->is_pause;
  }
  // any() throws no other refusal, so it has to throw this one itself.
  const bool throws = !ended.is_met() || (is_passed_on && !ended.needs_all);
  if (is_delivered) {
    for (auto* const each : ended.slots)
      if (frame_.turn_->owns_steps && each->can_be_cut_short() && each->owner->must_cancel) {
        each->was_cancelled = true;
        cancel(*each);
      }
    own.must_cancel = own.cancels_asks = false;
    own.was_cancelled = true;
    own.may_not_pause = frame_.turn_->owns_steps;
  }
  if (throws)
    throw cancelled{};
}

// ---- cancelling

void flow_ownership::cancel(flow_slot& step) {
  if (!frame_.is_running() || step.is_done || step.is_cancelled)
    return;
  if (step.number == 0) {
    step.is_cancelled = true;
    return cancel_coroutines(&step);
  }
  const auto place = frame_.open_.find(step.number);
  const auto& begun = place->second.step;
  if (begun.sort == step_sort::ask && !begun.asks_flow)
    return;
  step.is_cancelled = true;
  frame_.cancelled_.push_back(step.number);
  if (frame_.draft_ != nullptr && !step.is_pause)
    frame_.orders_.push_back(
      begun.asks_flow
        ? cancellation_of_ask(frame_.self, {frame_.id, step.number}, receiver_in(begun.subject))
        : letter{.role = letter_role::cancel_task, .to = frame_.self, .waiter = {frame_.id, step.number}});
  if (!step.is_pause) // Its answer says what has become of it.
    return;
  step.is_done = true;
  step.refusal =
    std::make_exception_ptr(step.was_cancelled ? cancelled{} : cancelled{"the step was cancelled"});
  frame_.conditions_.erase(step.number);
  frame_.sleeps_.erase({begun.due_ms, step.number});
  frame_.open_.erase(place);
}

void flow_ownership::cancel_coroutines(const flow_slot* below) {
  for (auto* const each : frame_.coroutines_) {
    const auto* above = each;
    while (above != nullptr && above != below && !above->is_cleanup)
      above = above->owner;
    if (above == below && !each->may_not_pause && !std::exchange(each->must_cancel, true))
      each->cancels_asks = true;
  }
  for (const auto* const each : frame_.waits_)
    cancel_work_of(*each);
}

/// A step that a cancelled sub-flow has only borrowed stays with its owner.
void flow_ownership::cancel_work_of(const wait& interrupted) {
  const auto& own = *interrupted.own;
  if (!frame_.turn_->owns_steps || !own.knows_of_cancellation() || own.cleans_up())
    return;
  for (auto* const each : interrupted.slots)
    if (each->may_cancel && !each->is_done && !each->is_cleanup &&
        (each->asks_flow ? own.cancels_asks && each->owner->must_cancel
                         : each->owner->knows_of_cancellation())) {
      each->was_cancelled = true;
      cancel(*each);
    }
}

// ---- the end of an owner

void flow_ownership::release(flow_slot& coroutine) {
  if (!frame_.is_running())
    return;
  for (auto* const each : std::exchange(coroutine.owned, {}))
    if (!frame_.turn_->owns_steps) // Under the former rules, a step has lasted until the end of its flow.
      frame_.outer_->owned.push_back(each);
    else if (each->is_done)
      report(*each);
    else if (!each->goes_on_alone())
      cancel(*each);
  if (coroutine.owner != nullptr && coroutine.owner->is_done)
    report(coroutine);
}

/// A sub-flow that ends in a refusal has dealt with its own tasks. One that was cancelled is expected to.
void flow_ownership::note_refusal(flow_slot& coroutine, const std::string& why) {
  coroutine.news = nullptr;
  if (!coroutine.is_cancelled && !coroutine.knows_of_cancellation())
    coroutine.news = std::make_unique<letter>(
      news_of(frame_.self, frame_.id, {0, false, "a sub-flow"}, refusal_table, why).value());
}

void flow_ownership::note_news(flow_slot& slot, const journal_step& step, const journal_turn& next) {
  const bool is_work = step.sort == step_sort::task || step.asks_flow;
  // A cancelled sub-flow may pass the result on, although nobody waits for that sub-flow any more.
  if (is_work && !slot.refusal && !slot.goes_on_alone() && !slot.owner->is_done)
    for (auto* above = slot.owner; above != nullptr; above = above->owner)
      if (above->is_cancelled && !above->is_done)
        above->news = std::make_unique<letter>(
          news_of(frame_.self, frame_.id, {slot.number, true, step.text()}, next.table, next.body).value());
  if (slot.is_cancelled ? !is_work : !slot.refusal)
    return;
  if (auto news =
        news_of(frame_.self, frame_.id, {slot.number, slot.is_cancelled, step.text()}, next.table, next.body))
    slot.news = std::make_unique<letter>(*std::move(news));
  if (slot.owner->is_done)
    report(slot);
}

void flow_ownership::report(flow_slot& step) {
  if (step.owes_news() && frame_.draft_ != nullptr)
    frame_.orders_.push_back(std::move(*step.news));
  step.news = nullptr;
}

std::vector<letter> flow_ownership::owed_news() const {
  std::vector<letter> owed;
  for (const auto& each : frame_.slots_)
    if (each.owes_news())
      owed.push_back(*each.news);
  return owed;
}

std::vector<loose_step> flow_ownership::loose_steps() const {
  std::vector<loose_step> loose;
  for (const auto& [number, each] : frame_.open_)
    if (const auto& slot = *each.slot; slot.is_cancelled
                                         ? each.step.sort == step_sort::task || slot.asks_flow
                                         : each.step.sort <= step_sort::task && slot.goes_on_alone())
      loose.push_back({number, slot.is_cancelled, each.step.text(), slot.asks_flow ? each.step.subject : ""});
  return loose;
}

std::optional<letter> news_of(const actor_name& actor, std::uint64_t flow, const loose_step& step,
                              std::string_view table, std::string_view body) {
  if (step.is_cancelled == is_refusal_table(table))
    return std::nullopt;
  const auto error = step.is_cancelled ? body : error_in(body);
  auto refused =
    error.size() < body.size() ? decode<letter>(std::string{body.substr(error.size() + 1)}) : std::nullopt;
  // A step that may have happened keeps its number, so that only --force sends it again.
  if (refused && table == refusal_table)
    refused->waiter.step = 0;
  auto dead = refused.value_or(letter{.to = actor,
                                      .table = std::string{table},
                                      .body = std::string{body},
                                      .from = actor,
                                      .is_answer = true,
                                      .waiter = {flow, step.number}});
  dead.is_answered = true;
  return letter{.role = letter_role::dead_letter,
                .to = actor,
                .body = encode(dead),
                .reason = step.is_cancelled
                            ? fmt::format("the flow {} has cancelled `{}`, but that has happened",
                                          flow_id_text(flow), step.text)
                            : fmt::format("the flow {} has not waited for `{}`, which was refused: {}",
                                          flow_id_text(flow), step.text, reason_in(body))};
}

} // namespace troupe::durable

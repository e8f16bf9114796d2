// SPDX-License-Identifier: BSD-3-Clause
// Decides when a step of a frame is cancelled, and who learns of its end
// (docs/decisions/0069-flows-own-their-steps.md). All of that follows from the flow's code, so a replay comes
// to the same decisions, and only gives no orders. The frame has all the state, and makes this object
// whenever it needs one.
#pragma once

#include "actors/durable/flows/flow_frame.hpp"

namespace troupe::durable {

class flow_ownership {
public:
  using wait = flow_frame::wait;

  explicit flow_ownership(flow_frame& frame) : frame_(frame) {}

  void enter(const wait& begun);
  /// Throws if a cancellation has ended the wait.
  void leave(const wait& ended);

  void cancel(flow_slot& step);
  /// Cancels a sub-flow with those that it has begun, or all coroutines for null. A cleanup among them goes
  /// on.
  void cancel_coroutines(const flow_slot* below);

  /// Call this when a coroutine has ended.
  void release(flow_slot& coroutine);
  /// Call this before, if that end is a refusal.
  void note_refusal(flow_slot& coroutine, const std::string& why);
  /// Call this when a step has ended.
  void note_news(flow_slot& slot, const journal_step& step, const journal_turn& next);
  /// Returns the open steps that are still of interest once no coroutine is left.
  std::vector<loose_step> loose_steps() const;
  /// Returns the dead letters that release() would order later. An abort has to order them itself, as the
  /// flow's coroutines then never end.
  std::vector<letter> owed_news() const;

private:
  void cancel_work_of(const wait& interrupted);
  void report(flow_slot& step);

  flow_frame& frame_;
};

/// Returns the order for the dead letter of a loose step, or nullopt if the step has ended as expected.
std::optional<letter> news_of(const actor_name& actor, std::uint64_t flow, const loose_step& step,
                              std::string_view table, std::string_view body);

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// A letter is anything that is on its way to a durable actor: the message of a call, a message of another
// actor, a timer or a task. One type serves for all, so that they share the code that stores and delivers
// them. Letters are plain values, which any thread may own.
#pragma once

#include "actors/durable/api/caller.hpp"
#include "messages/types/trace_context.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace troupe::durable {

struct actor_name {
  std::string kind;
  std::string key;
  friend auto operator<=>(const actor_name&, const actor_name&) = default;
};

/// What a letter is for. The numbers are stored, so they must never change.
enum class letter_role : std::uint8_t {
  message = 0,
  question = 1, ///< A message whose answer goes back to the sender.
  timer = 2,
  task = 3,
  expiry = 4, ///< The runtime's timer that erases kept answers. `tag` is the key of their record.
  // The rest are orders that a turn gives to its shard. They are never stored.
  cancel_timer = 5,
  forget = 6,
  cancel_task = 7,
  cancel_flows = 8, ///< `table` names the flows, and `waiter` the one that is spared.
  dead_letter = 9,  ///< `body` is the encoded letter.
};

/// One step of one flow. A `flow` of 0 stands for none.
struct flow_step {
  std::uint64_t flow = 0;
  std::uint64_t step = 0;
  friend bool operator==(const flow_step&, const flow_step&) = default;
};

/// At most `places` tasks with this name run at the same time, in the whole cluster.
struct task_limit {
  std::string name = {};
  std::uint32_t places = 0;
};

struct letter {
  letter_role role = letter_role::message;
  actor_name to = {};
  std::string table = {}; ///< The name of the table that `body` encodes, with its namespace.
  std::string body = {};
  std::string tag = {}; ///< The name of a timer, or a text that the sender gets back with the answer.
  actor_name from = {}; ///< Empty for a call from outside.
  /// Milliseconds since 1970: when a message was sent, when a timer or a task is due, or when the letter
  /// became a dead letter.
  std::uint64_t time_ms = 0;
  std::uint64_t period_ms = 0; ///< The period of a repeating timer, and otherwise 0.
  std::uint64_t task_id = 0;   ///< The message of a flow has one, too, from which those of its tasks follow.
  std::uint32_t failures = 0;  ///< How many runs of a task have thrown.
  std::string reason = {}; ///< Why the letter became a dead letter, or why the last run of a task has failed.
  trace_context trace = {};
  /// The actor that waited for this question or task has got a refusal, and so must get no answer.
  bool is_answered = false;
  /// This dead letter is a repeating timer that has stopped. Sending it again starts the timer again.
  bool is_stopped = false;
  std::uint64_t limit_ms = 0;    ///< The time limit of a task, or 0 if it has none.
  std::uint64_t deadline_ms = 0; ///< When that limit is reached, by the time of the task's shard.
  bool is_answer = false;        ///< This message ends a question or a task of its receiver.
  flow_step waiter = {}; ///< The step that waits for the end of this question or task, or for this answer.
  std::shared_ptr<const caller> by = nullptr; ///< Null unless this is a call on the public port.
  std::uint32_t tries_max = 0;                ///< That of a task, or 0 if it is tried for ever.
  bool has_place = false;                     ///< The task holds a place in its limit.
  bool is_cancelled = false; ///< The task begins no further try, and only waits for the end of one that runs.
  task_limit at_once = {};

  const caller& who() const { return by ? *by : caller::none(); }
  /// Whether somebody has acted on the refusal of this dead letter. With the step 0, nobody has waited.
  bool needs_force() const { return is_answered && (waiter.flow == 0 || waiter.step != 0); }
  /// Whether this task has ended for its actor, and only stays until its last try returns.
  bool is_given_up() const { return is_cancelled && is_answered; }
  bool answers_flow() const { return is_answer && waiter.flow != 0; }
};

} // namespace troupe::durable

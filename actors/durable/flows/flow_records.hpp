// SPDX-License-Identifier: BSD-3-Clause
// How flows are stored (docs/protocols/durable.md, "Flows"). An open flow has one flow_record, and behind it
// one record for each turn of its journal, so that one scan reads it all. The functions are pure.
#pragma once

#include "actors/durable/store/records.hpp"

namespace troupe::durable {

constexpr char flow_prefix = 'f';

/// Returns how the keys of an actor's flows begin. With an empty key, it covers the whole kind.
std::string flows_prefix(const actor_name& actor);
/// The turn 0 stands for the flow_record.
inline std::string flow_key(const actor_name& actor, std::uint64_t id, std::uint64_t turn = 0) {
  return flows_prefix(actor) + big_endian(id) + big_endian(turn);
}
inline key_range flow_range(const actor_name& actor, std::uint64_t id, std::size_t bytes_max = SIZE_MAX) {
  return {flow_key(actor, id), flow_key(actor, id + 1), bytes_max};
}
/// Returns the key of the kept answer that has the flow_record of a flow which has ended.
std::string ended_flow_key(const actor_name& actor, std::uint64_t id);

/// Users see the id of a flow as 16 hexadecimal digits. flow_id_in() returns 0 for any other text.
std::string flow_id_text(std::uint64_t id);
std::uint64_t flow_id_in(std::string_view text);
/// The outcome of a call whose flow has not ended.
unexpected<call_error> still_running(std::uint64_t id);

/// Returns a hash of the caller if an end user sends this message to an actor that they do not own, and
/// otherwise 0.
std::uint32_t guest_of(const letter& message);

/// These stand in place of a step's number when something else wakes a flow. They are stored.
enum flow_command : std::uint64_t {
  cancel_flow = UINT64_MAX - 3,
  continue_flow, ///< The flow has work that did not fit into the last commit.
  retry_flow,
  abort_flow, ///< Ends the flow without running any of its code.
};

/// Returns a message with flow_table, which carries a command or ends a sleep.
letter flow_letter(const actor_name& actor, flow_step wakes);
/// Returns that message as the flow's one timer. With the step 0, it returns the order that cancels the
/// timer.
letter flow_timer(const actor_name& actor, flow_step wakes, std::uint64_t due_ms);
constexpr std::string_view flow_timer_prefix = "troupe.flow ";
inline std::string flow_timer_name(std::uint64_t id) {
  return std::string{flow_timer_prefix} + flow_id_text(id);
}
bool is_flow_timer(std::string_view name);
/// Returns the timers that the actor has set itself, without a look at each of its many flows.
decltype(state_record::timers) timers_without_flows(const state_record& actor);
/// Whether this is the timer of a flow that became stuck in this build. Such a timer has the build in its
/// `task_id`.
inline bool waits_for_other_build(const letter& timer, std::uint64_t build) {
  return timer.role == letter_role::timer && timer.task_id == build;
}
/// Returns what an answer for a flow, or a flow_letter(), wakes.
flow_step woken_by(const letter& message);

/// The numbers are stored.
enum class step_sort : std::uint8_t { ask, send, task, sleep, until, with, find };
const char* name_of(step_sort sort);

struct journal_step {
  step_sort sort;
  std::string name = {};     ///< The table of a message or a task, or the name of a lambda or an index.
  std::string subject = {};  ///< The receiver, the kind of a query, or the type that `with` returns.
  std::uint32_t content = 0; ///< A hash of the message, or of the length of a sleep.
  std::uint64_t due_ms = 0;  ///< When a sleep ends, by the shard_clock.
  /// What `with` has returned. A condition that held at once has an empty result.
  std::optional<call_outcome> result = std::nullopt;

  std::string text() const;
};

struct journal_turn {
  std::uint64_t woken_by = 0; ///< The number of the step that has ended, or cancel_flow. 0 in the first turn.
  std::string table = {};     ///< That of `body`, which is the step's result or the flow's message.
  std::string body = {};
  std::uint64_t time_ms = 0;
  // The rest is set when the turn runs.
  std::uint32_t version = 0;
  std::uint64_t seed = 0;
  std::vector<journal_step> steps = {};
};

struct flow_record {
  std::uint64_t id = 0;
  letter start = {}; ///< The message that began the flow. Its body is in the first turn.
  std::string answer_table = {};
  std::string answers_key = {}; ///< The record of the caller's idempotency key, if there is one.
  message_hashes fingerprint = {};

  // Turns and steps keep counting after again(), so that a late result fits no new step. The turns from
  // `next_turn` on have not run, as the flow is stuck, or goes on in a later job.
  std::uint64_t first_turn = 1;
  std::uint64_t next_turn = 1;
  std::uint64_t end_turn = 1;
  std::uint64_t first_step = 1;
  std::uint64_t bytes = 0; ///< The size of the turns that have run.
  std::uint64_t alarm = 0; ///< The step or command for which the flow's timer is set, or 0.

  bool is_cancelled = false;
  std::uint64_t changed_ms = 0;
  std::string waits_for = {};                         ///< For people to read.
  std::string trouble = {};                           ///< Why the flow is stuck.
  std::optional<call_outcome> outcome = std::nullopt; ///< Set once the flow has ended.

  /// The shortest time to keep the result. If the result expired while the runtime still repeats the call,
  /// the flow would begin again.
  std::uint64_t kept_ms = 0;

  bool is_stuck() const { return !trouble.empty() && !outcome; }
  /// Names the flow for people, as in "the flow Buy 00000000001a2b3c of order ada".
  std::string text() const;
};

/// Returns a flow_record that only has the actor and the id from the record's key, so that lists can name a
/// damaged flow.
flow_record flow_named_by(std::string_view key);

struct stored_flow {
  flow_record record;
  std::vector<journal_turn> journal = {};

  /// Takes the next record behind the flow_record. A damaged one leaves the journal incomplete.
  void add_turn(std::string_view key, const std::string& value);
  bool is_complete() const { return record.first_turn + journal.size() == record.end_turn; }
};

std::string encode(const flow_record& record);
std::string encode(const journal_turn& record);
template <>
std::optional<flow_record> decode(const std::string& value);
template <>
std::optional<journal_turn> decode(const std::string& value);

} // namespace troupe::durable

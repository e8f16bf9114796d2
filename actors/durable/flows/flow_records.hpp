// SPDX-License-Identifier: BSD-3-Clause
// How flows are stored (docs/protocols/durable.md, "Flows"). An open flow has one flow_record, which
// holds a short journal itself. A longer journal has one record for each turn, behind the flow_record, so
// that one scan reads it all. The functions are pure.
#pragma once

#include "actors/durable/flows/message_digest.hpp"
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
/// Like flows_prefix(), for the flows that have answered. Each has one record, with its flow_record.
inline std::string stories_prefix(const actor_name& actor) {
  return flows_prefix(actor).replace(0, 1, 1, story_prefix);
}
inline std::string story_key(const actor_name& actor, std::uint64_t id) {
  return stories_prefix(actor) + big_endian(id);
}
/// Returns the key under which the release 0.4.0 has kept the record of an ended flow.
std::string former_story_key(const actor_name& actor, std::uint64_t id);

/// The serial orders the flows, and the shard makes their ids unique. A random number is added, which keeps
/// an id from coming again after the store has gone back in time.
std::uint64_t first_flow_id(std::uint64_t serial, const actor_name& actor);
constexpr std::uint64_t flow_id_random_values = 1U << 16U;
/// Users see the id of a flow as 16 hexadecimal digits. flow_id_in() returns 0 for any other text.
std::string flow_id_text(std::uint64_t id);
std::uint64_t flow_id_in(std::string_view text);
/// The outcome of a call whose flow has not ended.
unexpected<call_error> still_running(std::uint64_t id);

/// Returns an odd hash of the caller if an end user sends this message to an actor that they do not own, an
/// even hash of the step if a flow sends it, and otherwise 0.
std::uint32_t origin_of(const letter& message);
inline bool is_guest(std::uint32_t origin) {
  return origin % 2 == 1;
}

/// These stand in place of a step's number when something else wakes a flow. They are stored.
enum flow_command : std::uint64_t {
  cancel_flow = UINT64_MAX - 3,
  continue_flow, ///< The flow has work that did not fit into the last commit.
  retry_flow,
  abort_flow, ///< Ends the flow without letting its code go on.
};

/// Returns a message with flow_table, which carries a command or ends a sleep.
letter flow_letter(const actor_name& actor, flow_step wakes);
/// Returns the message that cancels the flow which this step has asked. It follows the question on its way,
/// so it never comes too early.
letter cancellation_of_ask(const actor_name& asker, flow_step step, const actor_name& asked);
/// Returns a flow_letter() as the flow's one timer. With the step 0, it returns the order that cancels the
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
/// A pause does not hold such a letter back, as an abort lets no code go on.
bool aborts_flow(const letter& message);
/// Returns what an answer for a flow, or a flow_letter(), wakes.
flow_step woken_by(const letter& message);

/// The numbers are stored.
enum class step_sort : std::uint8_t { ask, send, task, sleep, until, with, find };
const char* name_of(step_sort sort);

struct journal_step {
  step_sort sort;
  std::string name = {};    ///< The table of a message or a task, or the name of a lambda or an index.
  std::string subject = {}; ///< The receiver, the kind of a query, or the type that `with` returns.
  message_digest content = {};
  std::uint64_t due_ms = 0; ///< When a sleep ends, by the shard_clock.
  /// What `with` has returned. A condition that held at once has an empty result.
  std::optional<call_outcome> result = std::nullopt;
  bool asks_flow = false; ///< The receiver's handler is a flow, so the step can be cancelled.

  std::string text() const;
};
/// Takes the subject of an ask.
actor_name receiver_in(const std::string& subject);

struct journal_turn {
  std::uint64_t woken_by = 0; ///< The number of the step that has ended, or cancel_flow. 0 in the first turn.
  std::string table = {};     ///< That of `body`, which is the step's result or the flow's message.
  std::string body = {};
  std::uint64_t time_ms = 0;
  // The rest is set when the turn runs.
  std::uint32_t version = 0;
  std::uint64_t seed = 0;
  std::vector<journal_step> steps = {};
  /// False in the turns of the release 0.4.0, in which no step was cancelled because of its flow.
  bool owns_steps = false;
  std::vector<std::uint64_t> cancelled = {}; ///< The steps that the turn has cancelled.
  bool returns = false;                      ///< The handler has returned, thrown or called again().
  std::uint32_t guard_version = 0;           ///< What flow::version() returns, unless that is `version`.
};

/// A task or an ask whose end no code will see, although somebody has to learn of it: the result of a
/// cancelled step, or the refusal of a step that went on like a `send`.
struct loose_step {
  std::uint64_t number;
  bool is_cancelled;
  std::string text;
  std::string asked_flow = {}; ///< The subject of a step with `asks_flow`.
};

/// What is kept of a journal when its flow ends: the latest turns, without their results.
struct flow_story {
  std::uint64_t first_step = 1; ///< The number of the first step in `turns`.
  std::vector<journal_turn> turns = {};
  std::size_t size = 0; ///< The turns and their steps together.

  void add(journal_turn turn);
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
  std::optional<call_outcome> outcome = std::nullopt; ///< Set once the flow has answered.

  /// The shortest time to keep the result. If the result expired while the runtime still repeats the call,
  /// the flow would begin again.
  std::uint64_t kept_ms = 0;

  std::vector<loose_step> loose = {}; ///< Those that are open, and no longer in the journal.
  std::string story = {};             ///< An encoded flow_story. `start` then has its body again.
  /// The encoded turns of a short journal. Empty for a long journal, in which each turn has its own record.
  std::vector<std::string> short_journal = {};
  bool is_event = false; ///< A webhook has begun the flow, so no caller waits for its outcome.

  bool has_short_journal() const { return first_turn + short_journal.size() == end_turn; }

  // A flow that has answered stays open while its sub-flows run, and then until its loose steps have ended.
  bool has_code() const { return !outcome || first_turn < end_turn; }
  bool has_ended() const { return !has_code() && loose.empty(); }
  bool is_stuck() const { return !trouble.empty() && has_code(); }
  /// Names the flow for people, as in "the flow Buy 00000000001a2b3c of order ada".
  std::string text() const;
};

/// Returns a flow_record that only has the actor and the id from the record's key, so that lists can name a
/// damaged flow.
flow_record flow_named_by(std::string_view key);

struct stored_flow {
  explicit stored_flow(flow_record stored);

  flow_record record;
  std::vector<journal_turn> journal;

  /// Takes the next record behind the flow_record. A damaged one leaves the journal incomplete.
  void add_turn(std::string_view key, const std::string& value);
  bool is_complete() const { return record.first_turn + journal.size() == record.end_turn; }
};

std::string encode(const flow_record& record);
std::string encode(const journal_turn& record);
std::string encode(const flow_story& record);
template <>
std::optional<flow_record> decode(const std::string& value);
template <>
std::optional<journal_turn> decode(const std::string& value);
template <>
std::optional<flow_story> decode(const std::string& value);

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Decides what a call, a stored letter or the end of a task does to the records of a shard
// (docs/guides/durable-actors.md, "Rules"). It only changes shard_data and returns results. The shard holds
// those back until they are committed. Pure.
//
// What needs a handler has two halves. The first returns a turn_job, and changes nothing that a commit would
// store. The second gets the job back when its handler has run. The shard must begin no other turn of that
// actor in between.
#pragma once

#include "actors/durable/shard/repeated_calls.hpp"
#include "actors/durable/shard/shard_data.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "actors/runtime/machine.hpp"

namespace troupe::durable {

constexpr auto damaged_state_text = "its stored state is damaged: restore a backup, or delete the actor";
constexpr auto key_in_memory_text =
  "a kind in memory cannot recognise a repeated call: call it without an idempotency key";

class dispatcher {
public:
  struct call_result {
    call_outcome outcome;
    /// The call has changed a record, so its outcome is only true if the next job is written. When the disk
    /// is full, such a call is refused, and any other is repeated.
    bool is_change = false;
    bool has_effect = false; ///< The turn has left more than the story of a flow.
  };

  /// `kinds` must outlive the dispatcher.
  dispatcher(const std::vector<kind>& kinds, duration keys_kept, random_stream rng,
             duration history = stories_kept)
    : kinds_(&kinds), keys_kept_(keys_kept), history_(history), rng_(rng) {}

  bool has_kind(const actor_name& actor) const { return find_kind(*kinds_, actor.kind) != nullptr; }
  /// Whether the actor's kind has no state, so that nothing of the actor is stored.
  bool is_in_memory(const actor_name& actor) const;

  /// Whether the actor's letters can be handled: the program has its kind, and nobody has paused it.
  bool is_active(const shard_data& data, const actor_name& actor) const {
    return has_kind(actor) && !data.is_paused(actor);
  }

  /// Whether the records that the call needs are loaded. If not, the next job loads them.
  bool can_answer(shard_data& data, const attempt& call, time_point now) const;
  /// Either sets `job`, or returns the result of a call that needs no handler, such as a repeat. can_answer()
  /// must have returned true. `has_room` is false while the disk is full: handlers that may write are then
  /// refused before they run.
  std::optional<call_result> begin_call(shard_data& data, const attempt& call, bool has_room, time_point now,
                                        std::optional<turn_job>& job);
  call_result end_call(shard_data& data, const attempt& call, turn_job& ended, time_point now);
  /// Answers a request that runs no handler with what `carry_out` returns, unless the request is a repeat, or
  /// its condition does not hold. can_answer() must have returned true.
  call_result answer_once(shard_data& data, const attempt& call, time_point now,
                          const std::function<call_outcome()>& carry_out) const;

  /// Whether the records that the letter needs are loaded. If not, the next job loads them.
  bool can_deliver(shard_data& data, const letter& stored, time_point now) const;
  /// Sets `job`, unless the letter needs no handler and is done. can_deliver() must have returned true. `key`
  /// is the letter's key in the agenda, if it is from there. If `reason` is not empty, the letter becomes a
  /// dead letter.
  void begin_letter(shard_data& data, const std::string& key, const shared_letter& stored,
                    const std::string& reason, time_point now, std::optional<turn_job>& job);
  void end_letter(shard_data& data, const std::string& key, turn_job& ended, time_point now);
  /// Ends a turn without any effect, in place of end_call() or end_letter().
  static void drop_turn(shard_data& data, const turn_job& ended);
  /// Undoes a run that has missed an entry, and has the next job load that entry. The turn stays open.
  static void undo_run(shard_data& data, turn_job& missed, time_point now);

  /// Erases the task. Depending on `result`, it sends the result to the actor, plans another run, or stores a
  /// dead letter. A cancelled task may have call_errc::paused, with `is_untouched` if no try of it has begun.
  void end_task(shard_data& data, const std::string& key, const letter& work, call_outcome result);
  /// Sends a refusal to the actor that waits for the answer to this question, or for the result of this task.
  /// Returns false if no actor waits, or if it takes no refusals. A task may always have happened.
  bool refuse(shard_data& data, const letter& unanswered, const std::string& reason,
              bool has_happened = false) const;
  /// Sends a refusal in place of an answer that its actor will not get, or the actor would wait for ever.
  /// Returns false if `lost` is no answer, or is a refusal itself, or if the actor takes no refusals.
  bool refuse_for_answer(shard_data& data, const letter& lost, const std::string& reason) const;
  /// Stores a dead letter, and sends a refusal for it.
  void add_dead_letter(shard_data& data, letter dead, std::string reason);

  /// The actors of kinds without a state, by the keys that their records would have.
  const auto& memory_actors() const { return memory_actors_; }
  void drop_memory_actors(time_point unused_since);
  /// Makes the actor's next turn begin with a new object. A stored actor must be loaded.
  void drop_object(shard_data& data, const actor_name& actor, time_point now);

  /// Returns log lines about the changes of the next job. They are only true once that job has succeeded.
  std::vector<note> take_notes() { return std::exchange(notes_, {}); }

private:
  expected<void, call_error> begin_turn(shard_data& data, shared_letter message, bool is_call, time_point now,
                                        std::optional<turn_job>& job);
  call_result end_turn(shard_data& data, shard_data::actor_entry& entry, turn_job& ended, bool is_call);
  shard_data::actor_entry& entry_after(shard_data& data, const turn_job& ended, time_point now);
  std::optional<call_result> begin_once(shard_data& data, const attempt& call, bool has_room, time_point now,
                                        std::optional<turn_job>& job);
  void keep_answer(shard_data& data, const attempt& call, const std::string& key,
                   shard_data::answers_entry& entry, message_hashes fingerprint, call_result& result,
                   time_point now) const;
  static void return_to(shard_data& data, const actor_name& asker, const letter& question,
                        std::string_view table, std::string body);
  static void return_refusal(shard_data& data, const actor_name& asker, const letter& question,
                             const call_error& why);
  void add_flows(shard_data& data, const loaded_actor& actor, turn_job& job);
  void end_flows(shard_data& data, turn_job& ended);
  void answer_letter(shard_data& data, const letter& handled, std::string_view table, call_outcome outcome);
  /// Whether the actor or flow that waits for the end of this question or task takes such a message.
  bool takes(const letter& asked, std::string_view table) const;

  const std::vector<kind>* kinds_;
  duration keys_kept_;
  duration history_;
  random_stream rng_;
  hash_map<std::string, shard_data::actor_entry> memory_actors_;
  std::vector<note> notes_;
};

/// Names an actor in the log, as in "account ada".
std::string text_of(const actor_name& actor);

} // namespace troupe::durable

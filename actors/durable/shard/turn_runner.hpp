// SPDX-License-Identifier: BSD-3-Clause
// Runs the handlers of users, and checks their results and orders against the limits. It changes no record,
// so a turn that throws or breaks a limit leaves nothing to undo, and the shard can go on while a handler
// runs.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/surroundings.hpp"
#include "actors/durable/collections/entry_reader.hpp"
#include "actors/durable/collections/turn_entries.hpp"
#include "actors/durable/store/records.hpp"

namespace troupe::durable {

/// An actor's record, together with what only exists while the actor is loaded.
struct loaded_actor : state_record {
  using stored = state_record;
  std::shared_ptr<void> object = nullptr; ///< The user's struct. Null until a turn needs it.
  std::uint64_t turns = 0;                ///< Counted since the actor was loaded.
};

struct flow_work;

struct turn_result {
  std::string answer = {};
  std::optional<std::string> state = {}; ///< The encoded state, or nullopt if the handler cannot change it.
  std::vector<letter> orders = {};
  collection_changes collections = {};
  std::vector<std::string> indexed = {}; ///< Belongs to `state`.
};

/// One turn on its way from the shard to the thread that runs its handler, and back. It shares nothing with
/// the shard's records, so the shard may drop those meanwhile.
struct turn_job {
  std::shared_ptr<const letter> message;
  const kind* of;
  const kind::handler* handler;
  /// The user's struct. If it is null, run_turn() makes one from `state` and `version`. After an error it is
  /// null again for a stored actor, because the handler may have changed half of it.
  std::shared_ptr<void> object = nullptr;
  std::string state = {};
  std::uint32_t version = 1;
  std::uint64_t wall_ms = 0;
  random_stream rng{0};
  std::uint32_t tries_max =
    1; ///< How often the handler gets the message, if it throws anything but a refusal.
  std::shared_ptr<entry_reader> entries =
    nullptr; ///< Null if the kind has no collections, and no flow takes part.
  std::shared_ptr<flow_work> flows = nullptr; ///< Null unless the turn begins a flow, or may wake one.
  bool has_backlog =
    false; ///< So many messages wait that send_to_all() must leave the rest of the room to calls.
  /// If this is set, the job is no turn, but other work with the code of the user. It must not throw.
  std::function<void()> chore = nullptr;

  // run_turn() sets these three.
  std::uint32_t tries = 0;
  expected<turn_result, call_error> result = {};
  std::vector<log_line> lines = {};

  // The rest is for the shard, when the turn is back.
  std::uint64_t id = 0;
  time_point begun = {};
  duration taken = {};
  std::uint64_t lead_ms = 0;    ///< That of the shard_clock at `wall_ms`.
  std::string actor_key = {};   ///< The key of the actor's record.
  std::string answers_key = {}; ///< The key of the record that gets the answer of a call, if there is one.
  message_hashes fingerprint = {};
  trace_context trace = {}; ///< The trace that the turn's orders and its answer belong to.

  /// Whether the handler has lacked an entry. That run counts for nothing, and the turn has to run again.
  bool has_missed() const { return entries && entries->missed(); }
};

/// Runs the code of the user, so it may block, or never return. `kinds` must be those of the job's `of`.
/// If they are empty, as in a test of one kind, the receivers of messages are not checked.
void run_turn(const std::vector<kind>& kinds, turn_job& job, const surroundings& around = no_surroundings());
/// Returns a line of a handler or a task as the log shows it, with the actor and the trace.
std::string log_text_of(const actor_name& actor, const trace_context& trace, std::string_view text);
/// Fails if the orders would leave the actor with more than timers_max timers.
expected<void, call_error> check_timer_count(const state_record& actor, const std::vector<letter>& orders);

/// Returns 0 if the code of a user has returned, 1 for a refusal, and 2 for any other error. Metrics count by
/// it.
inline std::size_t outcome_index(const call_error* error) {
  return error == nullptr ? 0 : error->code == call_errc::refused ? 1 : 2;
}
/// Describes what the code of a user has thrown. Call it in a catch block: elsewhere it ends the process.
call_error error_of_exception();

using dropped_objects = std::vector<std::shared_ptr<void>>;
/// While this exists, the structs of users that the current thread drops go into `to`, and are not destroyed
/// yet. A destructor may block, and under the lock of a shard it would hold up the runtime.
class destruction_delay {
public:
  explicit destruction_delay(dropped_objects& to);
  ~destruction_delay();
  destruction_delay(const destruction_delay&) = delete;
  destruction_delay& operator=(const destruction_delay&) = delete;

private:
  dropped_objects* outer_;
};
/// Returns a pointer to an object of the user that heeds a destruction_delay.
std::shared_ptr<void> with_delayed_destruction(std::shared_ptr<void> object);

/// Fails with not_found if the program has no such kind, or if the kind does not take the message.
expected<const kind::handler*, call_error> find_handler(const std::vector<kind>& kinds,
                                                        const letter& message);

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Decides which turn of a shard begins next, and knows the turns whose handlers are running
// (docs/protocols/durable.md, "Turns"). Pure.
//
// Work comes from several sources: the lanes of calls, the messages of other shards, the mailboxes and the
// due timers. They take turns, so a flood in one delays the others by one handler each.
//
// Usually one handler of a shard runs at a time. If the shard is asked for a turn while one still runs, that
// one is slow or blocked. Its actor then counts as busy: its calls are set aside, its messages are parked,
// and its timers are passed over, so that the other actors go on.
//
// A turn whose handler has missed an entry is suspended until the entry is loaded, and its actor stays busy.
// A call first tries to step aside instead.
#pragma once

#include "actors/durable/shard/inbound_messages.hpp"
#include "actors/durable/shard/shard_moment.hpp"
#include "actors/durable/shard/waiting_calls.hpp"

namespace troupe::durable {

class turn_scheduler {
public:
  struct turn_in_progress {
    shared_letter message;
    std::string key; ///< The key of the message's record in this shard. Empty if it has none.
    time_point begun;
    bool is_stuck;
  };

  /// A turn that takes so long is slow, so the further calls of its actor are set aside.
  static constexpr duration slow_after = std::chrono::milliseconds{1};
  static constexpr duration blocked_after = std::chrono::seconds{1};
  /// A letter whose handler has run for so long is a suspect, should the process die before the turn ends.
  static constexpr duration stuck_after = std::chrono::seconds{5};

  explicit turn_scheduler(shard_id id) : id_(id) {}

  void add(attempt call, const dispatcher& rules);
  inbound_messages& messages() { return inbound_; }
  /// Whether next_turn() may have something to do.
  bool has_work(const shard_data& data, const dispatcher& rules) const;
  std::size_t stored_calls() const { return calls_.in(waiting_calls::stored).size(); }
  bool has_running() const { return !running_.empty(); }

  /// Does the work that needs no handler, until it finds some that does. Returns nullopt if all work has to
  /// wait.
  std::optional<turn_job> next_turn(const shard_moment& at);
  void end_turn(const shard_moment& at, turn_job& ended);
  /// Reports and counts the turns that take too long. Call it about once a second while any turn runs.
  void watch(const shard_moment& at);
  void committed() {
    has_asked_ = false;
    calls_.end_loading(false);
  }

  /// Returns the actors whose handlers have run for blocked_after.
  std::set<actor_name> blocked_actors() const;
  /// Returns the turn that keeps the actor busy, if there is one.
  std::optional<turn_in_progress> turn_of(const actor_name& actor) const;
  /// Lets the actor go on without that turn, which then has no effect. A call fails with the text `why`, and
  /// a stored letter stays where it is. The actor's record must be loaded.
  void abandon_turn_of(const shard_moment& at, const actor_name& actor, const char* why);
  /// Records an error as the answer to the call whose handler has crashed. Otherwise the runtime would repeat
  /// the call, and crash each worker that gets the shard. Returns false if `culprit` is no such call of this
  /// shard.
  bool fail_crashed_call(const shard_moment& at, const letter& culprit);
  /// If the code of an open flow runs in the turn of `culprit`, makes that flow stuck, and returns true.
  /// Otherwise a signal would get the blame, and each further signal would run into the same crash or hang.
  bool halt_flow(const shard_moment& at, const letter& culprit) const;
  /// Returns the id under which the head counts crashes of this letter, if it is a stored one and in a turn.
  std::optional<head_record::letter_id> id_of(const letter& running) const;

  /// Call this when the shard drops its records. The turns that are running end without any effect. With
  /// `has_lost_lease`, the waiting calls go back to open_calls, or they would never reach the next owner.
  void reset(const dispatcher& rules, output_gate& out, bool has_lost_lease);
  /// Frees the actors of the turns that reset() has left running. Call this when another worker has had the
  /// shard, as an operator may have removed their messages there.
  void abandon_dropped() {
    for (auto& each : running_)
      each.is_abandoned = true;
  }

private:
  /// A message of another shard, or a letter of this shard's agenda or of a mailbox.
  struct stored_letter {
    head_record::letter_id id;
    shared_letter content;
    std::string key = {}; ///< The key of the letter's record in this shard. Empty if it has none.
  };
  struct running_turn {
    std::uint64_t id;
    time_point begun;
    stored_letter letter; ///< For a call, only `content` is set.
    std::optional<attempt> call = std::nullopt;
    /// An operator has ended the turn. It has no effect, and the actor is free for new turns.
    bool is_abandoned = false;
    /// The records were dropped, so the turn has no effect. The actor stays busy, or each retry of its letter
    /// would block one more thread.
    bool is_dropped = false;
    bool is_reported = false;
    bool is_stuck = false;
    std::shared_ptr<turn_job> suspended = nullptr; ///< Set while the turn waits for an entry.

    std::shared_ptr<const flow_work> flows = nullptr;

    std::uint64_t running_flow() const { return flows && !is_abandoned ? flows->running.load() : 0; }
    bool may_resume() const { return suspended && !suspended->has_missed(); }
    /// Whether this is the turn of a message that the head does not count as received yet.
    bool is_unreceived() const { return !call && letter.key.empty() && counts(); }
    bool counts() const { return !is_abandoned && !is_dropped; }
  };

  bool is_busy(const actor_name& actor) const;
  static bool has_room(const shard_moment& at);
  // These return whether they have done any work. They set `job` if that work needs a handler.
  bool try_source(const shard_moment& at, std::optional<turn_job>& job);
  bool try_lane(const shard_moment& at, waiting_calls::lane which, std::optional<turn_job>& job);
  bool try_call(const shard_moment& at, attempt& call, std::optional<turn_job>& job);
  bool try_messages(const shard_moment& at, std::optional<turn_job>& job);
  bool try_mailboxes(const shard_moment& at, std::optional<turn_job>& job);
  bool try_timers(const shard_moment& at, std::optional<turn_job>& job);
  bool try_letter(const shard_moment& at, stored_letter stored, std::optional<turn_job>& job);

  std::optional<turn_job> resume(const shard_moment& at);
  void suspend(const shard_moment& at, running_turn turn, turn_job& missed);
  void set_aside(const shard_moment& at, attempt call);
  void letter_handled(const shard_moment& at, const stored_letter& stored);
  void park(const shard_moment& at, stored_letter& message);
  void interrupt_for_abort(const shard_moment& at, const letter& command);
  void note_blocked(const shard_moment& at) const;
  void ask_for_records(const shard_moment& at);

  shard_id id_;
  waiting_calls calls_;
  inbound_messages inbound_;
  std::vector<running_turn> running_;
  std::uint64_t turns_ = 0;
  std::size_t source_ = 0;       // The source that was tried last.
  std::size_t last_mailbox_ = 0; // The place of the mailbox that was served last.
  bool lacks_records_ = false;   // Some work waits for a record that the last ask_for_records() has not seen.
  bool has_asked_ = false;       // ask_for_records() has run since the last job ended.
};

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Collects what the code of a user does during one turn_job, and checks it against the limits. A job first
// runs its handler, and then the flows that the handler has woken. If one flow fails, only the turn of that
// flow is undone. The thread of the handler owns the draft.
#pragma once

#include "actors/durable/api/turn.hpp"
#include "actors/durable/shard/turn_runner.hpp"

namespace troupe::durable {

class turn_draft {
public:
  struct savepoint {
    std::optional<std::string> state;
    std::vector<std::string> indexed;
    std::size_t orders;
    std::size_t forgotten;
    std::optional<turn_entries> entries;
  };

  turn_draft(const std::vector<kind>& kinds, turn_job& job, const surroundings& around);

  /// Runs the job's handler, which must be no flow, as one turn.
  void run_handler();
  turn_result finish();
  /// Implements turn::forget().
  void forget();

  // ---- for the turns of flows

  /// Returns the user's struct. The first call decodes the state, so a turn that ignores the state saves that
  /// work.
  void* actor();
  /// Lets `use` change the actor. A refusal undoes those changes, and is returned. Other exceptions are
  /// passed on.
  call_outcome with(const letter& current, const std::function<std::string(void*, turn&)>& use);
  /// Fills in the sender and the time.
  void order(letter sent);
  void log(std::string_view text, log_level level) { turn_for(*job_.message).log(text, level); }
  std::uint64_t shard_time_ms() const { return job_.wall_ms + job_.lead_ms; }

  savepoint save() const {
    return {result.state, result.indexed, result.orders.size(), forgotten_.size(), entries_};
  }
  void restore(savepoint earlier);
  /// Throws if the turn has broken a limit. Its orders are those from `first_order` on.
  void end_turn(std::size_t first_order);
  /// Whether further turns have to wait for the next job, as this one is large.
  bool is_full() const { return bytes_ >= turn_bytes_max; }

  turn_result result;

private:
  turn turn_for(const letter& current);
  void save_state();

  const std::vector<kind>& kinds_;
  turn_job& job_;
  const surroundings& around_;
  std::optional<turn_entries> entries_;
  std::size_t bytes_ = 0;
  /// What the object had before each forget(). The user's code may still hold references into that.
  std::vector<std::shared_ptr<void>> forgotten_;
  bool has_forgotten_ = false; // The code that runs now has called forget().
  bool is_in_const_handler_ = false;
};

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// The operations of this node. It cuts the user's commands into batches, and gives each batch the next slot.
// It signs and locks the slot, and starts an instance once the lock is synced. So a sequence number never
// leaves the node before it is on disk. Pure; owned by the replica. See docs/protocols/brb.md.
#pragma once

#include "actors/agreement/broadcast/batch_pacer.hpp"
#include "actors/agreement/replica_part.hpp"
#include "actors/agreement/types/ledger.hpp"

namespace troupe::brb {

constexpr std::size_t commands_max = 16384; ///< that wait for a batch
/// How long a command may wait for room in the pipeline before it is refused.
constexpr duration command_patience = std::chrono::seconds{1};

/// When a command is answered: once its operation is promised (it is locked and sent, and will happen as soon
/// as a quorum can be reached), or once this node has delivered it.
enum class answer_when : std::uint8_t { promised, delivered };

/// What has become of the operation with an id.
enum class operation_status : std::uint8_t {
  unknown,   ///< It has not happened and never will, or its id has expired.
  waiting,   ///< It may still happen.
  suspended, ///< It waits, but this node is no member any more.
  delivered,
};

class operations : replica_part {
public:
  /// Continues our slots that are locked and not delivered.
  operations(const replica_part& shared, ledger& values);

  /// Queues the commands. An `answer` follows when all of them have a result. A command with a known id gets
  /// the result of the first one.
  void submit(request_id id, std::vector<command> commands, answer_when when);
  expected<operation_status, brb_errc> status_of(std::string id);
  /// Whether this node refuses new ids, as it lacks earlier ones.
  bool refuses_ids();
  /// Starts the batches that are due. Call it after a batch of inputs.
  void flush();

  void on_echo(const peer_id& from, const echo_message& what);
  /// From the vectors of the members, a former member learns what has become of its slots.
  void on_vector(const peer_id& from, const delivered_vector& vector);
  /// Refuses a peer's vector that lacks our id, or claims more of our slots than we have issued.
  std::optional<brb_errc> check(const delivered_vector& vector) const;
  /// Our own slots may have been delivered.
  void on_progress();
  void on_members_changed();
  void on_log_failed();
  void resend_requests(const resend& what);

  std::size_t waiting() const { return queue_.size(); }
  std::size_t undelivered() const { return slots_.size(); }
  std::uint64_t last_sequence() const;

private:
  struct request {
    request_id id;
    std::vector<command> commands;
    answer_when when;
    time_point since;
    trace_context trace;
    std::vector<std::string> errors;
    std::size_t unanswered;
  };
  struct command_ref {
    std::shared_ptr<request> of;
    std::size_t index;
    std::optional<named_operation> name = {};
  };
  struct queued_id {
    command_hash command;
    std::vector<command_ref> repeats = {};
  };
  struct slot {
    send_ptr what;
    std::vector<command_ref> commands = {}; ///< not answered yet
    std::optional<time_point> cut_at = {};  ///< nothing: an earlier replica made it
    bool started = false;                   ///< it has an instance
  };

  void enqueue(command_ref one);
  bool join_first(const command_ref& repeat);
  bool is_superseded(std::uint64_t sequence) const;
  bool may_lack_slots() const;
  void dequeue(std::vector<command_ref>& into);
  void refuse_first(std::string_view why);
  void check_ids_again();
  void expire_ids();
  std::optional<brb_errc> why_not_now() const;
  duration wait_for_more() const;
  void take_over();
  void cut_batch();
  void start_when_synced(std::uint64_t sequence);
  void finish(const command_ref& which, std::string_view outcome);
  void refuse_waiting(brb_errc why, time_point queued_until);

  ledger& ledger_;
  std::deque<command_ref> queue_;
  hash_map<id_hash, queued_id> queued_ids_;
  std::uint64_t issued_; ///< our last sequence number that this node knows to have used
  const time_point started_ = out_.now();
  const std::uint64_t started_ms_ = options_.wall_ms();
  std::map<std::uint64_t, slot> slots_; ///< not delivered yet; pipeline_max
  batch_pacer pacer_;
  time_point last_cut_{};
  std::map<peer_id, delivered_vector> told_; ///< by member, while this node is none
  bool has_taken_over_ = false;
  bool has_noted_start_ = false;
  bool has_unchecked_ids_ = false;   ///< Some were queued before this node knew those of its old key.
  bool overflowed_ = false;          ///< the last batch had no room for the bytes of all commands
  membership::view_ptr shared_view_; ///< a copy for instances, which run on other threads
  duration resend_after_;
  timer batch_timer_;
  timer resend_timer_;
};

} // namespace troupe::brb

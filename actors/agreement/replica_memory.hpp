// SPDX-License-Identifier: BSD-3-Clause
// Everything that a replica has promised and delivered. It is built from the promise log when the node
// starts, and the journal adds each new promise. It outlives the replica actor, so a restart after a crash
// needs no disk. Only the running replica uses it, except for the atomic members.
#pragma once

#include "actors/agreement/broadcast/operation_ids.hpp"
#include "actors/agreement/checkpoint/operation_history.hpp"
#include "actors/agreement/checkpoint/stable_checkpoint.hpp"
#include "actors/agreement/group/member_history.hpp"
#include "actors/agreement/packet.hpp"
#include "actors/agreement/types/data_type.hpp"
#include "messages/codec/promise_codec.hpp"

#include <atomic>
#include <deque>

namespace troupe::brb {

/// Slots of a source that may be open after its last delivered one.
constexpr std::uint64_t window_size = 32;
/// Certificates of a source that are kept although a checkpoint covers them, for members that lag a little.
constexpr std::uint64_t kept_certificates_max = 64;

struct source_memory {
  std::uint64_t forgotten = 0;              ///< delivered slots whose certificates are gone
  std::deque<certificate_ptr> certificates; ///< of the delivered slots after those, with payloads
  std::map<std::uint64_t, send_ptr> locks;  ///< of slots that are not delivered
  std::optional<lock_answer> imported;      ///< the locks of earlier members (sync/lock_import.hpp)
  generation answered;                      ///< we lock no new slot under an older generation

  std::uint64_t delivered() const { return forgotten + certificates.size(); }
  std::uint64_t last_locked() const { return locks.empty() ? delivered() : locks.rbegin()->first; }
  /// Null if the slot is not delivered, or forgotten.
  certificate_ptr certificate_of(std::uint64_t sequence) const;
};

/// A checkpoint that the log relies on and that cannot be read.
struct lost_checkpoint {
  std::string why;
  delivered_vector covered;
};

/// For the metrics. Any thread may read them.
struct replica_counters {
  std::atomic<std::uint64_t> delivered{0};        ///< operations since the process started
  std::atomic<std::uint64_t> overloaded{0};       ///< votes, packets and commands refused for lack of room
  std::atomic<std::uint64_t> fragment_bytes{0};   ///< of large payloads that are not complete yet
  std::atomic<std::uint64_t> unsynced{0};         ///< promises
  std::atomic<std::uint64_t> waiting_commands{0}; ///< for a batch
  std::atomic<std::uint64_t> diverged{0};         ///< checkpoints whose state differed from ours
};

class replica_memory {
public:
  explicit replica_memory(std::string network) : members(std::move(network)) {}

  /// Adds a promise. Deliveries must come in the order of their source; others are ignored.
  void remember(const promise& what);
  /// Forgets the slots that a checkpoint covers. They count as delivered from now on.
  void forget(const delivered_vector& covered);
  /// Continues from this checkpoint. It must cover `checkpoint` and `lost`.
  void rebase(stable_checkpoint to);

  /// Sources are all that are or were members, also by `trust`.
  bool is_source(const peer_id& who) const {
    return sources.contains(who) || members.view.was_member(who) || members.view.is_replaced(who);
  }
  std::set<peer_id> all_sources() const;
  /// An empty one for an unknown source.
  const source_memory& of(const peer_id& source) const;
  /// Without sources that have delivered nothing.
  delivered_vector delivered() const;
  bool has_delivered(const delivered_vector& wanted) const;
  /// Slots that are delivered and not in the checkpoint.
  std::uint64_t since_checkpoint() const;

  membership::member_history members;
  membership::signed_vote_ptr own_vote;     ///< our last one, or null
  membership::signed_vote_ptr own_lock;     ///< our last super-majority ballot, or null
  std::vector<membership::approval> own_approvals; ///< the oldest comes first
  std::map<peer_id, equivocation> evidence; ///< by source
  std::map<peer_id, source_memory> sources;
  operation_ids ids;
  std::map<std::uint64_t, std::uint64_t> starts; ///< each started_promise: the time by the sequence number
  bool has_last_slot_quorum = false; ///< A quorum has told this node its last slot (sync/last_slot.hpp).
  bool has_settled = false;          ///< The key before ours has no open slot (broadcast/settlement.hpp).
  bool awaits_ids = false; ///< The key before ours is about to tell its ids (broadcast/id_handover.hpp).
  operation_history history;
  stable_checkpoint checkpoint;
  /// While this is set, the node does not know all of its promises, and makes no new ones about slots.
  std::optional<lost_checkpoint> lost;

  std::unique_ptr<data_type> value; ///< the state after all deliveries
  bool value_is_current = false;    ///< false: it must be rebuilt from the checkpoint

  std::deque<bytes> unsynced; ///< records that the log has not confirmed, oldest first
  delivered_vector saving;    ///< of the last checkpoint sent to the store; no older one may follow it

  replica_counters counters;
  std::atomic<bool> in_use{false}; ///< by a replica actor
};

} // namespace troupe::brb

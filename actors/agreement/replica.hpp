// SPDX-License-Identifier: BSD-3-Clause
// This node's part in its voting group. The replica consists of small machines and makes no decisions itself:
// it passes packets, commands and events to the machines that they concern. Pure; owned by the replica actor.
// docs/internals/walkthrough.md follows one operation through it.
#pragma once

#include "actors/agreement/broadcast/deliveries.hpp"
#include "actors/agreement/broadcast/id_handover.hpp"
#include "actors/agreement/broadcast/operations.hpp"
#include "actors/agreement/broadcast/settlement.hpp"
#include "actors/agreement/checkpoint/checkpoints.hpp"
#include "actors/agreement/checkpoint/state_transfer.hpp"
#include "actors/agreement/group/accusations.hpp"
#include "actors/agreement/group/approvals.hpp"
#include "actors/agreement/group/presence.hpp"
#include "actors/agreement/operation_feed.hpp"
#include "actors/agreement/sync/last_slot.hpp"
#include "actors/agreement/sync/lock_denials.hpp"
#include "actors/agreement/sync/lock_export.hpp"
#include "actors/agreement/sync/page_server.hpp"
#include "actors/agreement/sync/totality.hpp"

namespace troupe::brb {

class replica : replica_part {
public:
  /// Continues from the memory.
  explicit replica(const replica_part& shared);

  // ---- from peers
  void on_packet(const peer_id& from, const packet& what);
  void on_connected(const peer_id& peer);
  void on_disconnected(const peer_id& peer);

  // ---- from the user. If there is an id, an `answer` with it follows.
  void execute(request_id id, std::vector<command> commands, answer_when when);
  expected<operation_status, brb_errc> status_of(std::string id) { return operations_.status_of(std::move(id)); }
  /// Lets this node take new ids although it lacks earlier ones.
  void give_up_ids(request_id id);
  /// `forced`: trust or untrust. Otherwise join or leave, which `keeps_quorum` refuses if the group could then
  /// decide nothing.
  void change_members(request_id id, const membership::reconfig& change, bool forced, bool keeps_quorum = false);
  /// Starts anti-entropy with a peer. Fails if too many are asked already.
  std::optional<brb_errc> catch_up(const peer_id& peer);
  /// Sends again what has not been acknowledged.
  void retry();
  membership::view_ptr view();
  /// False if this node is no member, and has no value from its group, or one that no longer changes.
  bool is_following();
  expected<operation_page, brb_errc> operations_after(std::string_view position);
  /// A member that has replaced another key, and has not taken over from it yet.
  std::optional<peer_id> pending_heir() const;
  /// The state as readable text.
  std::string dump() const;

  // ---- from the actor
  /// Call it with each effect of the outbox, in order.
  void on_event(const effect& event);
  /// Starts the batches, writes and crypto jobs that the last inputs have led to.
  void flush();

private:
  void trust_founders();
  void make_listed_repairs();
  void on_request(const peer_id& from, const send_ptr& what);
  void on_fragment(const peer_id& from, const fragment_ptr& what);
  void on_vector(const peer_id& from, const delivered_message& what);
  void on_page(const peer_id& from, const anti_entropy_page& page);
  void on_lock_query(const peer_id& from, const lock_query& what);
  void on_locks(const peer_id& from, const lock_answer_ptr& what);
  void tell_readers(const packet& what);
  void on_progress(const peer_id& source);
  void on_group_changed();
  void ask_for(const membership::reconfig& change, bool is_confirmed, const membership::completion& done);
  void answer_when_stored(request_id id);
  void on_log_failed();

  membership::presence presence_{*this};
  ledger ledger_{options_, memory_};
  membership::consents consents_{*this};
  membership::voting voting_{*this, consents_};
  membership::approvals approvals_{*this, consents_, voting_, presence_.reachable()};
  accusations accusations_{*this};
  lock_import lock_import_{*this};
  last_slot last_slot_{*this, lock_import_, presence_.connected()};
  operations operations_{*this, ledger_};
  fragments fragments_{*this};
  locks locks_{*this, ledger_, lock_import_};
  lock_export lock_export_{*this, lock_import_, locks_};
  lock_denials lock_denials_{*this, lock_import_};
  settlement settlement_{*this, lock_import_, locks_};
  id_handover id_handover_{*this, presence_.connected()};
  deliveries deliveries_{*this, ledger_, locks_, fragments_};
  anti_entropy anti_entropy_{*this};
  page_server page_server_{*this};
  totality totality_{*this};
  checkpoints checkpoints_{*this};
  state_transfer state_transfer_{*this};
  std::set<request_id> storing_; ///< commands that wait for the disk
};

} // namespace troupe::brb

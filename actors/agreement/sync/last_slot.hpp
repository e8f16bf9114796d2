// SPDX-License-Identifier: BSD-3-Clause
// Asks the other members for our last slot after a start. A node that has lost its data, or was restored from
// a backup, would otherwise sign a slot a second time, and be expelled as a cheat. Our operations wait until
// a quorum has answered. If an answer proves a slot that our log lacks, the node signs nothing more. Pure;
// owned by the replica. See docs/protocols/brb.md, "After a start".
#pragma once

#include "actors/agreement/sync/lock_import.hpp"

namespace troupe::brb {

/// The generation in a lock_query that asks for the last slot of the sender, or of its old key.
/// Nobody joins in this one.
constexpr generation own_slots_query{};
/// The generation in a lock_query by which the sender says that it signs nothing more.
constexpr generation retired_notice{UINT64_MAX};

class last_slot : replica_part {
public:
  last_slot(const replica_part& shared, const lock_import& imports, const std::set<peer_id>& connected);

  void on_members_changed();
  /// Asks this member, if we still need its answer. If we sign nothing more, it tells the member that.
  void ask(const peer_id& peer);
  void on_answer(const peer_id& from, const lock_answer_ptr& what);
  /// The group has a slot of ours that our log lacks.
  void on_promise_lost();

private:
  bool is_needed() const;
  void count_answers();
  bool is_second_header(const operation_header& header) const;
  void ask_all(duration again_after);
  bool names_unknown_slot(const lock_answer& what) const;

  const lock_import& imports_;
  const std::set<peer_id>& connected_;
  std::optional<group_id> asked_in_; ///< `trust` may change the group id
  std::set<peer_id> answered_;
  std::set<peer_id> verifying_;
  bool has_told_membership_ = false;
  duration again_after_ = import_again_first;
  timer again_;
};

} // namespace troupe::brb

// SPDX-License-Identifier: BSD-3-Clause
// The base of the machines that a replica consists of. It holds what they share. Each machine owns the rest
// of its state, so a test can run it alone.
#pragma once

#include "actors/agreement/agreement_options.hpp"
#include "actors/agreement/journal.hpp"

namespace troupe::brb {

class replica_part {
public:
  replica_part(const agreement_options& options, replica_memory& memory, journal& log, outbox& out)
    : options_(options), self_(options.self), memory_(memory), view_(memory.members.view), journal_(log),
      out_(out) {}

protected:
  using enum note::level;

  /// Refuses a packet unless it is of our group. Returns whether it is.
  bool check_group(const peer_id& from, const group_id& group) const {
    if (view_.group != group)
      out_.refuse(from, view_.group ? brb_errc::foreign_group : brb_errc::no_group);
    return view_.group == group;
  }

  /// Whether this node may use its next sequence number (sync/last_slot.hpp).
  bool knows_last_slot() const { return !options_.may_have_signed || memory_.has_last_slot_quorum; }

  /// Whether this node is a new key whose old one may still have open slots (broadcast/settlement.hpp).
  bool awaits_settlement() const {
    return view_.predecessors.contains(self_) && !memory_.has_settled && memory_.of(self_).last_locked() == 0;
  }

  /// Whether an id that this node does not know may belong to an earlier operation of this member. Such an
  /// operation is from a damaged record store, from an old key, or from the group that this one continues.
  bool lacks_ids() const { return memory_.ids.has_gap() || (is_heir() && !memory_.ids.has_all_inherited()); }
  bool is_heir() const {
    return view_.predecessors.contains(self_) || (view_.has_first_value && view_.founders.contains(self_));
  }

  /// The last generation whose votes and data the peer may fetch. A former member gets nothing that has
  /// happened since it left.
  std::optional<generation> readable_until(const peer_id& who) const {
    return options_.readers.contains(who) || view_.is_invited(who) ? view_.gen : view_.last_generation(who);
  }
  /// Whether the peer gets an answer at all, which may be empty.
  bool may_ask(const peer_id& who) const { return readable_until(who) || view_.was_member(who); }

  /// Call it at the latest before a checkpoint is saved, which makes the memory and the log forget these
  /// slots.
  void keep_history(const delivered_vector& covered) const {
    if (auto changes = memory_.history.add(memory_, covered, options_.history, options_.wall_ms());
        !changes.empty())
      out_.push(change_records{std::move(changes)});
  }

  void log_handling(const peer_id& from) const {
    if (out_.verbose)
      out_.log(info, "[BRB] handling packet from {}->{}", short_name(from), short_name(self_));
  }

  const agreement_options& options_;
  const peer_id& self_;
  replica_memory& memory_;
  const membership::view& view_;
  journal& journal_;
  outbox& out_;
};

} // namespace troupe::brb

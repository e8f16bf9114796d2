// SPDX-License-Identifier: BSD-3-Clause
// Learns the locks of earlier members, after we have joined or somebody has left. Until then we echo nothing
// for a source: members without these locks could form a second quorum for a slot. `lock_export` is the other
// side. Pure; owned by the replica. See docs/decisions/0012-import-of-locks.md.
#pragma once

#include "actors/agreement/broadcast/certificate_check.hpp"
#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

constexpr duration import_again_first = std::chrono::milliseconds{500}; ///< doubles with each round
constexpr duration import_again_max = std::chrono::seconds{8};
constexpr std::uint32_t import_rounds_per_change = 4; ///< then we ask the members of another generation

/// From this round on, we also ask today's members for what they have imported. Earlier ones may be gone for
/// good.
constexpr std::uint32_t second_hand_round = 3;
/// Such a query has this bit in its generation, and so has its answer.
constexpr std::uint64_t second_hand_bit = std::uint64_t{1} << 63U;

/// Adds a lock to a list that ascends by slot. It keeps two locks of a slot, as these are evidence.
void add_lock(std::vector<sealed_header>& to, const sealed_header& lock);

class lock_import : replica_part {
public:
  explicit lock_import(const replica_part& shared);

  void on_members_changed();
  void on_answer(const peer_id& from, const lock_answer_ptr& what);

  /// Whether we still have to import locks of this source.
  bool is_needed(const peer_id& source) const { return open_.contains(source); }
  /// Whether we may echo the header: nothing is to import, the slot was not delivered before the change, and
  /// nobody has locked another header.
  bool allows(const operation_header& header) const;
  /// Another header for the same slot that an earlier member has locked, or null.
  const sealed_header* conflict_with(const operation_header& header) const;
  /// The latest generation that needs an import of the source's locks, whether it is done or not.
  generation last_change(const peer_id& source) const;
  /// Whether we were a member just before this generation, and knew all locks that we had to know then.
  bool knew_enough_before(const peer_id& source, generation gen) const;
  /// The signatures that prove what an answer says.
  quorum_checks checks_of(const lock_answer& what) const;
  /// For an answer in which one of those signatures is false. After a repair, the sender is not charged.
  void refuse_answer(const peer_id& from) const;

private:
  struct question {
    std::vector<generation> changes; ///< still to import, ascending
    generation asked;                ///< one of them
    std::set<peer_id> verifying = {};
    std::map<peer_id, lock_answer_ptr> answers = {};
    std::map<peer_id, lock_answer_ptr> second_hand = {}; ///< from members that have completed their import
  };

  std::vector<generation> changes_until(const peer_id& source, generation last) const;
  const std::set<peer_id>& members_before(generation gen) const;
  void update(const peer_id& source);
  void ask(const peer_id& source);
  void ask_again();
  generation second_hand_query() const { return generation{view_.gen.value() | second_hand_bit}; }
  bool is_wanted(const peer_id& from, const lock_answer& what) const;
  bool finish_if_complete(const peer_id& source);

  std::map<peer_id, question> open_; ///< by source; present and former members only
  std::uint32_t rounds_ = 0;
  duration again_after_ = import_again_first;
  timer again_;
};

} // namespace troupe::brb

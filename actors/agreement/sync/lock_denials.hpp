// SPDX-License-Identifier: BSD-3-Clause
// Finds out that an open slot of a replaced key has no certificate, so that the new key need not wait for its
// payload. An import takes each member's word for a lock, and that member may be gone, or keep the payload to
// itself. All members run this machine. Pure; owned by the replica. See docs/protocols/brb.md, "New keys".
#pragma once

#include "actors/agreement/sync/lock_import.hpp"

namespace troupe::brb {

/// A query for the last slot whose payload a member has had, and the answer, have this bit in the generation.
constexpr std::uint64_t first_hand_bit = std::uint64_t{1} << 62U;
/// Set in an answer if the member has imported no open slot of that key into its present generation.
constexpr std::uint64_t clear_import_bit = std::uint64_t{1} << 61U;

inline bool is_first_hand(generation of_frame) {
  return (of_frame.value() & (first_hand_bit | second_hand_bit)) == first_hand_bit;
}

class lock_denials : replica_part {
public:
  lock_denials(const replica_part& shared, const lock_import& imports);

  void on_members_changed();
  /// A slot of the source was delivered, or its locks were imported.
  void on_progress(const peer_id& source);
  void on_query(const peer_id& from, const lock_query& what);
  /// Takes the slots out of the import once enough members have denied them.
  void on_answer(const peer_id& from, const lock_answer& what);

private:
  struct denial {
    generation gen;         ///< The member has told of all generations before this one.
    std::uint64_t last = 0; ///< the last slot that it has locked or delivered
    bool has_clear_import = false;
  };

  /// The first generation in which the source's imported slots can have got an echo. Nothing unless those
  /// slots are all that keeps this node from echoing the new key.
  std::optional<generation> doubted_since(const peer_id& source) const;
  /// The members of each generation from `since` to the one before the present, also those before a repair.
  std::vector<std::pair<generation, std::set<peer_id>>> members_since(generation since) const;
  bool has_clear_import(const peer_id& source) const;
  void ask();
  void count_denials(const peer_id& source);

  const lock_import& imports_;
  std::map<peer_id, std::map<peer_id, denial>> denials_; ///< by source, and by present or former member
  timer again_;
};

} // namespace troupe::brb

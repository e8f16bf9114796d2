// SPDX-License-Identifier: BSD-3-Clause
// Tells our locks to members that import them (lock_import.hpp). The answer stays true, because we first
// promise to lock no new slot of that source under an older generation. Pure; owned by the replica. See
// docs/decisions/0012-import-of-locks.md. It also tells a member its own last slot (last_slot.hpp), and the
// open slots of its old key (broadcast/settlement.hpp).
#pragma once

#include "actors/agreement/broadcast/locks.hpp"

namespace troupe::brb {

constexpr duration lock_answers_apart = std::chrono::milliseconds{100}; ///< for one member and source

class lock_export : replica_part {
public:
  lock_export(const replica_part& shared, const lock_import& imports, const locks& held)
    : replica_part(shared), imports_(imports), locks_(held) {}

  void on_query(const peer_id& from, const lock_query& what);
  /// Answers the queries that have waited for our own import, or for deliveries of the source.
  void on_progress(const peer_id& source);

private:
  struct asker {
    std::optional<generation> waits_for;
    time_point next_query{};
  };

  lock_answer own_locks(const peer_id& source, generation asked) const;

  const lock_import& imports_;
  const locks& locks_;
  std::map<peer_id, std::map<peer_id, asker>> askers_; ///< by source, then by current member
};

} // namespace troupe::brb

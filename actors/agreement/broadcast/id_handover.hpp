// SPDX-License-Identifier: BSD-3-Clause
// Brings the ids of operations from an old key to the key that has replaced it, so that a repeat on the new
// node joins the first operation. Both nodes run this machine. Pure; owned by the replica. See
// docs/protocols/brb.md, "Ids".
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

class id_handover : replica_part {
public:
  id_handover(const replica_part& shared, const std::set<peer_id>& connected);

  // ---- on the new node
  /// Starts the time of the old ids as soon as the old key can have no further slot, and asks for them.
  /// It also says in replica_memory::awaits_ids whether commands should wait for the answer.
  void on_progress();
  void on_page(const peer_id& from, const ids_page& what);

  // ---- on the old node
  /// Only call it if this node lacks no id, as the new one takes the list for complete.
  void on_query(const peer_id& from, const ids_query& what);

private:
  /// Null unless this node waits for that key's ids.
  const peer_id* awaited_key() const;
  void ask();

  const std::set<peer_id>& connected_;
  timer again_;
  std::size_t unanswered_ = 0;           ///< queries since the last page
  std::vector<named_operation> offered_; ///< ascending; empty outside of a handover
};

} // namespace troupe::brb

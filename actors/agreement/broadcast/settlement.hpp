// SPDX-License-Identifier: BSD-3-Clause
// Finishes the open slots of the key that this node has replaced. It fetches them from the members, and
// collects their echoes in place of the old key. Our own operations wait until a quorum knows no further slot
// of that key. Pure; owned by the replica. See docs/protocols/brb.md, "New keys".
#pragma once

#include "actors/agreement/broadcast/locks.hpp"

namespace troupe::brb {

class settlement : replica_part {
public:
  settlement(const replica_part& shared, const lock_import& imports, locks& held);

  void on_members_changed();
  /// A slot of the old key was delivered, or its locks were imported.
  void on_progress();
  /// A request of the old key that a member holds.
  void on_offer(const peer_id& from, const send_ptr& what);
  void on_answer(const peer_id& from, const lock_answer& what);
  void on_echo(const peer_id& from, const echo_message& what);

private:
  using slot_key = std::pair<peer_id, std::uint64_t>; ///< source and sequence number
  struct round {
    send_ptr request;
    std::map<peer_id, signature> echoes = {};
    std::set<peer_id> verifying = {};
  };

  bool is_needed() const;
  void ask_all(duration again_after);
  void relay(const send_message& lock);
  round* find(generation gen, const operation_header& header);
  void count_echo(const peer_id& member, const echo_message& what);

  const lock_import& imports_;
  locks& locks_;
  /// By member and old key: the last slot that the member knows.
  std::map<std::pair<peer_id, peer_id>, std::uint64_t> last_slots_;
  std::map<slot_key, round> rounds_; ///< the echoes of each open slot, in the current generation
  duration again_after_ = import_again_first;
  timer again_;
};

} // namespace troupe::brb

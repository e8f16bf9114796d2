// SPDX-License-Identifier: BSD-3-Clause
// Receives large payloads that come in fragments. It forwards our own fragment to the other members, and
// collects theirs. Pure; owned by the replica. See docs/protocols/brb.md, Large payloads.
#pragma once

#include "actors/agreement/broadcast/coded_payload.hpp"
#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

class fragments : replica_part {
public:
  explicit fragments(const replica_part& shared) : replica_part(shared) { count_bytes(); }

  /// Returns the source's whole request if this fragment completes it, otherwise null.
  send_ptr on_fragment(const peer_id& from, const fragment_ptr& what);
  /// We have the payload of this slot, so its fragments are of no use.
  void close(const operation_header& header);
  /// Drops the fragments of the source's delivered slots.
  void on_progress(const peer_id& source);

  /// Whether fragments of this header's payload are waiting for more.
  bool collects(const operation_header& header) const;

private:
  bool is_open(const operation_header& header) const;
  void count_bytes();

  std::map<peer_id, coded_payloads> by_source_; ///< members only
};

} // namespace troupe::brb

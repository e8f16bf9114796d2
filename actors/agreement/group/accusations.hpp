// SPDX-License-Identifier: BSD-3-Clause
// Handles sources that signed two headers for one slot. It verifies and stores the evidence, and sends it to
// the other members. Then it proposes that the source leaves, until it has left. Pure; owned by the replica.
// See docs/protocols/brb.md, Rules.
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

constexpr std::size_t accused_max = 64;         ///< sources with evidence, one proof each
constexpr std::size_t evidence_checks_max = 16; ///< proofs whose signatures are being verified
constexpr duration expel_again_first = std::chrono::seconds{1}; ///< doubles with each proposal
constexpr duration expel_again_max = std::chrono::seconds{30};

class accusations : replica_part {
public:
  explicit accusations(const replica_part& shared);

  /// `from` is this node if it found the evidence itself.
  void on_evidence(const peer_id& from, const equivocation& what);
  void on_members_changed();
  /// The peer may have missed evidence while it was away.
  void on_connected(const peer_id& peer);

private:
  void send_evidence(const peer_id& to, const equivocation& what);
  void expel_accused();

  std::size_t verifying_ = 0;
  duration again_after_ = expel_again_first;
  timer again_;
};

} // namespace troupe::brb

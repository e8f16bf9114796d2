// SPDX-License-Identifier: BSD-3-Clause
// Makes and checks the signatures of a quorum, in certificates and checkpoints. Pure.
#pragma once

#include "actors/agreement/broadcast/brb_errc.hpp"
#include "actors/runtime/crypto_job.hpp"
#include "messages/codec/brb_codec.hpp"

namespace troupe::brb {

/// Sets `to.signers` and `to.seals`. Signatures of non-members are left out.
template <class Proof>
void add_signatures(Proof& to, const std::set<peer_id>& members, const std::map<peer_id, signature>& seals) {
  to.signers.assign((members.size() + 7) / 8, 0);
  std::size_t position = 0;
  for (const auto& member : members) {
    if (const auto seal = seals.find(member); seal != seals.end()) {
      to.signers[position / 8] |= static_cast<std::uint8_t>(1u << (position % 8));
      to.seals.push_back(seal->second);
    }
    ++position;
  }
}

/// Whether the certificate names this member among its signers.
bool is_signer(const peer_id& who, const certificate& proof, const std::set<peer_id>& members);

using quorum_checks = expected<std::vector<signature_check>, brb_errc>;

/// The signatures to verify: as many as make a quorum of `members`. In the header's own generation, the
/// source's echo is its signature on the header. Errors: not_enough_signatures_to_form_quorum,
/// proof_contains_signatures_from_non_members.
quorum_checks seals_to_verify(std::string_view network, const certificate& proof,
                              const std::set<peer_id>& members);
quorum_checks seals_to_verify(std::string_view network, const checkpoint& proof,
                              const std::set<peer_id>& members);

} // namespace troupe::brb

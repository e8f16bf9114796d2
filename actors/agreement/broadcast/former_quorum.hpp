// SPDX-License-Identifier: BSD-3-Clause
// Verifies certificates and checkpoints from before a repair. Such a proof names its signers by their places
// in the list of members, which the repair has changed. Pure. See docs/protocols/membership.md, Repairs.
#pragma once

#include "actors/agreement/broadcast/certificate_check.hpp"
#include "actors/agreement/group/repairs.hpp"
#include "actors/agreement/outbox.hpp"
#include "actors/agreement/replica_memory.hpp"

namespace troupe::brb {

using signature_lists = std::vector<std::vector<signature_check>>;

/// Whether these signers, a quorum of `former`, still count now that the generation has `members`.
bool still_counts(const std::vector<signature_check>& signers, const std::set<peer_id>& former,
                  const std::set<peer_id>& members);

/// Whether a proof of the present generation might no longer count after `trust` for the newcomer. That node
/// could then never catch up.
bool would_outgrow_proofs(const replica_memory& memory, const peer_id& newcomer);

/// The signatures to verify for each set of members that `gen` may have had before its repairs. Only a member
/// may show such a proof, or the nodes that `untrust` has removed could make their own.
template <class Proof>
signature_lists former_seals(std::string_view network, const Proof& proof, generation gen,
                             const membership::view& now, const peer_id& from) {
  signature_lists all;
  if (!now.is_member(from))
    return all;
  for (const auto& former : membership::former_members(now, gen))
    if (auto checks = seals_to_verify(network, proof, former);
        checks && still_counts(*checks, former, *now.members_of(gen)))
      all.push_back(*std::move(checks));
  return all;
}

/// The signatures to verify for the present members of the checkpoint's generation, and then former_seals().
signature_lists possible_seals(std::string_view network, const checkpoint& proof, const membership::view& now,
                               const peer_id& from);

/// Why a proof is refused that no list has verified. After a repair, a member that sends it need not have
/// lied.
inline brb_errc false_quorum(const membership::view& now, generation gen, const peer_id& from) {
  return now.was_repaired(gen) && now.was_member(from) ? brb_errc::not_enough_signatures_to_form_quorum
                                                       : brb_errc::proof_contains_invalid_signatures;
}

/// `then` is told whether one of the lists is valid.
void verify_any(outbox& out, signature_lists lists, std::function<void(bool valid)> then);

} // namespace troupe::brb

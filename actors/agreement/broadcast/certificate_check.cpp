// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/certificate_check.hpp"

#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

namespace {

bool has_bit(byte_view bits, std::size_t position) {
  return position / 8 < bits.size() && (bits[position / 8] >> (position % 8) & 1) != 0;
}

quorum_checks checks_of(const digest& statement, byte_view signers, std::span<const signature> seals,
                        const std::set<peer_id>& members) {
  if (!is_quorum(seals.size(), members.size()))
    return unexpected(brb_errc::not_enough_signatures_to_form_quorum);
  for (auto position = members.size(); position < signers.size() * 8; ++position)
    if (has_bit(signers, position))
      return unexpected(brb_errc::proof_contains_signatures_from_non_members);
  std::vector<signature_check> checks;
  std::size_t position = 0;
  for (const auto& member : members)
    if (has_bit(signers, position++) && !is_quorum(checks.size(), members.size()))
      checks.push_back({member, statement, seals[checks.size()]});
  if (!is_quorum(checks.size(), members.size()))
    return unexpected(brb_errc::not_enough_signatures_to_form_quorum);
  return checks;
}

} // namespace

bool is_signer(const peer_id& who, const certificate& proof, const std::set<peer_id>& members) {
  const auto found = members.find(who);
  return found != members.end() &&
         has_bit(proof.signers, static_cast<std::size_t>(std::distance(members.begin(), found)));
}

quorum_checks seals_to_verify(std::string_view network, const certificate& proof,
                              const std::set<peer_id>& members) {
  auto checks = checks_of(echo_digest(network, proof.gen, proof.header), proof.signers, proof.seals, members);
  if (checks && proof.gen == proof.header.gen)
    for (auto& one : *checks)
      if (one.signer == proof.header.source && one.seal == proof.header_seal)
        one.message = header_digest(network, proof.header);
  return checks;
}

quorum_checks seals_to_verify(std::string_view network, const checkpoint& proof,
                              const std::set<peer_id>& members) {
  return checks_of(checkpoint_digest(network, proof.what), proof.signers, proof.seals, members);
}

} // namespace troupe::brb

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/former_quorum.hpp"

#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

bool still_counts(const std::vector<signature_check>& signers, const std::set<peer_id>& former,
                  const std::set<peer_id>& members) {
  // After `trust`, the few who were a quorum before must not go on deciding alone.
  const auto staying =
    std::ranges::count_if(signers, [&](const signature_check& one) { return members.contains(one.signer); });
  return former.size() >= members.size() || std::cmp_greater_equal(staying, witnesses(members.size()));
}

bool would_outgrow_proofs(const replica_memory& memory, const peer_id& newcomer) {
  const auto& now = memory.members.view;
  auto then = now.voters();
  if (!then.insert(newcomer).second)
    return false;
  std::set<std::size_t> signer_counts;
  if (const auto& base = memory.checkpoint.proof; base && base->what.gen == now.gen)
    signer_counts.insert(base->seals.size());
  for (const auto& [id, source] : memory.sources)
    for (const auto& proof : source.certificates)
      if (proof->gen == now.gen)
        signer_counts.insert(proof->seals.size());
  // A proof does not name its signers, so each set of members with a quorum of that size may have made it.
  auto candidates = membership::former_members(now, now.gen);
  candidates.push_back(now.voters());
  return std::ranges::any_of(candidates, [&](const std::set<peer_id>& former) {
    const auto gone = static_cast<std::size_t>(
      std::ranges::count_if(former, [&](const peer_id& one) { return !then.contains(one); }));
    return signer_counts.contains(quorum(former.size())) && former.size() < then.size() &&
           quorum(former.size()) < witnesses(then.size()) + gone;
  });
}

signature_lists possible_seals(std::string_view network, const checkpoint& proof, const membership::view& now,
                               const peer_id& from) {
  auto lists = former_seals(network, proof, proof.what.gen, now, from);
  if (auto checks = seals_to_verify(network, proof, *now.members_of(proof.what.gen)))
    lists.insert(lists.begin(), *std::move(checks));
  return lists;
}

void verify_any(outbox& out, signature_lists lists, std::function<void(bool valid)> then) {
  if (lists.empty())
    return then(false);
  const auto first = std::move(lists.front());
  lists.erase(lists.begin());
  out.verify(first, [&out, rest = std::move(lists), then = std::move(then)](bool is_valid) {
    is_valid ? then(true) : verify_any(out, rest, then);
  });
}

} // namespace troupe::brb

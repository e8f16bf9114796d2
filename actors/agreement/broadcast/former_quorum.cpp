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

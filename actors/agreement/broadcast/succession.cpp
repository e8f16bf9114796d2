// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/succession.hpp"

namespace troupe::brb {
namespace {

std::uint64_t last_known_slot(const source_memory& of) {
  return std::max(of.last_locked(), of.imported ? last_slot_in(*of.imported) : 0);
}

} // namespace

std::uint64_t last_slot_in(const lock_answer& what) {
  auto last = what.delivered;
  for (const auto& lock : what.locks)
    last = std::max(last, lock.header.sequence);
  return last;
}

std::vector<peer_id> keys_to_settle(const peer_id& key, const replica_memory& memory) {
  std::vector<peer_id> all;
  for (const auto& earlier : memory.members.view.earlier_keys(key)) {
    // A quorum has echoed the first slot of that key, so the keys before it were settled.
    if (memory.of(all.empty() ? key : all.back()).delivered() > 0)
      break;
    all.push_back(earlier);
  }
  return all;
}

bool has_settled_before(const peer_id& key, const replica_memory& memory, const lock_import& imports) {
  return std::ranges::all_of(keys_to_settle(key, memory), [&](const peer_id& old) {
    return !imports.is_needed(old) && last_known_slot(memory.of(old)) == memory.of(old).delivered();
  });
}

bool may_be_superseded(const peer_id& key, const replica_memory& memory, const lock_import& imports) {
  return std::ranges::any_of(memory.members.view.later_keys(key), [&](const peer_id& later) {
    return imports.is_needed(later) || last_known_slot(memory.of(later)) > 0;
  });
}

} // namespace troupe::brb

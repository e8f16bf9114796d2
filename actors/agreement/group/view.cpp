// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/view.hpp"

#include <ranges>

namespace troupe::membership {

std::optional<generation> view::last_generation(const peer_id& who) const {
  for (const auto& [each, all] : members | std::views::reverse)
    if (all.contains(who))
      return each;
  return std::nullopt;
}

bool view::was_member(const peer_id& who) const {
  return last_generation(who) ||
         std::ranges::any_of(repair_log, [&](const auto& one) { return one.second.who == who; });
}

bool view::is_untrusted(const peer_id& who) const {
  return std::ranges::any_of(repairs, [&](const auto& one) {
    return one.second.contains({change_kind::leave, who}) && last_generation(who) < one.first;
  });
}

// Correct members vote for no circle of keys. The limits of both loops hold even if a quorum lies.

std::vector<peer_id> view::earlier_keys(const peer_id& key) const {
  std::vector<peer_id> all;
  for (auto at = predecessors.find(key); at != predecessors.end() && all.size() < predecessors.size();
       at = predecessors.find(at->second))
    all.push_back(at->second);
  return all;
}

std::vector<peer_id> view::later_keys(const peer_id& key) const {
  std::vector<peer_id> all;
  while (all.size() < predecessors.size()) {
    const auto replaced = predecessors | std::views::values;
    const auto found = std::ranges::find(replaced, all.empty() ? key : all.back()).base();
    if (found == predecessors.end())
      break;
    all.push_back(found->first);
  }
  return all;
}

peer_id view::latest_key(const peer_id& key) const {
  const auto later = later_keys(key);
  return later.empty() ? key : later.back();
}

} // namespace troupe::membership

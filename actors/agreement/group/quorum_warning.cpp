// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/quorum_warning.hpp"

#include "actors/agreement/group/quorum.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::agreement {
namespace {

std::size_t count_of(const std::set<peer_id>& voters, const std::set<peer_id>& reachable) {
  return static_cast<std::size_t>(
    std::ranges::count_if(voters, [&](const peer_id& one) { return reachable.contains(one); }));
}

bool enough(const std::set<peer_id>& voters, const std::set<peer_id>& reachable) {
  return voters.empty() || brb::is_quorum(count_of(voters, reachable), voters.size());
}

} // namespace

std::optional<std::string> quorum_warning(const std::set<peer_id>& voters, const std::set<peer_id>& reachable,
                                          const peer_id& who, bool comes) {
  auto then = voters;
  if (comes)
    then.insert(who);
  else
    then.erase(who);
  if (voters.empty() || !enough(voters, reachable) || enough(then, reachable))
    return std::nullopt;
  return fmt::format("of {} votes {} would be reachable and {} are needed, so the group could decide nothing",
                     then.size(), count_of(then, reachable), brb::quorum(then.size()));
}

} // namespace troupe::agreement

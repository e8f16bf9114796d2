// SPDX-License-Identifier: BSD-3-Clause
#include "transport/identify/observed_addresses.hpp"

#include <algorithm>

namespace troupe::transport {

void observed_addresses::tell(link_id on, const host_key& observer, const ip_endpoint& told) {
  forget(on);
  if (told.wildcard() || told.port == 0)
    return;
  const auto address = to_multiaddr(told);
  if (!candidates_.contains(address)) {
    if (candidates_.size() >= limits_.candidates_max && !make_room())
      return;
    candidates_[address].number = ++last_number_;
  }
  ++candidates_[address].hosts[observer];
  words_.emplace(on, word{observer, address});
}

/// Makes room, so that a new address is recorded even after many false reports.
bool observed_addresses::make_room() {
  const auto least = std::ranges::min_element(candidates_, {}, [](const auto& known) {
    return std::pair{known.second.hosts.size(), known.second.number};
  });
  if (least->second.hosts.size() >= limits_.observers_min)
    return false;
  std::erase_if(words_, [&](const auto& known) { return known.second.told == least->first; });
  candidates_.erase(least);
  return true;
}

void observed_addresses::forget(link_id on) {
  const auto found = words_.find(on);
  if (found == words_.end())
    return;
  const auto said = candidates_.find(found->second.told);
  auto& hosts = said->second.hosts;
  if (--hosts[found->second.observer] == 0)
    hosts.erase(found->second.observer);
  if (hosts.empty())
    candidates_.erase(said);
  words_.erase(found);
}

std::vector<multiaddr> observed_addresses::confirmed() const {
  std::vector<multiaddr> made;
  for (const auto& [address, known] : candidates_)
    if (known.hosts.size() >= limits_.observers_min && made.size() < limits_.confirmed_max)
      made.push_back(address);
  return made;
}

} // namespace troupe::transport

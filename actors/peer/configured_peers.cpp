// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/configured_peers.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::peer {

bool configured_peers::entry::is(const peer_id& one, const std::vector<multiaddr>& by) const {
  return (!one.empty() && one == who) || std::ranges::count(by, to) > 0;
}

void configured_peers::add(const multiaddr& to, time_point now) {
  if (all_.size() < peers_max && !contains(to))
    all_.push_back({to, to.peer().value_or(peer_id{}), now});
}

bool configured_peers::contains(const multiaddr& to) const {
  return std::ranges::count(all_, to, &entry::to) > 0;
}

bool configured_peers::has_peer(const peer_id& who) const {
  return std::ranges::count(all_, who, &entry::who) > 0;
}

std::vector<configured_peers::removed> configured_peers::keep_only(const std::vector<multiaddr>& these) {
  const auto others = std::stable_partition(
    all_.begin(), all_.end(), [&](const entry& one) { return std::ranges::count(these, one.to) > 0; });
  std::vector<removed> gone;
  for (auto at = others; at != all_.end(); ++at) {
    const bool stays =
      std::any_of(all_.begin(), others, [&](const entry& one) { return one.who == at->who; });
    gone.push_back({at->to, stays ? peer_id{} : at->who});
  }
  all_.erase(others, all_.end());
  return gone;
}

void configured_peers::reached(const peer_id& who, const std::vector<multiaddr>& by) {
  for (auto& one : all_) {
    if (!one.is(who, by))
      continue;
    one.who = who;
    one.away_since.reset();
    if (std::exchange(one.told, state::connected) != state::connected)
      effects_.push(
        note{note::level::info, fmt::format("[P2P] connected to {} ({})", one.to.text(), short_name(who))});
  }
}

void configured_peers::missed(const peer_id& who, const std::vector<multiaddr>& by, const std::string& why,
                              time_point now) {
  for (auto& one : all_) {
    if (!one.is(who, by))
      continue;
    one.away_since = one.away_since.value_or(now);
    if (now - *one.away_since >= patience && std::exchange(one.told, state::away) != state::away)
      effects_.push(
        note{note::level::warn, fmt::format("[P2P] cannot reach {} ({}), trying again", one.to.text(), why)});
  }
}

} // namespace troupe::peer

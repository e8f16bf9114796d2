// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/peer_book.hpp"

#include <algorithm>

namespace troupe::peer {

std::vector<multiaddr> merged_addresses(const std::vector<multiaddr>& first,
                                        const std::vector<multiaddr>& then) {
  std::vector<multiaddr> all;
  for (const auto* part : {&first, &then})
    for (const auto& address : *part)
      if (all.size() < addresses_max && address.known() && !address.empty() &&
          std::ranges::find(all, address) == all.end())
        all.push_back(address);
  return all;
}

peer_book::entry* peer_book::find_or_add(const peer_id& who, time_point now) {
  if (const auto known = entries_.find(who); known != entries_.end())
    return &known->second;
  if (entries_.size() >= options_.peers_max) {
    const auto use = [now](const entry& one) {
      return std::pair{one.banned_until && *one.banned_until > now, one.last_seen};
    };
    auto oldest = entries_.end();
    for (auto at = entries_.begin(); at != entries_.end(); ++at)
      if (!at->second.held && (oldest == entries_.end() || use(at->second) < use(oldest->second)))
        oldest = at;
    if (oldest == entries_.end())
      return nullptr;
    entries_.erase(oldest);
  }
  auto& made = entries_[who];
  made.last_seen = now;
  return &made;
}

bool peer_book::seen(const peer_id& who, time_point now) {
  auto* e = find_or_add(who, now);
  if (e)
    e->last_seen = now;
  return e != nullptr;
}

bool peer_book::found_at(const peer_id& who, const std::vector<multiaddr>& addresses, time_point now) {
  auto* e = find_or_add(who, now);
  if (e)
    e->found = merged_addresses(addresses, e->found);
  return e != nullptr;
}

bool peer_book::told(const peer_id& who, const std::vector<multiaddr>& addresses, time_point now) {
  auto* e = find_or_add(who, now);
  if (e)
    e->told = merged_addresses(addresses, {});
  return e != nullptr;
}

void peer_book::hold(const peer_id& who, bool held) {
  if (const auto known = entries_.find(who); known != entries_.end())
    known->second.held = held;
}

void peer_book::shun(const peer_id& who, bool shunned, time_point now) {
  if (auto* e = find_or_add(who, now))
    e->shunned = shunned;
}

bool peer_book::is_shunned(const peer_id& who) const {
  const auto known = entries_.find(who);
  return known != entries_.end() && known->second.shunned;
}

std::uint32_t peer_book::points_now(const entry& e, time_point now) const {
  const auto decayed = static_cast<std::uint64_t>((now - e.points_at) / options_.point_decays_in);
  return decayed >= e.points ? 0 : e.points - static_cast<std::uint32_t>(decayed);
}

peer_book::verdict peer_book::charge(const peer_id& who, std::uint32_t cost, time_point now) {
  auto* e = find_or_add(who, now);
  // If there is no room to store its score, a peer that misbehaves is banned at once.
  if (!e)
    return verdict::banned;
  e->points = points_now(*e, now) + std::min(cost, score_limit);
  e->points_at = now;
  if (e->points < score_limit)
    return verdict::tolerated;
  e->points = 0;
  e->banned_until = now + options_.banned_for;
  return verdict::banned;
}

bool peer_book::is_banned(const peer_id& who, time_point now) const {
  const auto until = banned_until(who);
  return until && now < *until;
}

std::optional<time_point> peer_book::banned_until(const peer_id& who) const {
  const auto known = entries_.find(who);
  return known == entries_.end() ? std::nullopt : known->second.banned_until;
}

std::uint32_t peer_book::score(const peer_id& who, time_point now) const {
  const auto known = entries_.find(who);
  return known == entries_.end() ? 0 : points_now(known->second, now);
}

std::vector<multiaddr> peer_book::addresses(const peer_id& who) const {
  const auto known = entries_.find(who);
  if (known == entries_.end())
    return {};
  const auto& found = known->second.found;
  const auto& told = known->second.told;
  auto all = found;
  all.insert(all.begin() + (found.empty() ? 0 : 1), told.begin(), told.end());
  for (auto at = all.begin(); at != all.end();)
    at = std::find(all.begin(), at, *at) == at ? std::next(at) : all.erase(at);
  return all;
}

void peer_book::link_ended(const peer_id& who, const multiaddr& at, transport::transport_errc why,
                           duration lasted, time_point now) {
  using transport::transport_errc;
  const auto known = entries_.find(who);
  if (known == entries_.end())
    return;
  auto& deaths = known->second.deaths;
  if (lasted >= options_.link_proven_after)
    std::erase_if(deaths, [&](const death& one) { return one.at == at; });
  else if (why == transport_errc::keepalive_timeout || why == transport_errc::connection_lost)
    deaths.push_back({at, now});
  if (deaths.size() > addresses_max)
    deaths.erase(deaths.begin());
}

/// A single death counts as none, as the peer may just have crashed.
std::size_t peer_book::deaths_at(const peer_id& who, const multiaddr& at, time_point now) const {
  const auto known = entries_.find(who);
  if (known == entries_.end())
    return 0;
  const auto count = std::ranges::count_if(known->second.deaths, [&](const death& one) {
    return one.at == at && now - one.when < options_.deaths_kept_for;
  });
  return count < 2 ? 0 : static_cast<std::size_t>(count);
}

transport::dial_request peer_book::ranked(transport::dial_request dial, time_point now) const {
  if (!dial.wanted)
    return dial;
  const auto deaths = [&](const multiaddr& at) { return deaths_at(*dial.wanted, at, now); };
  std::ranges::stable_sort(dial.addresses, {}, deaths);
  // The dial may have a DNS name that leads to a dying address, so all of them are listed.
  for (const auto& at : addresses(*dial.wanted))
    if (deaths(at) > 0)
      dial.last_resorts.push_back(at);
  return dial;
}

std::vector<multiaddr> peer_book::direct_addresses(const peer_id& who, time_point now) const {
  auto all = addresses(who);
  std::erase_if(all, [&](const multiaddr& at) { return at.relay() || deaths_at(who, at, now) > 0; });
  return all;
}

std::vector<peer_id> peer_book::peers() const {
  std::vector<peer_id> all;
  for (const auto& [who, known] : entries_)
    all.push_back(who);
  return all;
}

} // namespace troupe::peer

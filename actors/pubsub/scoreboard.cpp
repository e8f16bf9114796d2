// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/scoreboard.hpp"

#include <algorithm>

namespace troupe::pubsub {
namespace {

/// Returns the keys under which P6 counts a peer: its IP address, and for IPv6 also its /64 prefix.
std::vector<std::string> counted_addresses(const multiaddr& address, const std::set<std::string>& shared) {
  const auto parts = address.components();
  if (parts.empty() || (parts[0].code != multiaddr_code::ip4 && parts[0].code != multiaddr_code::ip6))
    return {};
  const auto text = address.value_of(parts[0].code).value_or("");
  if (text.starts_with("127.") || text == "::1" || shared.contains(text))
    return {};
  const std::string ip{as_text(parts[0].value)};
  if (parts[0].code == multiaddr_code::ip4)
    return {ip};
  return {ip, ip.substr(0, ip.size() / 2)};
}

std::string_view state_at(double score, const peer_scoring& with) {
  return score < with.graylist_threshold  ? "graylisted"
         : score < with.publish_threshold ? "no own messages"
         : score < with.gossip_threshold  ? "no gossip"
         : score < 0                      ? "out of meshes"
                                          : "good";
}

} // namespace

standing_ptr scoreboard::connect(const peer_id& peer, const multiaddr& address, time_point now) {
  if (const auto known = present_.find(peer); known != present_.end())
    return known->second.record;
  if (present_.empty())
    next_decay_ = now + options_.with.decay_interval;
  auto& entry = present_[peer];
  const auto remembered = absent_.extract(peer);
  entry.record = remembered && now < remembered.mapped().until
                   ? remembered.mapped().record
                   : std::make_shared<standing>(peer, options_.with);
  if (options_.with.colocation_weight != 0)
    entry.addresses = counted_addresses(address, options_.shared_addresses);
  for (const auto& ip : entry.addresses)
    ++peers_on_address_[ip];
  update(entry, now);
  return entry.record;
}

void scoreboard::disconnect(const peer_id& peer, time_point now) {
  const auto known = present_.extract(peer);
  if (!known)
    return;
  const auto& [record, addresses] = known.mapped();
  for (const auto& ip : addresses)
    if (--peers_on_address_.at(ip) == 0)
      peers_on_address_.erase(ip);
  const bool was_positive = record->score() > 0;
  record->disconnect(now);
  if (was_positive) // a clean one is kept, too, as messages of the peer may still be checked
    return;
  absent_[peer] = {record, now + options_.with.retention, record->score()};
  if (absent_.size() > retained_max)
    absent_.erase(
      std::ranges::max_element(absent_, {}, [](const auto& entry) { return entry.second.score; }));
}

void scoreboard::update(const present& peer, time_point now) const {
  std::vector<std::size_t> counts;
  counts.reserve(peer.addresses.size());
  for (const auto& ip : peer.addresses)
    counts.push_back(peers_on_address_.at(ip));
  peer.record->update(options_.rate ? options_.rate(peer.record->peer()) : 0, counts, now);
}

void scoreboard::heartbeat(time_point now) {
  if (!options_.with.is_on)
    return;
  std::erase_if(absent_, [now](const auto& entry) { return entry.second.until <= now; });
  constexpr int decays_max = 60; // a longer pause of this process forgives no more
  for (int decays = 0; next_decay_ <= now; next_decay_ += options_.with.decay_interval)
    if (decays++ < decays_max)
      for (const auto& [peer, entry] : present_)
        entry.record->decay();
  for (const auto& [peer, entry] : present_)
    update(entry, now);
}

std::vector<score_report> scoreboard::report() const {
  std::vector<score_report> reports;
  const auto add = [&](const standing& record, bool is_connected) {
    const auto parts = record.parts();
    const auto score = parts.total(options_.with);
    reports.push_back({record.peer(), is_connected, score, parts, state_at(score, options_.with)});
  };
  for (const auto& [peer, entry] : present_)
    add(*entry.record, true);
  for (const auto& [peer, entry] : absent_)
    if (!entry.record->is_clean())
      add(*entry.record, false);
  std::ranges::stable_sort(reports, {}, &score_report::score);
  return reports;
}

} // namespace troupe::pubsub

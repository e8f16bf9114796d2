// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/scoreboard.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::pubsub {
namespace {

/// Returns the keys under which P6 counts a peer: its IP address, and for IPv6 also its /64 prefix.
/// A relayed peer has none, or all peers behind one relay would count as one host.
std::vector<std::string> counted_addresses(const multiaddr& address, const std::set<std::string>& shared) {
  const auto parts = address.components();
  if (parts.empty() || address.relay() ||
      (parts[0].code != multiaddr_code::ip4 && parts[0].code != multiaddr_code::ip6))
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

std::string_view cause_of(const score_parts& parts) {
  switch (std::ranges::min_element(parts.values) - parts.values.begin()) {
  case score_parts::p4:
    return "it has sent invalid messages (do both nodes have the same pubsub.signed?)";
  case score_parts::p5:
    return "this program rates it low";
  case score_parts::p6:
    return "too many peers share its IP address";
  case score_parts::p7:
    return "it has broken the rules of gossipsub";
  default:
    return "it has forwarded too few messages";
  }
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
  const auto& [record, addresses, is_shut_out] = known.mapped();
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

std::vector<note> scoreboard::take_changes(const std::function<bool(const peer_id&)>& is_direct) {
  std::vector<note> lines;
  for (auto& [peer, entry] : present_) {
    const auto score = entry.record->score();
    const bool is_shut_out = score < options_.with.publish_threshold && !is_direct(peer);
    if (std::exchange(entry.is_shut_out, is_shut_out) == is_shut_out)
      continue;
    if (is_shut_out)
      lines.push_back(
        {note::level::warn,
         fmt::format("[PUBSUB] {} {} until its score of {:.0f} recovers: {}", short_name(peer),
                     score < options_.with.graylist_threshold ? "is ignored and gets no messages"
                                                              : "gets no messages",
                     score, cause_of(entry.record->parts()))});
    else
      lines.push_back({note::level::info, fmt::format("[PUBSUB] {} takes part again: its score has recovered",
                                                      short_name(peer))});
  }
  return lines;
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

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/snapshot/verify.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::snapshot {
namespace {

using flaw = std::optional<std::string>;
using runs = std::map<peer_id, const saved*>; ///< what the nodes have saved of one service

/// Null if there is none.
const channel* channel_between(const saved& own, const peer_id& peer) {
  const auto found = std::ranges::find(own.channels, peer, &channel::peer);
  return found == own.channels.end() ? nullptr : &*found;
}

/// Checks the messages from one node to another.
flaw flaw_between(const saved& sender, const saved& receiver, const channel& outgoing,
                  const channel& incoming) {
  if (outgoing.run != receiver.run || incoming.run != sender.run)
    return "one of them has restarted";
  auto next = incoming.received + 1;
  for (const auto& each : incoming.in_flight) {
    if (each.number != next++)
      return fmt::format("message {} was recorded in place of {}", each.number, next - 1);
    if (each.sent_us > sender.saved_us || each.received_us < receiver.saved_us)
      return fmt::format("message {} was not in flight", each.number);
  }
  if (next != outgoing.sent + 1)
    return fmt::format("{} messages were sent, but {} were received or recorded", outgoing.sent, next - 1);
  const auto known = receiver.clock.find(sender.run);
  if (known != receiver.clock.end() && known->second > sender.clock.at(sender.run))
    return "the receiver knew of something that the sender did later";
  return std::nullopt;
}

flaw flaw_of(const runs& all) {
  std::int64_t found = 0;
  std::int64_t expected_total = 0;
  for (const auto& [sender, from] : all) {
    found += from->balance;
    expected_total += from->deposits;
    if (!from->clock.contains(from->run))
      return short_name(sender) + " has no clock";
    for (const auto& outgoing : from->channels) {
      const auto to = all.find(outgoing.peer);
      const auto* incoming = to == all.end() ? nullptr : channel_between(*to->second, sender);
      const auto wrong = incoming ? flaw_between(*from, *to->second, outgoing, *incoming)
                                  : flaw{"the messages were not recorded"};
      if (wrong)
        return fmt::format("from {} to {}: {}", short_name(sender), short_name(outgoing.peer), *wrong);
      for (const auto& each : incoming->in_flight)
        found += each.amount;
    }
  }
  if (found != expected_total)
    return fmt::format("the balances and the messages in flight add up to {}, not to {}", found,
                       expected_total);
  return std::nullopt;
}

flaw flaw_between(const lane_record& sender, const lane_record& receiver) {
  auto last = receiver.received;
  for (const auto& frame : receiver.in_flight) {
    if (frame.number <= last)
      return fmt::format("message {} was recorded after {}", frame.number, last);
    last = frame.number;
  }
  if (last > sender.sent)
    return fmt::format("message {} was sent after the cut, but came before the marker", last);
  const auto seen = receiver.received + receiver.in_flight.size() + receiver.unlisted + receiver.markers;
  if (sender.is_reliable ? seen != sender.sent : seen > sender.sent)
    return fmt::format("{} messages were sent, but {} were received or recorded", sender.sent, seen);
  return std::nullopt;
}

} // namespace

flaw find_lane_flaw(const recorded_lanes& nodes) {
  std::map<std::uint64_t, std::string> names;
  std::map<std::tuple<std::uint64_t, std::uint64_t, std::string_view>, const lane_record*> records;
  for (const auto& [node, lanes] : nodes) {
    const auto key = member_key(node);
    names.emplace(key, short_name(node));
    for (const auto& lane : lanes)
      records[{key, lane.peer, lane.protocol}] = &lane;
  }
  for (const auto& [place, outgoing] : records) {
    const auto& [sender, receiver, protocol] = place;
    const auto incoming = records.find({receiver, sender, protocol});
    if (const auto wrong = incoming == records.end() ? flaw{"the messages were not recorded"}
                                                     : flaw_between(*outgoing, *incoming->second))
      return fmt::format("{}: from {} to {}: {}", protocol, names.at(sender),
                         names.contains(receiver) ? names.at(receiver) : "a node that is no member", *wrong);
  }
  return std::nullopt;
}

std::set<std::string> self_recording(const saved_nodes& nodes) {
  std::set<std::string> names;
  for (const auto& [node, services] : nodes)
    for (const auto& state : services)
      if (state.run != 0)
        names.insert(state.service);
  return names;
}

flaw find_flaw(const saved_nodes& nodes) {
  std::map<std::string, runs> services;
  for (const auto& [node, all] : nodes)
    for (const auto& one : all)
      if (one.run != 0)
        services[one.service].emplace(node, &one);
  for (const auto& [name, all] : services)
    if (const auto wrong = flaw_of(all))
      return name + ": " + *wrong;
  return std::nullopt;
}

} // namespace troupe::snapshot

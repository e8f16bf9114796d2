// SPDX-License-Identifier: BSD-3-Clause
#include "actors/snapshot/coverage.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

namespace troupe::snapshot {
namespace {

/// The neighbours of a node that have answered, and name it as their neighbour, too.
std::vector<peer_id> mutual_neighbours(const peer_id& node, const survey::findings& roll) {
  auto neighbours = roll.at(node).neighbours;
  std::erase_if(neighbours, [&](const peer_id& neighbour) {
    const auto found = roll.find(neighbour);
    return neighbour == node || found == roll.end() || found->second.result != survey::outcome::answered ||
           std::ranges::count(found->second.neighbours, node) == 0;
  });
  return neighbours;
}

/// The field `unavailable` of a state.
std::optional<std::string> why_unavailable(const saved& service) {
  if (service.state.find("unavailable") == std::string::npos)
    return std::nullopt;             // spares parsing it
  boost::system::error_code ignored; // then it has no such field
  const auto state = boost::json::parse(service.state, ignored);
  const auto* why = state.find_pointer("/unavailable", ignored);
  if (why == nullptr || !why->is_string())
    return std::nullopt;
  return std::string{why->get_string().subview(0, why_max)};
}

} // namespace

membership choose_members(const snapshot_id& id, const survey::findings& roll) {
  std::set<peer_id> members{id.initiator};
  const auto admit = [&members](const peer_id& node) {
    return members.size() < members_max && members.insert(node).second;
  };
  // Breadth first, so that the members are connected through each other.
  std::vector<peer_id> observed{id.initiator};
  std::vector<std::pair<peer_id, peer_id>> links;
  for (std::size_t next = 0; next < observed.size(); ++next)
    for (const auto& neighbour : mutual_neighbours(observed[next], roll)) {
      if (admit(neighbour))
        observed.push_back(neighbour);
      if (members.contains(neighbour))
        links.emplace_back(observed[next], neighbour);
    }
  std::vector<peer_id> strangers;
  for (const auto& peer : roll.at(id.initiator).neighbours)
    if (roll.contains(peer) && roll.at(peer).result == survey::outcome::stranger && admit(peer))
      strangers.push_back(peer);

  membership chosen{cut_plan{marker{id, keys_of(members)}}, std::move(observed), std::move(strangers), {}};
  for (const auto& [first, second] : links)
    chosen.plan.link(first, second);
  for (const auto& member : chosen.observed)
    chosen.plan.set_called_ns(member, roll.at(member).answered_ns);
  for (const auto& [node, reply] : roll)
    if (reply.result != survey::outcome::answered)
      chosen.left_out.push_back(
        {node, (members.contains(node) ? "all but its public state, as " : "") + reply.why()});
    else if (!members.contains(node))
      chosen.left_out.push_back({node, members.size() == members_max
                                         ? fmt::format("a snapshot has at most {} members", members_max)
                                         : "it is not connected to a member"});
  return chosen;
}

std::vector<omission> unplanned_links(const cut_plan& plan, const survey::findings& reports) {
  std::set<std::pair<peer_id, peer_id>> pairs;
  for (const auto& [node, reply] : reports)
    for (const auto& peer : reply.neighbours)
      if (reports.contains(peer) && !plan.are_linked(node, peer))
        pairs.emplace(std::minmax(node, peer));
  std::vector<omission> links;
  links.reserve(pairs.size());
  for (const auto& [first, second] : pairs)
    links.push_back({{},
                     fmt::format("the messages between {} and {}, which have only just connected",
                                 short_name(first), short_name(second))});
  return links;
}

std::vector<std::string> checks_of(const saved_nodes& nodes, const recorded_lanes& lanes) {
  std::size_t total = 0;
  std::size_t reliable = 0;
  for (const auto& [node, records] : lanes)
    for (const auto& lane : records)
      if (!lane.is_blurred) {
        ++total;
        reliable += lane.is_reliable ? 1 : 0;
      }
  std::vector<std::string> checks;
  if (total > 0)
    checks.push_back(
      fmt::format("on {} lanes, no message was received before the cut and sent after it", total));
  if (reliable > 0)
    checks.push_back(fmt::format(
      "on the {} reliable ones, each message sent before the cut was received or in flight, once", reliable));
  for (const auto& service : self_recording(nodes))
    checks.push_back(service +
                     ": the numbers of its messages, its vector clocks, and the sum of its balances");
  return checks;
}

std::vector<omission> gaps_of(const saved_nodes& nodes, const recorded_lanes& lanes) {
  std::set<std::string> unowned;
  std::set<std::string> blurred;
  std::set<std::string> unmarked;
  std::uint64_t unlisted = 0;
  for (const auto& [node, records] : lanes)
    for (const auto& lane : records) {
      unlisted += lane.unlisted;
      if (lane.is_blurred)
        blurred.insert(lane.service);
      if (lane.service.empty())
        unowned.insert(lane.protocol);
      if (lane.marker_us == 0)
        unmarked.insert(lane.protocol);
    }
  std::vector<omission> gaps;
  for (const auto& [node, services] : nodes)
    for (const auto& state : services)
      if (const auto why = why_unavailable(state))
        gaps.push_back({node, fmt::format("some of the state of {}: {}", state.service, *why)});
  if (!unowned.empty())
    gaps.push_back({{}, fmt::format("the state behind {}, which no service owns", fmt::join(unowned, ", "))});
  if (unlisted > 0)
    gaps.push_back(
      {{}, fmt::format("the content of {} messages in flight, which were only counted", unlisted)});
  if (!unmarked.empty())
    gaps.push_back({{},
                    fmt::format("the messages in flight on {}: a marker did not come in time",
                                fmt::join(unmarked, ", "))});
  if (!blurred.empty())
    gaps.push_back(
      {{},
       fmt::format("the exact state of {}: messages passed, or its actor was down, while it was saved",
                   fmt::join(blurred, ", "))});
  gaps.push_back({{},
                  "messages between the actors of one node, those of public protocols such as GossipSub, and "
                  "those that wait for a lost connection"});
  return gaps;
}

} // namespace troupe::snapshot

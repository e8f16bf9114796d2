// SPDX-License-Identifier: BSD-3-Clause
#include "transport/address/reach_evidence.hpp"

#include "transport/address/interfaces.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace troupe::transport {

void reach_evidence::observed(link_id on, direction dialled, const multiaddr& peer, const multiaddr& seen_at,
                              const std::vector<ip_network>& interfaces) {
  const auto host = first_host(peer);
  if (peer.relay() && dialled == direction::inbound)
    relayed_callers_.insert(on);
  if (!host || peer.relay())
    return;
  auto translated = first_host(seen_at);
  if (translated && is_this_machine(interfaces, *translated))
    translated.reset();
  // A caller with IPv6, or one that has only passed the NAT of a container, says nothing about the router.
  const bool is_outside = !host->v6 && !private_block_of(translated.value_or(*host));
  auto from = is_outside ? distance::outside : distance::routed;
  if (!translated && is_this_machine(interfaces, *host))
    from = distance::machine;
  else if (!translated && is_in(interfaces, *host))
    from = distance::subnet;
  const std::string network(host->host.begin(), host->host.begin() + (host->v6 ? 6 : 3));
  witnesses_.insert_or_assign(on, witness{dialled, {from, network}, std::move(translated)});
}

void reach_evidence::link_down(link_id down, time_point now) {
  if (relayed_callers_.erase(down) > 0)
    relay_needed_until_ = now + memory;
  const auto gone = witnesses_.extract(down);
  if (!gone || gone.mapped().dialled != direction::inbound)
    return;
  const auto& from = gone.mapped().from;
  dialled_until_[from] = now + memory;
  auto alike =
    std::views::filter(dialled_until_, [&](const auto& each) { return each.first.first == from.first; });
  if (std::cmp_greater(std::ranges::distance(alike), networks_min))
    dialled_until_.erase(
      std::ranges::min_element(alike, {}, [](const auto& each) { return each.second; }).base());
}

std::optional<reach_evidence::distance> reach_evidence::farthest(direction dialled, time_point now) const {
  std::optional<distance> most;
  for (const auto& [id, one] : witnesses_)
    if (one.dialled == dialled)
      most = std::max(most, std::optional{one.from.first});
  for (const auto& [from, until] : dialled_until_)
    if (dialled == direction::inbound && now < until)
      most = std::max(most, std::optional{from.first});
  return most;
}

bool reach_evidence::is_open_to_all(time_point now) const {
  if (!relayed_callers_.empty() || now < relay_needed_until_)
    return false;
  const auto least =
    std::max(farthest(direction::outbound, now).value_or(distance::routed), distance::routed);
  std::set<std::string_view> networks;
  for (const auto& [id, one] : witnesses_)
    if (one.dialled == direction::inbound && one.from.first >= least && networks.size() < networks_min)
      networks.insert(one.from.second);
  for (const auto& [from, until] : dialled_until_)
    if (from.first >= least && now < until)
      networks.insert(from.second);
  return networks.size() >= networks_min;
}

reachability reach_evidence::judge(const std::vector<multiaddr>& announced, std::vector<multiaddr> relayed,
                                   time_point now) const {
  using state = reachability::state;
  // A neighbour behind the same router proves nothing if the node also has peers that are farther away.
  const auto callers = farthest(direction::inbound, now);
  const auto callees = farthest(direction::outbound, now);
  if (callers && callers >= callees)
    return {state::direct,
            callers == distance::machine ? "peers on this machine have dialled this node"
                                         : "peers have dialled this node",
            std::move(relayed)};
  if (!relayed.empty()) {
    auto why = "peers reach this node through the relay " + relayed.front().relay()->text();
    return {state::relayed, std::move(why), std::move(relayed)};
  }
  const auto announces_only = [&](const auto& is_useless) {
    return std::ranges::all_of(announced, [&](const multiaddr& address) {
      const auto host = first_host(address);
      return host && (is_loopback(*host) || is_useless(*host));
    });
  };
  for (const auto& [id, one] : witnesses_)
    if (const auto& outside = one.translated; outside && announces_only([&](const ip_endpoint& host) {
                                                return host != outside && private_block_of(host);
                                              }))
      return {state::unreachable,
              "it is behind a router (connect to a node that runs with --relay, or forward a "
              "port and give --announce)"};
  if (callees > distance::machine && announces_only([](const ip_endpoint&) { return false; }))
    return {state::unreachable,
            "it only listens on loopback (give --listen /ip4/0.0.0.0/tcp/4001, or connect to "
            "a node that runs with --relay)"};
  return callers ? reachability{state::unknown, "only nearby peers have dialled this node so far"}
                 : reachability{};
}

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// Decides whether others can dial this node. An inbound link shows that they can. Each peer also reports the
// address at which it sees this node; if this machine lacks that address, a router is in between. Pure; owned
// by the network.
#pragma once

#include "transport/network.hpp"

#include <map>
#include <set>

namespace troupe::transport {

class reach_evidence {
public:
  /// An inbound link counts for so long after its end. It may only have given way to an outbound one.
  static constexpr duration memory = std::chrono::minutes{10};
  /// A firewall may let a few partners in, so it takes callers from so many networks to show that all can
  /// dial.
  static constexpr std::size_t networks_min = 8;

  /// `seen_at` is this node's end of the link, as the peer sees it.
  void observed(link_id on, direction dialled, const multiaddr& peer, const multiaddr& seen_at,
                const std::vector<ip_network>& interfaces);
  void link_down(link_id down, time_point now);

  /// Whether enough peers from beyond the subnets of this machine have dialled in, and none has needed a
  /// relay.
  bool is_open_to_all(time_point now) const;
  /// `announced` are the direct addresses that peers are told.
  reachability judge(const std::vector<multiaddr>& announced, std::vector<multiaddr> relayed,
                     time_point now) const;

private:
  /// How far away the other end of a link is. `outside` is in the public internet of IPv4.
  enum class distance : std::uint8_t { machine, subnet, routed, outside };
  /// The distance of a peer, with its /24 of IPv4 or its /48 of IPv6.
  using origin = std::pair<distance, std::string>;
  struct witness {
    direction dialled;
    origin from;
    std::optional<ip_endpoint> translated; ///< the foreign host at which the peer sees this node
  };

  std::optional<distance> farthest(direction dialled, time_point now) const;

  std::map<link_id, witness> witnesses_;
  std::map<origin, time_point> dialled_until_; ///< at most networks_min of each distance
  std::set<link_id> relayed_callers_;
  time_point relay_needed_until_ = {};
};

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// Decides whether others can dial this node. An inbound link shows that they can. Each peer also reports the
// address at which it sees this node; if this machine lacks that address, a router is in between. Pure; owned
// by the network.
#pragma once

#include "transport/network.hpp"

#include <map>

namespace troupe::transport {

class reach_evidence {
public:
  /// An inbound link counts for so long after its end. It may only have given way to an outbound one.
  static constexpr duration memory = std::chrono::minutes{10};

  /// `seen_at` is this node's end of the link, as the peer sees it.
  void observed(link_id on, direction dialled, const multiaddr& peer, const multiaddr& seen_at,
                const std::vector<ip_network>& interfaces);
  void link_down(link_id down, time_point now);

  /// Whether somebody beyond the subnets of this machine has dialled in, so that no relay is needed.
  bool is_open_to_all(time_point now) const;
  /// `announced` are the direct addresses that peers are told.
  reachability judge(const std::vector<multiaddr>& announced, std::vector<multiaddr> relayed,
                     time_point now) const;

private:
  /// How far away the other end of a link is. `outside` is in the public internet of IPv4.
  enum class distance : std::uint8_t { machine, subnet, routed, outside };
  struct witness {
    direction dialled;
    distance from;
    std::optional<ip_endpoint> translated; ///< the foreign host at which the peer sees this node
  };

  std::optional<distance> farthest(direction dialled, time_point now) const;

  std::map<link_id, witness> witnesses_;
  std::map<distance, time_point> dialled_until_;
};

} // namespace troupe::transport

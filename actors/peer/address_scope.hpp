// SPDX-License-Identifier: BSD-3-Clause
// Decides which of the addresses that peers tell can be reached from this machine (docs/guides/networks.md,
// "Which addresses are dialled"). The private address of a distant peer leads to a stranger or to nowhere,
// and providers take such dials for a scan. Addresses that the user gives never pass through here. Owned by
// the peers actor.
#pragma once

#include "transport/address/ip_network.hpp"

#include <functional>

namespace troupe::peer {

class address_scope {
public:
  using networks = std::vector<transport::ip_network>;

  /// `local` are the networks that the user has declared reachable. If `interfaces` returns none, as in a
  /// simulation, nothing is filtered.
  address_scope(networks local, std::function<networks()> interfaces)
    : reachable_(std::move(local)), interfaces_(std::move(interfaces)) {}

  /// A link is up whose other end has this address.
  void met(const multiaddr& remote);

  /// Filters the addresses of one peer. If the peer has told them itself, `remote` is the other end of its
  /// link.
  std::vector<multiaddr> within(std::vector<multiaddr> told, const multiaddr& remote = {}) const;

private:
  networks reachable_; ///< the user's networks, and each private block in which a peer was met
  std::function<networks()> interfaces_;
  bool has_met_public_ = false;
  bool has_met_loopback_ = false;
};

} // namespace troupe::peer

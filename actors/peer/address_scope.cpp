// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/address_scope.hpp"

#include "transport/address/interfaces.hpp"

#include <algorithm>

namespace troupe::peer {
namespace {

/// Without a link, only the peer's other addresses tell: it is elsewhere if it has some, and none is ours.
bool may_share_machine(const address_scope::networks& interfaces, const std::vector<multiaddr>& told,
                       const multiaddr& remote) {
  if (const auto host = transport::first_host(remote))
    return !remote.relay() && is_this_machine(interfaces, *host);
  bool has_foreign_host = false;
  for (const auto& address : told) {
    const auto host = transport::first_host(address);
    if (!host || transport::is_loopback(*host) || address.relay())
      continue;
    if (is_this_machine(interfaces, *host))
      return true;
    has_foreign_host = true;
  }
  return !has_foreign_host;
}

} // namespace

void address_scope::met(const multiaddr& remote) {
  const auto host = transport::first_host(remote);
  if (!host || remote.relay())
    return;
  const auto block = private_block_of(*host);
  if (is_this_machine(interfaces_(), *host))
    has_met_loopback_ = true;
  else if (!block)
    has_met_public_ = true;
  else if (std::ranges::count(reachable_, *block) == 0)
    reachable_.push_back(*block);
}

std::vector<multiaddr> address_scope::within(std::vector<multiaddr> told, const multiaddr& remote) const {
  const auto interfaces = interfaces_();
  if (interfaces.empty())
    return told;
  const bool is_here = may_share_machine(interfaces, told, remote);
  // In a network that has nothing to do with the internet, any private address may be routed.
  const bool is_in_internet = has_met_public_ || std::ranges::any_of(interfaces, [](const auto& own) {
                                return !transport::is_loopback(own.address) && !private_block_of(own.address);
                              });
  std::erase_if(told, [&](const multiaddr& address) {
    const auto host = transport::first_host(address);
    if (host && transport::is_loopback(*host))
      return address.relay() ? !has_met_loopback_ : !is_here;
    return host && is_in_internet && private_block_of(*host) && !is_in(interfaces, *host) &&
           !is_in(reachable_, *host);
  });
  return told;
}

} // namespace troupe::peer

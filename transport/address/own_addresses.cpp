// SPDX-License-Identifier: BSD-3-Clause
#include "transport/address/own_addresses.hpp"

#include <algorithm>
#include <utility>

namespace troupe::transport {

bool own_addresses::add_listener(const multiaddr& bound) {
  bound_.push_back(bound);
  return expand();
}

bool own_addresses::set_interfaces(std::vector<ip_endpoint> interfaces) {
  interfaces_ = std::move(interfaces);
  std::erase_if(used_, [this](const ip_endpoint& one) { return std::ranges::count(interfaces_, one) == 0; });
  return expand();
}

bool own_addresses::used(const ip_endpoint& local) {
  const ip_endpoint host{local.v6, local.host, 0, {}};
  // A link on this machine says nothing about how others reach it.
  if (is_loopback(host) || std::ranges::count(interfaces_, host) == 0 || std::ranges::count(used_, host) > 0)
    return false;
  used_.push_back(host);
  return expand();
}

bool own_addresses::expand() {
  auto ranked = used_;
  for (const auto& one : interfaces_)
    if (std::ranges::count(used_, one) == 0)
      ranked.push_back(one);
  const auto share = std::max<std::size_t>(expanded_total_max / std::max<std::size_t>(bound_.size(), 1), 1);
  std::vector<multiaddr> expanded;
  for (const auto& listener : bound_) {
    const auto addresses = expand_wildcard(listener, ranked, dual_stack_);
    std::copy_n(addresses.begin(), std::min(addresses.size(), share), std::back_inserter(expanded));
  }
  return std::exchange(all_, std::move(expanded)) != all_;
}

} // namespace troupe::transport

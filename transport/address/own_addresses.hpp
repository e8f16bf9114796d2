// SPDX-License-Identifier: BSD-3-Clause
// The addresses at which a node listens, with wildcards expanded. A host of containers has many interfaces
// that lead nowhere, and peers only dial and pass on so many addresses. So the interfaces that have carried a
// link come first. Pure.
#pragma once

#include "transport/address/interfaces.hpp"

namespace troupe::transport {

class own_addresses {
public:
  /// Wildcards expand to so many addresses together. With the observed ones, these fit into the signed
  /// records that peers pass on.
  static constexpr std::size_t expanded_total_max = 26;

  explicit own_addresses(bool dual_stack) : dual_stack_(dual_stack) {}

  // These return true if all() has changed.
  bool add_listener(const multiaddr& bound);
  bool set_interfaces(std::vector<ip_endpoint> interfaces);
  /// A link is up whose socket has this local address.
  bool used(const ip_endpoint& local);

  const std::vector<multiaddr>& all() const { return all_; }

private:
  bool expand();

  bool dual_stack_;
  std::vector<multiaddr> bound_;
  std::vector<ip_endpoint> interfaces_; ///< in the order of the system
  std::vector<ip_endpoint> used_;       ///< those of them that have carried a link
  std::vector<multiaddr> all_;
};

} // namespace troupe::transport

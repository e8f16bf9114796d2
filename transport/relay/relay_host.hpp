// SPDX-License-Identifier: BSD-3-Clause
// The network, as the parts of circuit relay see it. I/O thread only.
#pragma once

#include "transport/network.hpp"

namespace troupe::transport {

class relay_host {
public:
  virtual ~relay_host() = default;
  virtual const peer_id& self() const = 0;
  virtual void dial(dial_request request) = 0;
  /// The newest link to the peer that goes through no relay, or null.
  virtual link_ptr direct_link_to(const peer_id& peer) const = 0;
  /// The direct addresses that peers are told.
  virtual std::vector<multiaddr> announced_addresses() const = 0;
  virtual std::uint64_t unix_seconds() const = 0;
  virtual void log(const std::string& line) = 0;
  /// Logs a line that strangers can cause, unless the same line was written a moment ago.
  virtual void notice(const std::string& line) = 0;
};

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// The open links to one peer, as the peers actor sees them. The peer's own actor chooses the link for the
// session (link_set.hpp).
#pragma once

#include "actors/peer/link_port.hpp"

#include <map>

namespace troupe::peer {

struct open_links {
  struct entry {
    transport::link_ptr link;
    std::shared_ptr<link_port> port;
    time_point since = {};
  };

  std::map<link_id, entry> all;
  std::optional<link_id> kept; ///< carries the session

  bool empty() const { return all.empty(); }
  /// The link on which new streams are opened. There must be one.
  const entry& current() const;
  /// The address at which this node has dialled the peer, if it did.
  std::optional<multiaddr> reached_at() const;
  /// Whether the peer is on this machine. A relay on this machine says nothing about the peers behind it.
  bool has_loopback() const;
  /// Whether the peer is on this machine, and runs as the user of this process or as root.
  bool has_own_user() const;
  /// Whether a reservation or a circuit needs one of the links.
  bool is_pinned() const;
  bool has_streams() const;
  /// Whether a link was used since the last call.
  bool take_use() const;
  std::vector<open_connection> listed() const;
};

} // namespace troupe::peer

// SPDX-License-Identifier: BSD-3-Clause
// The typed handles of the peers subsystem, and the messages that contain them.
#pragma once

#include "actors/peer/peer_signals.hpp"
#include "actors/runtime/shell/typed.hpp"

namespace troupe::peer {

/// Is told when sessions start and end.
using subscriber = handle<takes<joined>, takes<left>>;

/// Subscribes. A new subscriber is first told about the current sessions. One that has restarted subscribes
/// again with its old address.
struct subscribe {
  subscriber who;
};
/// Is told about connections to any libp2p peer, also without a session. A new one is first told about the
/// current connections.
using connection_watcher = handle<takes<connected>, takes<identified>, takes<disconnected>>;
struct watch_connections {
  connection_watcher who;
};
/// Is told why peers cannot be reached, as long as it lives.
using trouble_watcher = handle<takes<trouble>>;
struct watch_trouble {
  trouble_watcher who;
};
/// Finds peers by their id. Asked when the book has no address of a peer, or none that still works.
using locator = handle<takes<locate>>;
struct use_locator {
  locator who;
};
/// Request: lists the peers in the book and the protected ones, sorted by peer id. This node is included if
/// it is protected. With `only`, lists that peer, or none if it is unknown.
struct list_peers {
  std::optional<peer_id> only = {};
};
using peer_list = std::vector<peer_entry>;

/// The peers actor of a node. It supervises the peer actors, and forwards messages to them.
using peers_handle =
  handle<takes<send_frames>, takes<lane_spec>, takes<mount_protocol>, takes<unmount>, takes<subscribe>,
         takes<watch_connections>, takes<watch_trouble>, takes<use_locator>, takes<located>, takes<connect>,
         takes<configure>, takes<reach>, takes<disconnect>, takes<protect>, takes<misbehaved>,
         takes<open_stream>, answers<peer_list, list_peers>>;

} // namespace troupe::peer

// SPDX-License-Identifier: BSD-3-Clause
// The peers actor. It supervises one peer_actor per peer and forwards messages to them. It also keeps the
// peer book, the mounted protocols and the watchers. What must survive its own restart is in peers_memory,
// which its owner holds.
#pragma once

#include "actors/peer/configured_peers.hpp"
#include "actors/peer/network_bridge.hpp"
#include "actors/peer/peer_book.hpp"
#include "actors/peer/peer_counters.hpp"
#include "actors/peer/peer_interface.hpp"
#include "actors/peer/protected_peers.hpp"
#include "actors/peer/remembered_peers.hpp"
#include "actors/peer/retained_budget.hpp"
#include "actors/runtime/shell/io_unit.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>

namespace troupe::peer {

/// Outlives the peers actor. Nobody else uses it.
struct peers_memory {
  std::vector<std::shared_ptr<const lane_spec>> lanes; ///< mounted, in order; at most 32
  std::vector<subscriber> subscribers;                 ///< at most subscribers_max; so are the next two
  std::vector<connection_watcher> connection_watchers;
  std::vector<trouble_watcher> trouble_watchers;
  std::set<peer_id> kept;                           ///< peers of `connect`, to stay connected to
  std::set<peer_id> introduced;                     ///< found by introductions; redialled while there is room
  std::vector<std::vector<multiaddr>> kept_unknown; ///< addresses of `connect` whose peer is not known yet
  /// Those of `kept` that were found by such addresses. Another peer may answer there one day.
  std::map<peer_id, std::vector<multiaddr>> found_by_address;
  configured_peers configured; ///< those of which the user is told
  protected_peers marked;
  locator finder;              ///< null: peers without an address cannot be found
  std::set<peer_id> joined;    ///< peers in session, as subscribers were told
  std::set<peer_id> connected; ///< connected peers, as watchers were told
  peer_book book;
  remembered_peers remembered; ///< the few peers that are stored for the next start
  std::uint64_t lives = 0;     ///< peer actors started so far, for their incarnations
};

/// Which users of this machine may look into the node through nodes of their own. `own` includes root.
enum class local_users : std::uint8_t { none, own, all };

struct peers_options {
  std::shared_ptr<transport::network> network;
  std::shared_ptr<network_bridge> bridge; ///< the observer that `network` was started with
  std::shared_ptr<io_unit> unit;          ///< null in simulation
  std::string network_id = "troupe";      ///< at most 64 bytes; only peers with the same one have sessions
  std::uint64_t features = 0;
  std::uint16_t version_max = 1; ///< of the session protocol, see session_options
  bool introduce = true;         ///< tell peers about each other, and dial introduced peers
  /// Stores the peers to find again after a restart. Null: none are stored.
  std::function<void(const std::vector<known_peer>&)> remember = nullptr;
  /// Returns the address of a peer, for the log. Called from any thread; may be null.
  std::function<std::string(const peer_id&)> address_of = nullptr;
  std::size_t connections_low = 32;  ///< with so many connected peers, introduced ones are not dialled
  std::size_t connections_high = 96; ///< above this, the peers idle the longest are closed
  duration grace = std::chrono::seconds{30}; ///< age from which on a connection may be closed for that
  std::size_t peers_max = 1024; ///< peers with an actor; a new one replaces one without a session
  /// Open links; a new one replaces one without a session. Less than the network's limit, so that new links
  /// get through.
  std::size_t links_max = 896;
  std::size_t dials_max = 64; ///< dials at once; others wait
  std::shared_ptr<retained_budget> retained = std::make_shared<retained_budget>(); ///< shared by all sessions
  std::shared_ptr<peer_counters> counters = std::make_shared<peer_counters>();
  std::shared_ptr<peers_memory> memory = std::make_shared<peers_memory>();
  std::vector<transport::ip_network> local_networks = {}; ///< private networks that can be reached from here
  local_users trusted_users = local_users::all;
  bool tries_quic = false; ///< A TCP address without a peer id is also dialled with QUIC.
};

constexpr std::size_t subscribers_max = 64; ///< of each kind

/// Started by the node's supervision tree. Its address is a proxy of peers_handle.
peers_handle spawn_peers(caf::actor_system& system, node_context context, peers_options options);

} // namespace troupe::peer

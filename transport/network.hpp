// SPDX-License-Identifier: BSD-3-Clause
// The network interface of a node: listen, dial, mount protocols, observe links. Two implementations:
// socket_network (TCP and QUIC) and sim.
#pragma once

#include "messages/types/expected.hpp"
#include "messages/types/multiaddr.hpp"
#include "transport/address/ip_network.hpp"
#include "transport/link.hpp"
#include "transport/protocol.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::transport {

/// What a peer says about itself through identify (docs/protocols/identify.md). Missing fields are empty.
struct identity {
  std::string agent_version;
  std::string protocol_version;
  std::vector<std::string> protocols;
  std::vector<multiaddr> listen_addresses; ///< at most 32 are kept; unknown ones are dropped
  multiaddr observed_address;              ///< the address at which the peer sees us
  bytes signed_record; ///< the same addresses in a signed envelope, signature checked; may be empty
};

/// Shared, because it is large.
using identity_ptr = std::shared_ptr<const identity>;

struct dial_request {
  dial_id id;                       ///< chosen by the caller and returned with the result
  std::optional<peer_id> wanted;    ///< the peer that must answer; any peer if empty
  std::vector<multiaddr> addresses; ///< tried in order, each with its own time limit
  /// Those of `addresses` that must not win a race against the others. Relayed addresses never do.
  std::vector<multiaddr> last_resorts = {};
};

struct transport_error {
  transport_errc code;
  std::string detail; ///< what failed, why, and what to do, in one line
  bool is_refusal = false; ///< the peer has closed the connection as soon as it knew who had dialled
};

/// What a node knows about whether others can dial it (docs/guides/networks.md, "Behind a router").
struct reachability {
  enum class state : std::uint8_t { unknown, direct, relayed, unreachable };
  state is = state::unknown;
  std::string why = "no peer has dialled this node yet"; ///< one line for the user
  std::vector<multiaddr> relayed_addresses = {};         ///< the node's addresses at relays, without its /p2p
};

/// Receives the events of a network, on its thread.
class network_observer {
public:
  virtual ~network_observer() = default;
  /// The link is authenticated and multiplexed. `dialled` is the id of the dial, if we dialled. Each link_up
  /// is followed by one link_down.
  virtual void link_up(const link_ptr& up, std::optional<dial_id> dialled) = 0;
  /// Identify finished, or a push changed the peer's identity.
  virtual void link_identified(const link_ptr& on, const identity& told) = 0;
  virtual void link_down(const link_ptr& down, transport_errc why) = 0;
  virtual void dial_failed(dial_id id, const transport_error& why) = 0;
  /// Our own listen or observed addresses changed. Peers have been told.
  virtual void addresses_changed() {}
};

class network {
public:
  virtual ~network() = default;

  /// Starts reporting to `observer`, which must outlive stop(). May be called before or after listen().
  virtual void start(network_observer& observer) = 0;
  /// Binds one address. Wildcard hosts and port 0 are allowed. Returns the bound address with its real port.
  virtual expected<multiaddr, transport_error> listen(const multiaddr& at) = 0;
  virtual void dial(dial_request request) = 0;
  virtual void mount(protocol what) = 0;
  /// Streams that are already open stay open.
  virtual void unmount(const std::string& id) = 0;
  /// Closes all links and listeners. After it returns, no handler or observer is called.
  virtual void stop() = 0;

  virtual const peer_id& self() const = 0;
  /// The addresses at which we can be reached, with wildcards expanded, without /p2p.
  virtual std::vector<multiaddr> listen_addresses() const = 0;
  virtual std::vector<std::string> protocols() const = 0;
  /// The addresses of this machine, with their subnets.
  virtual std::vector<ip_network> interfaces() const { return {}; }
  virtual reachability reachable() const { return {}; }

  /// Runs `task` on the network's thread, after the tasks queued before.
  virtual void post(std::function<void()> task) = 0;
  /// `hook` runs on the network's thread at the end of every turn, that is after a burst of reads or a posted
  /// task. Actors that were woken by handlers run there without a thread switch.
  virtual void at_turn_end(std::function<void()> hook) = 0;
};

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// The places that this node reserves at relays, so that others can dial it there (docs/protocols/relay.md).
// Each peer that the node has dialled and that offers to relay is a candidate. Owned by the network; I/O
// thread only.
#pragma once

#include "transport/relay/relay_host.hpp"
#include "transport/relay/relay_stream.hpp"

#include <map>

namespace troupe::transport {

class reservations {
public:
  explicit reservations(relay_host& host) : host_(host) {}

  void identified(const link_ptr& on, const identity& told);
  void link_down(link_id down);
  /// Reserves and renews until the node has `wanted` places. A surplus place is not renewed, but stays in use
  /// until it ends, as peers may only know that address.
  void tick(std::size_t wanted, time_point now);

  /// Whether the node has a place at this relay, or has just asked for one.
  bool uses(const peer_id& relay) const;
  std::vector<multiaddr> addresses() const;

private:
  static constexpr duration retry_min = std::chrono::seconds{5};
  static constexpr std::size_t dialled_max = 16;

  struct candidate {
    link_ptr on;
    multiaddr at; ///< where this node has dialled the relay, with its /p2p
    relay_stream_ptr asking = nullptr;
    std::vector<multiaddr> addresses = {}; ///< not empty while the node has a place there
    link::pin pin = nullptr;
    time_point due = {}; ///< the time limit of the request, or else the time for the next one
    duration retry_after = retry_min;
    time_point ends = {};    ///< The reservation is valid until this time.
    bool is_lapsing = false; ///< The reservation is surplus, or the relay does not renew it.

    bool is_used() const { return asking || !addresses.empty(); }
  };

  void take_answer(candidate& relay, time_point now);

  relay_host& host_;
  std::map<link_id, candidate> candidates_;
  /// The latest relays that this node has dialled. A relay in the same network may be the first to dial next
  /// time.
  std::vector<multiaddr> dialled_;
};

} // namespace troupe::transport

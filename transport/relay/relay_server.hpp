// SPDX-License-Identifier: BSD-3-Clause
// The relay of circuit relay v2 (docs/protocols/relay.md). It grants reservations, and joins a stream from
// a dialler with a stream to a peer that has one. It cannot read what passes. Owned by the network; I/O
// thread only.
#pragma once

#include "transport/net/connection.hpp"
#include "transport/relay/relay_host.hpp"
#include "transport/relay/relay_stream.hpp"

namespace troupe::transport {

class relay_server {
public:
  relay_server(relay_host& host, const network_options& options, live_counters& counters)
    : host_(host), key_(options.key), limits_(options.relay), counters_(counters) {}

  /// Takes a stream of the protocol hop.
  lane_handler_ptr accept(const link_ptr& from);
  void link_down(const link& down);
  void tick(time_point now);

private:
  struct reservation {
    host_key host;
    link::pin pin;
    time_point until;
  };
  /// One side of a circuit. The numbers are about the bytes that come from this side.
  struct side {
    peer_id peer = {};
    relay_stream_ptr stream = nullptr;
    link::pin pin = nullptr;
    std::uint64_t forwarded = 0;
    std::uint64_t granted = 0;
    std::size_t small_writes = 0; ///< chunks that were not full, since the other side's queue was last empty
  };
  /// A stream of the protocol hop, and the circuit that may come of it.
  struct request {
    enum class phase : std::uint8_t { reading, answered, connecting, relaying };

    link_ptr from;
    side source;
    time_point due;
    side target = {};
    phase is = phase::reading;
  };

  void advance(std::uint64_t number);
  void serve(request& asked, std::uint64_t number);
  relay_message reserve(const link& from);
  relay_status connect(request& asked, std::uint64_t number);
  bool forward(side& from, const side& to);
  static void conclude(request& asked, const relay_message& answer);
  void drop_target(request& asked);
  void end(std::uint64_t number);
  relay_message with_limits(relay_message message) const;

  relay_host& host_;
  const key_pair& key_;
  const relay_options& limits_;
  live_counters& counters_;
  std::map<peer_id, reservation> reservations_;
  std::map<std::uint64_t, request> requests_; ///< each link has at most relay_streams_max
  std::uint64_t last_request_ = 0;
  std::multiset<peer_id> circuit_ends_; ///< has both peers of each circuit
};

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// The options of a socket_network, and its counters.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/types/time.hpp"
#include "transport/admission/gate.hpp"
#include "transport/identify/identify_service.hpp"
#include "transport/tcp/upgrade_protocols.hpp"
#include "transport/yamux/session.hpp"

#include <array>
#include <functional>

namespace troupe::transport {

/// Circuit relay v2 (docs/protocols/relay.md).
struct relay_options {
  bool serves = false; ///< whether this node relays for others; the limits below are for that
  std::size_t reservations_max = 256;
  std::size_t reservations_per_host = 16;
  std::size_t circuits_max = 1024;
  std::size_t circuits_per_peer = 64;
  std::uint32_t circuit_seconds = 0; ///< how long a circuit may last; 0: no limit
  std::uint64_t circuit_bytes = 0;   ///< what a circuit may carry in each direction; 0: no limit
  duration reservation_lasts = std::chrono::hours{1};
  std::size_t relays_wanted = 0; ///< relays at which this node reserves a place, unless others can dial it
};

struct network_options {
  explicit network_options(key_pair host) : key(std::move(host)) {}

  key_pair key; ///< our identity

  bool reuse_address = true; ///< bind even if recently closed connections still use the port
  bool dual_stack = false;   ///< an /ip6/:: listener also accepts IPv4 connections
  int backlog = 1024;        ///< connections that the kernel queues until they are accepted

  identify_options identify; ///< what we tell peers about us

  gate_limits admission; ///< limits on connections, unfinished handshakes, and the rate per host
  /// Decides on each authenticated peer, and on each address before it is dialled for a known peer. Called on
  /// the I/O thread. Null lets everybody in.
  std::function<bool(const peer_id&, const multiaddr&)> may_connect;

  // For TCP, in the order of preference. Neither list may be empty.
  std::vector<security_protocol> security{security_protocol::tls, security_protocol::noise};
  std::vector<muxer_protocol> muxers{muxer_protocol::yamux};
  bool early_muxers = true; ///< negotiate the muxer in the handshake; if off, with multistream after it

  bool dial_quic = true;
  bool udp_offload = true; ///< let one system call carry many packets of QUIC (GSO and GRO)

  /// The limits on streams and queues and the times of keep-alives also hold for mplex and QUIC.
  yamux::session_options session;
  std::size_t peer_bytes_max = 64u << 20; ///< receive windows of one connection together
  std::size_t node_bytes_max = 1u << 30;  ///< receive windows of all connections together
  /// Data waiting to be sent on one connection; more closes the writing lane.
  std::size_t peer_sends_max = 256u << 20;
  std::size_t node_sends_max = 1u << 30; ///< the same for all connections together
  std::size_t dials_waiting_max = 1024;  ///< dials waiting for a free handshake; further ones fail at once

  /// For each step (choice of security, handshake, muxer), and for a lane's negotiation.
  duration phase_timeout = std::chrono::seconds{10};
  duration address_timeout = std::chrono::seconds{6}; ///< for one address of a dial, until the link is up
  duration idle_inbound = std::chrono::minutes{5};    ///< until a link without lanes is closed; zero = never
  duration idle_outbound = std::chrono::minutes{5};
  duration stall_timeout = std::chrono::seconds{60}; ///< until a peer is closed that accepts no data
  /// Until a connection is closed whose data the peer's host does not acknowledge, although it is sent again.
  duration unanswered_timeout = std::chrono::seconds{8};
  duration linger = std::chrono::seconds{2}; ///< how long a closing connection may take to send queued data
  duration drain = std::chrono::seconds{60}; ///< how long the lanes of a superseded link may take to end

  relay_options relay;
  std::vector<ip_network> denied_networks; ///< their hosts are neither dialled nor accepted
  /// Gets lines for the operator about refused peers and about relays, on the I/O thread. May be null.
  std::function<void(const std::string&)> log;
};

/// Totals since the network was made. The numbers are read one by one, so they may not fit together exactly.
struct network_counters {
  std::uint64_t accepted = 0;       ///< inbound connections, also refused ones
  std::uint64_t dialled = 0;        ///< sockets, one for each address tried
  std::uint64_t links = 0;          ///< links established
  std::uint64_t links_open = 0;     ///< links open now
  std::uint64_t bytes_received = 0; ///< encrypted bytes
  std::uint64_t bytes_sent = 0;
  std::uint64_t reads = 0; ///< number of read system calls
  std::uint64_t writes = 0;
  std::array<std::uint64_t, 32> ended{}; ///< closed connections by transport_errc, including refused ones
  /// Closed streams of both directions by transport_errc, including refused ones.
  std::array<std::uint64_t, 32> lanes_ended{};
  // These three count what this node does as a relay.
  std::uint64_t reservations = 0;
  std::uint64_t circuits = 0;
  std::uint64_t bytes_relayed = 0;
};

} // namespace troupe::transport

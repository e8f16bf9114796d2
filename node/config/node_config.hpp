// SPDX-License-Identifier: BSD-3-Clause
// All settings of a node with their defaults, units and limits. config_loader fills it. Immutable
// afterwards and passed by value.
#pragma once

#include "actors/runtime/setting.hpp"
#include "messages/types/expected.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe {

/// New members go to the end, as designated initialisers depend on the order.
struct node_config {
  // [node]
  /// multiaddrs; port 0 = any free port
  std::vector<std::string> listen{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"};
  /// data directory; empty = PROGRAM-data with stored kinds, or else a new key and nothing stored
  std::string data;
  std::string key = "identity.key"; ///< key file, relative to `data`, or absolute
  std::string network =
    "troupe"; ///< network id, 1 to 64 bytes; nodes of different networks refuse each other
  std::vector<std::string> peers; ///< ip:port or multiaddr; connected at start
  /// host:port of the HTTP API; "auto" = as in api_server::options; "off" = none
  std::string api = "auto";
  std::string api_token;             ///< bearer token; required when `api` is not a loopback address
  std::string log = "info";          ///< trace, debug, info, warn, error, off
  bool repl = true;                  ///< read commands from standard input
  std::string agent_version;         ///< empty = troupe/<version>
  bool signed_record = true;         ///< send a signed peer record in identify
  /// Data that peers have not acknowledged yet, for all sessions together.
  std::uint64_t max_retained_bytes = 256u << 20;
  /// Multiaddrs that peers are told; empty = those that it listens on.
  std::vector<std::string> announce = {};
  /// host:port at which folders and feeds are served to browsers; "off" or "" = nowhere
  std::string gateway = "off";
  /// Peer ids, or files of them, that may look into the node (docs/reference/trust.md, "Who may look").
  std::vector<std::string> observers = {};
  /// A domain with a wildcard record, below which the gateway gives each site a host; "" = only localhost
  std::string gateway_domain = {};
  /// These three are the other fields of gateway_rules.
  std::vector<std::string> gateway_sites = {};
  std::vector<std::string> gateway_blocked = {};
  bool gateway_serves_all = false;
  std::string gateway_certificate = {}; ///< PEM file; empty = no TLS
  std::string gateway_key = {};

  // [peers]
  bool introductions = true;          ///< tell peers about each other, and dial peers learnt this way
  std::uint64_t connections_low = 32; ///< with this many peers, introduced ones are no longer dialled
  /// Above this, the connection that has been idle for longest is closed.
  std::uint64_t connections_high = 96;
  std::uint64_t connections_grace_s = 30; ///< new connections are not closed during this time
  std::vector<std::string> allow = {};    ///< peer ids, or files of them; if any are given, no others connect
  std::vector<std::string> deny = {};     ///< peer ids, or files of them; these never connect

  // [transport]
  std::uint64_t max_connections = 1024;
  std::uint64_t max_pending_handshakes = 128;
  std::uint64_t host_rate = 50;   ///< inbound connections per second from one host
  std::uint64_t host_burst = 500; ///< inbound connections from one host in a burst
  std::uint64_t idle_timeout_inbound_s = 300;
  std::uint64_t idle_timeout_outbound_s = 300;
  bool reuse_address = true;
  bool early_muxers = true; ///< negotiate the muxer inside the handshake of TLS or Noise
  std::vector<std::string> security{"tls", "noise"}; ///< for TCP, in the order of preference
  std::vector<std::string> muxers{"yamux"};          ///< for TCP, in the order of preference; also "mplex"
  bool dial_quic = true;

  /// Settings of services that differ from their defaults, such as {"agreement.type", "at2"}. The
  /// services' own tables define them.
  std::map<std::string, setting_value, std::less<>> services;

  // [peers]; each item is a network such as 10.0.0.0/8, or one IP address
  std::vector<std::string> deny_addresses = {}; ///< never dialled or accepted
  std::vector<std::string> local_networks = {}; ///< private, but dialled when a peer tells an address there

  // [relay]
  bool relay = false; ///< node.relay: carry connections for nodes that nobody can dial
  std::uint64_t relay_reservations = 256;
  std::uint64_t relay_reservations_per_host = 16;
  std::uint64_t relay_circuits = 1024;
  std::uint64_t relay_circuits_per_peer = 64;
  std::uint64_t relay_circuit_seconds = 0; ///< 0 = no limit
  std::uint64_t relay_circuit_bytes = 0;   ///< 0 = no limit
  bool use_relays = true; ///< peers.use_relays: reserve a place at relays, unless others can dial this node

  // [node]; see docs/reference/http-api.md, "Access"
  std::string api_read_token = {};
  std::string api_call_token = {};
  std::string api_certificate = {}; ///< PEM file; empty = the API has no TLS
  std::string api_key = {};         ///< PEM file
  bool api_behind_proxy = false;    ///< beyond loopback, take tokens without TLS
  bool trust_local_users = false;   ///< admit all users of this machine, and not only this one and root

  /// node.in_memory: without `data`, keep actors and files in memory, and lose them at the end.
  bool in_memory = false;
};

} // namespace troupe

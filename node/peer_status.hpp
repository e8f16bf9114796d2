// SPDX-License-Identifier: BSD-3-Clause
// What a node knows of a peer, for the console and the HTTP API.
#pragma once

#include <string>
#include <vector>

namespace troupe {

struct connection_status {
  std::string address;   ///< the other end of the socket, or the address of the relay with /p2p-circuit
  std::string transport; ///< "tcp", "quic" or "relay"
  bool inbound = false;  ///< the peer has dialled
};

struct peer_status {
  std::string peer;    ///< base58
  std::string actor;   ///< "i:877dca"
  std::string address; ///< multiaddr, empty if unknown
  bool self = false;
  bool connected = false;
  bool session = false; ///< true if the peer speaks troupe's session protocol and hellos were exchanged
  std::string agent;
  std::vector<std::string> marks;                  ///< what services report about it, such as "voting"
  std::vector<connection_status> connections = {}; ///< the one that is in use comes first
};

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// Why a dial, a link or a lane ended. Numbers appear in metrics and in
// docs/protocols/errors.md and are never reused.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::transport {

enum class transport_errc : std::uint8_t {
  none = 0,
  closed_locally = 1,  ///< we closed it
  closed_remotely = 2, ///< the peer closed it properly (go-away, FIN)
  connection_lost = 3, ///< the socket failed or closed without notice
  dial_failed = 4,     ///< no address answered
  dial_timeout = 5,
  address_unusable = 6,      ///< the address has no supported transport, or its name does not resolve
  listen_failed = 7,         ///< the address cannot be bound
  negotiation_failed = 8,    ///< multistream: no common security protocol or muxer
  negotiation_malformed = 9, ///< multistream: invalid message
  tls_failed = 10,           ///< error in the handshake or record layer
  certificate_refused = 11,  ///< not a libp2p certificate, or not signed by its host key
  wrong_peer = 12,           ///< authenticated, but not the wanted peer
  self_dial = 13,            ///< the address leads to this node
  mux_violation = 14,        ///< yamux, mplex, QUIC: invalid frame, window exceeded, wrong parity ...
  phase_timeout = 15,        ///< a step of the handshake took too long
  idle = 16,                 ///< only keep-alives during the idle timeout
  keepalive_timeout = 17,    ///< no answer to a ping
  too_many_connections = 18,
  too_many_handshakes = 19,
  rate_limited = 20, ///< the host opened connections too fast
  too_many_lanes = 21,
  memory_exceeded = 22,  ///< a memory limit of the stream, peer or node
  protocol_unknown = 23, ///< multistream: the protocol is not mounted
  lane_reset = 24,       ///< the peer reset the lane
  link_closed = 25,      ///< the lane's link ended
  refused = 26,          ///< the accept handler refused it
  stopped = 27,          ///< the network is shutting down
  superseded = 28,       ///< another connection to this peer is used instead
  misbehaved = 29,       ///< closed because of the peer's score
  noise_failed = 30,     ///< error in the Noise handshake or in a later message
  not_allowed = 31,      ///< peers.allow, peers.deny or the embedder keeps the peer out
};

/// The error's name as written above, used in logs, metrics and documents.
std::string_view name_of(transport_errc code);
/// A one-line explanation for people.
std::string_view meaning_of(transport_errc code);

} // namespace troupe::transport

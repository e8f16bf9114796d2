// SPDX-License-Identifier: BSD-3-Clause
// Answers the datagrams that belong to no connection, and keeps no state for them. The sender of a datagram
// can be forged, so every dialler first gets a Retry with a token, which it must send back. No answer is
// larger than its datagram. Without I/O.
#pragma once

#include "messages/crypto/keys.hpp"
#include "transport/quic/library.hpp"
#include "transport/quic/udp_path.hpp"

#include <array>
#include <optional>
#include <variant>

namespace troupe::transport::quic {

using reset_token = std::array<std::uint8_t, NGTCP2_STATELESS_RESET_TOKENLEN>;

/// The first packet of a dialler that has shown that it receives at its address. It points into the datagram.
struct proven_initial {
  ngtcp2_pkt_hd header;
  ngtcp2_cid first_id; ///< the destination id of the packet that got the Retry
};

/// Returns the connection id that a datagram is meant for, or nothing if it is not QUIC.
std::optional<byte_view> destination_of(byte_view datagram);
ngtcp2_cid random_connection_id();

class greeter {
public:
  static constexpr duration token_lifetime = std::chrono::seconds{10};

  /// The tokens of stateless resets depend on the host key alone. So after a restart, the node can tell its
  /// former peers that their connections are gone.
  explicit greeter(const key_pair& host);

  /// Returns a connection to accept, or an answer to send, which is empty if the datagram is ignored.
  std::variant<proven_initial, bytes> greet(byte_view datagram, const socket_address& from,
                                            time_point now) const;
  /// The answer to a dialler for which there is no room.
  static bytes refusal(const proven_initial& initial, std::uint64_t code = NGTCP2_CONNECTION_REFUSED);
  reset_token token_for(const ngtcp2_cid& id) const;

private:
  bytes retry(const ngtcp2_pkt_hd& header, const socket_address& from, time_point now) const;
  bytes stateless_reset(byte_view id, std::size_t received) const;

  std::array<std::uint8_t, 32> reset_secret_;
  std::array<std::uint8_t, 32> retry_secret_{};
};

} // namespace troupe::transport::quic

// SPDX-License-Identifier: BSD-3-Clause
// The messages of circuit relay v2 (docs/protocols/relay.md). HopMessage and StopMessage have the same
// meaning under different numbers, so one struct stands for both. Pure, any thread.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/types/multiaddr.hpp"

namespace troupe {

constexpr std::size_t relay_message_max = 4096; ///< bytes, as in go-libp2p
constexpr std::size_t relay_addresses_max = 8;  ///< addresses in a reservation; further ones are ignored

/// `hop` is spoken to a relay, and `stop` from a relay to the peer that is dialled.
enum class relay_protocol : std::uint8_t { hop, stop };

enum class relay_status : std::uint16_t {
  none = 0,
  ok = 100,
  reservation_refused = 200,
  resource_limit_exceeded = 201,
  permission_denied = 202,
  connection_failed = 203,
  no_reservation = 204,
  malformed_message = 400,
  unexpected_message = 401,
};
/// What the status means when a relay answers with it, in one line.
std::string_view describe(relay_status status);

struct relay_message {
  enum class type : std::uint8_t { reserve, connect, status };

  type is = type::status;
  relay_status status = relay_status::none;
  peer_id peer = {}; ///< the other end of the circuit, in `connect`
  // The limits of a circuit. 0 means that there is none.
  std::uint32_t seconds_max = 0;
  std::uint64_t bytes_max = 0;
  // A granted reservation.
  std::uint64_t expires = 0; ///< Unix time, in seconds
  std::vector<multiaddr> addresses = {};
  bytes voucher = {};

  bool is_ok() const { return is == type::status && status == relay_status::ok; }
  friend bool operator==(const relay_message&, const relay_message&) = default;
};

/// For example "ends each connection after 120 s". Empty if the message sets no limit.
std::string describe_limits(const relay_message& message);

bytes encode_relay_message(relay_protocol on, const relay_message& message);
/// Returns nothing if the bytes are malformed, or if a `connect` names no peer.
std::optional<relay_message> decode_relay_message(relay_protocol on, byte_view encoded);

/// The relay's signed word that it serves the peer until that time.
bytes make_relay_voucher(const key_pair& relay, const peer_id& peer, std::uint64_t expires);

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// A hostile peer of a Noise channel. The first byte says how far it plays by the rules: the rest of the input
// is its raw bytes, or the payload of its handshake, or its raw bytes after the handshake.
#include "messages/codec/noise_payload.hpp"
#include "messages/types/assert.hpp"
#include "tests/support/tls_pair.hpp"
#include "transport/noise/noise_channel.hpp"

using namespace troupe;
using namespace troupe::transport;

namespace {

/// Plays the handshake with this payload. Returns the state in which it leaves the channel.
handshake_state shake_hands(noise::noise_channel& channel, io_buffers& out, noise::xx_handshake& peer,
                            byte_view payload) {
  auto state = channel.handshake();
  while (state != handshake_state::failed && !peer.is_done()) {
    if (!peer.is_our_turn()) {
      const auto said = std::exchange(out.outgoing, {});
      TROUPE_ASSERT(peer.read(byte_view{said}.subspan(2)).has_value());
      continue;
    }
    auto message = peer.write(payload).value();
    message.insert(message.begin(), {static_cast<std::uint8_t>(message.size() >> 8),
                                     static_cast<std::uint8_t>(message.size())});
    channel.feed(message);
    state = channel.handshake();
  }
  return state;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const noise::identity ours{test::tls_host(1)};
  static const noise::identity theirs{test::tls_host(2)};
  if (size < 1 || size > 60'000)
    return 0;
  const byte_view input{data + 1, size - 1};
  const bool we_dial = (data[0] & 1) != 0;
  io_buffers out;
  noise::noise_channel channel{
    ours, we_dial ? noise::role::initiator : noise::role::responder, {}, {"/yamux/1.0.0"}, out};
  noise::xx_handshake peer{we_dial ? noise::role::responder : noise::role::initiator, theirs.static_key,
                           theirs.static_key};
  const auto honest = serialize_noise_payload({theirs.host_key, to_bytes(theirs.proof), {}});
  switch (data[0] / 2 % 4) {
  case 0:
    channel.feed(input);
    TROUPE_ASSERT(channel.handshake() != handshake_state::done);
    break;
  case 1:
    TROUPE_ASSERT(shake_hands(channel, out, peer, input) == handshake_state::failed);
    break;
  case 2: {
    auto extended = honest;
    extended.insert(extended.end(), input.begin(), input.end());
    if (shake_hands(channel, out, peer, extended) == handshake_state::done)
      TROUPE_ASSERT(channel.remote() == test::tls_host(2).id());
    break;
  }
  default:
    TROUPE_ASSERT(shake_hands(channel, out, peer, honest) == handshake_state::done);
    channel.feed(input);
    std::array<std::uint8_t, 100> room{};
    TROUPE_ASSERT(channel.read(room) == 0);
  }
  return 0;
}

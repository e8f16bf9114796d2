// SPDX-License-Identifier: BSD-3-Clause
// Two QUIC sessions, and a hostile network between them. The input says what their users do, and which
// datagrams are lost, repeated, changed or made up, from the first packet on. It can also replace the frames
// of a packet before that is encrypted, as a hostile peer would. Nothing may end the process, and unless
// frames were replaced, a stream must deliver what was written.
#include "messages/types/assert.hpp"
#include "tests/support/fuzz_script.hpp"
#include "tests/support/quic_pair.hpp"

using namespace troupe;
using namespace troupe::transport;

namespace {

constexpr std::uint8_t filling = 0x5a;

bytes hostile_frames; ///< for the next packet that is long enough

/// Adds a frame of the input's own, or one of a known type with small numbers, which gets further.
void add_frame(test::fuzz_script& script) {
  // How many numbers each type begins with.
  constexpr std::string_view numbers = "0047322111222233121112113100320";
  const auto type = static_cast<std::uint8_t>(script.next() % 32);
  if (type == numbers.size()) {
    std::ranges::copy(script.take(script.next()), std::back_inserter(hostile_frames));
    return;
  }
  hostile_frames.push_back(type);
  for (int left = numbers[type] - '0'; left > 0; --left)
    hostile_frames.push_back(script.next() % 16);
  std::size_t size = 0;
  if (type == 0x18) // a connection id and its token
    size = hostile_frames.back() + 16u;
  else if (type == 0x1a || type == 0x1b) // a challenge for a path
    size = 8;
  else if (type == 0x06 || type == 0x07 || (type & 0xfa) == 0x0a) // data with its length
    size = hostile_frames.back();
  hostile_frames.insert(hostile_frames.end(), size, script.next());
}

void use(test::quic_end& end, test::fuzz_script& script, time_point now) {
  if (!end.events.has_heard || end.session.error())
    return;
  auto& streams = end.session.streams();
  const auto action = script.next();
  const stream_id id = 1 + script.next() % 16u;
  if (action % 6 == 0)
    streams.open();
  else if (action % 6 == 1)
    streams.write(id, chunk::copy_of(bytes(std::size_t{script.next()} * 300, filling)));
  else if (action % 6 == 2)
    streams.grant(id, SIZE_MAX, now);
  else if (action % 6 == 3)
    streams.finish(id);
  else if (action % 6 == 4)
    streams.reset(id);
  else
    streams.probe(std::chrono::seconds{1}, now);
}

/// A datagram of the input's own, or a changed copy of a real one.
bytes forge(test::fuzz_script& script, const std::vector<bytes>& seen) {
  if (seen.empty() || script.next() % 4 == 0) {
    auto datagram = to_bytes(script.take(script.next()));
    if (script.next() % 2 == 1) // shorter ones cannot begin a connection
      datagram.resize(1200);
    return datagram;
  }
  auto datagram = seen[script.next() % seen.size()];
  const auto at = std::min<std::size_t>(script.next(), datagram.size());
  std::ranges::copy(script.take(std::min<std::size_t>(script.next() % 8u, datagram.size() - at)),
                    datagram.data() + at);
  if (const auto size = script.next(); size % 4 == 1)
    datagram.resize(size);
  return datagram;
}

} // namespace

// Takes the place of the library's function.
extern "C" int ngtcp2_crypto_encrypt_cb(std::uint8_t* dest, const ngtcp2_crypto_aead* aead,
                                        const ngtcp2_crypto_aead_ctx* aead_ctx, const std::uint8_t* plaintext,
                                        std::size_t plaintextlen, const std::uint8_t* nonce,
                                        std::size_t noncelen, const std::uint8_t* aad, std::size_t aadlen) {
  bytes frames;
  if (!hostile_frames.empty() && hostile_frames.size() <= plaintextlen) {
    frames = std::exchange(hostile_frames, {});
    frames.resize(plaintextlen);
    plaintext = frames.data();
  }
  return ngtcp2_crypto_encrypt(dest, aead, aead_ctx, plaintext, plaintextlen, nonce, noncelen, aad, aadlen);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static test::quic_node dialling{1};
  static test::quic_node listening{2};
  test::quic_pair pair{dialling, listening, {}, {.streams = {3, 3, 3}}, 1u << 20};
  test::fuzz_script script{{data, size}};
  hostile_frames.clear();
  bool is_honest = true;
  std::vector<bytes> seen;
  unsigned losses = 0; // one bit for each of the next datagrams
  pair.network = [&](bytes& datagram) {
    seen.push_back(datagram);
    return (std::exchange(losses, losses / 2) & 1) == 0;
  };
  while (!script.empty()) {
    const auto action = script.next();
    switch (action % 8) {
    case 0:
      pair.to_listener(forge(script, seen));
      break;
    case 1:
      pair.to_dialler(forge(script, seen));
      break;
    case 2: {
      const auto datagram = forge(script, seen);
      quic::destination_of(datagram);
      const auto greeting = listening.context.greetings.greet(datagram, dialling.address, pair.now);
      if (const auto* answer = std::get_if<bytes>(&greeting))
        TROUPE_ASSERT(answer->size() <= datagram.size());
      break;
    }
    case 3:
    case 4:
      use(action % 8 == 3 ? pair.dialler : pair.listener, script, pair.now);
      break;
    case 5:
      losses = script.next();
      pair.now += std::chrono::milliseconds{action};
      break;
    case 6:
      if (action < 224) {
        add_frame(script);
        is_honest = false;
      } else {
        pair.map_port(action);
      }
      break;
    default:
      pair.run_until([] { return false; }, 1 + action / 32);
    }
  }
  for (const auto* end : {&pair.dialler, &pair.listener})
    for (const auto& [id, stream] : end->events.streams)
      TROUPE_ASSERT(!is_honest ||
                    std::ranges::count(stream.received, filling) == std::ssize(stream.received));
  return 0;
}

// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/hex.hpp"
#include "messages/codec/noise_payload.hpp"
#include "tests/support/link_probe.hpp"
#include "tests/support/tls_pair.hpp"
#include "transport/noise/noise_channel.hpp"

#include <catch2/catch.hpp>

#include <deque>

namespace noise_test {

using namespace troupe;
using namespace troupe::transport;
using namespace troupe::transport::noise;
using ids = std::vector<std::string>;

namespace {

dh_key key_of(std::string_view hex) {
  key secret{};
  std::ranges::copy(from_hex(hex).value(), secret.begin());
  return dh_key{secret};
}

struct side {
  side(std::uint8_t number, role as, ids muxers = {}, std::optional<peer_id> wanted = {})
    : host(test::tls_host(number)), ours(host), channel(ours, as, std::move(wanted), std::move(muxers), out) {
  }

  bytes said() { return std::exchange(out.outgoing, {}); }
  handshake_state hear(bytes data) {
    channel.feed(kept.emplace_back(std::move(data)));
    return channel.handshake();
  }
  bytes read(byte_view ciphertext, std::size_t slice = SIZE_MAX) {
    bytes plaintext;
    std::array<std::uint8_t, 1000> room{};
    for (std::size_t size = 0; !ciphertext.empty(); ciphertext = ciphertext.subspan(size)) {
      size = std::min(slice, ciphertext.size());
      channel.feed(ciphertext.first(size));
      for (auto n = room.size(); n == room.size();) {
        n = channel.read(room);
        plaintext.insert(plaintext.end(), room.data(), room.data() + n);
      }
    }
    return plaintext;
  }

  key_pair host;
  noise::identity ours;
  io_buffers out;
  noise_channel channel;
  std::deque<bytes> kept;
};

bool shake_hands(side& initiator, side& responder) {
  initiator.channel.handshake();
  responder.hear(initiator.said());
  return initiator.hear(responder.said()) == handshake_state::done &&
         responder.hear(initiator.said()) == handshake_state::done;
}

bytes framed(const bytes& message) {
  bytes frame{static_cast<std::uint8_t>(message.size() >> 8), static_cast<std::uint8_t>(message.size())};
  frame.insert(frame.end(), message.begin(), message.end());
  return frame;
}

} // namespace

// The vector of Cacophony (public domain), which the Noise project names as its test vectors.
TEST_CASE("noise: the handshake and its ciphers match the official vector", "[unit][noise]") {
  const auto prologue = from_hex("4a6f686e2047616c74").value();
  std::array<xx_handshake, 2> sides{
    xx_handshake{role::initiator, key_of("e61ef9919cde45dd5f82166404bd08e38bceb5dfdfded0a34c8df7ed542214d1"),
                 key_of("893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a"), prologue},
    xx_handshake{role::responder, key_of("4a3acbfdb163dec651dfa3194dece676d437029c62a408b4c5ea9114246e4893"),
                 key_of("bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b"), prologue}};
  const std::vector<std::pair<std::string, std::string>> messages{
    {"4c756477696720766f6e204d69736573",
     "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79444c756477696720766f6e204d69736573"},
    {"4d757272617920526f746862617264",
     "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f14480884381cbad1f276e038c48378ffce2b65285e08d6b6"
     "8aaa3629a5a8639392490e5b9bd5269c2f1e4f488ed8831161f19b7815528f8982ffe09be9b5c412f8a0db50f8814c7194e83f2"
     "3dbd8d162c9326ad"},
    {"462e20412e20486179656b", "c7195ffacac1307ff99046f219750fc47693e23c3cb08b89c2af808b444850a80ae475b9df0f1"
                               "69ae80a89be0865b57f58c9fea0d4ec82a286427402f113e4b6ae769a1d95941d49b25030"},
    {"4361726c204d656e676572", "96763ed773f8e47bb3712f0e29b3060ffc956ffc146cee53d5e1df"},
    {"4a65616e2d426170746973746520536179",
     "3e40f15f6f3a46ae446b253bf8b1d9ffb6ed9b174d272328ff91a7e2e5c79c07f5"},
    {"457567656e2042f6686d20766f6e2042617765726b",
     "eb3f3515110702e047a6c9da4478b6ead94873c11c0f2d710ddb3f09fce024b3a58502ae3f"}};
  for (std::size_t i = 0; i < 3; ++i) {
    const auto payload = from_hex(messages[i].first).value();
    const auto message = sides[i % 2].write(payload).value();
    REQUIRE(to_hex(message) == messages[i].second);
    REQUIRE(sides[1 - i % 2].read(message) == payload);
  }
  for (const auto& one : sides)
    CHECK(to_hex(one.hash()) == "c8e5f64e846193be2a834104c2a009868d6c9f3bd3c186299888b488b2f1f58e");
  std::array ciphers{sides[0].split(), sides[1].split()};
  for (std::size_t i = 3; i < messages.size(); ++i) {
    bytes message;
    ciphers[i % 2].sending.encrypt({}, from_hex(messages[i].first).value(), message);
    CHECK(to_hex(message) == messages[i].second);
  }
}

TEST_CASE("noise: both sides learn who the other is, and take the initiator's first common muxer",
          "[unit][noise]") {
  const auto [preferred, supported, chosen] = GENERATE(table<ids, ids, std::string>(
    {{{"a", "b", "c"}, {"c", "b"}, "b"}, {{"a"}, {}, ""}, {{}, {"a"}, ""}, {{"a"}, {"b"}, ""}}));
  side responder{2, role::responder, supported};
  side initiator{1, role::initiator, preferred, responder.host.id()};
  REQUIRE(shake_hands(initiator, responder));
  CHECK(initiator.channel.remote() == responder.host.id());
  CHECK(responder.channel.remote() == initiator.host.id());
  CHECK(initiator.channel.negotiated() == chosen);
  CHECK(responder.channel.negotiated() == chosen);
}

TEST_CASE("noise: the initiator does not show itself to another peer than the wanted one", "[unit][noise]") {
  side responder{2, role::responder};
  side initiator{1, role::initiator, {}, test::tls_host(3).id()};
  REQUIRE_FALSE(shake_hands(initiator, responder));
  CHECK(initiator.channel.error() == transport_errc::wrong_peer);
  CHECK(initiator.said().empty());
}

TEST_CASE("noise: a peer cannot use the identity of another", "[unit][noise]") {
  side initiator{1, role::initiator};
  side responder{2, role::responder};
  auto& thief = GENERATE(true, false) ? initiator : responder;
  const noise::identity victim{test::tls_host(3)};
  thief.ours.host_key = victim.host_key;
  thief.ours.proof = victim.proof;
  REQUIRE_FALSE(shake_hands(initiator, responder));
  CHECK((&thief == &initiator ? responder : initiator).channel.error() == transport_errc::noise_failed);
}

TEST_CASE("noise: a first message that is too short or has a weak key gets no answer", "[unit][noise]") {
  side responder{2, role::responder};
  CHECK(responder.hear(framed(bytes(GENERATE(0u, 31u, 32u)))) == handshake_state::failed);
  CHECK(responder.channel.error() == transport_errc::noise_failed);
  CHECK(responder.said().empty());
}

TEST_CASE("noise: data larger than a message arrives whole, in pieces of any size", "[unit][noise]") {
  side initiator{1, role::initiator};
  side responder{2, role::responder};
  REQUIRE(shake_hands(initiator, responder));
  const auto data = test::pattern(0, 2 * plaintext_size_max + 1);
  REQUIRE(initiator.channel.write(data));
  const auto ciphertext = initiator.said();
  CHECK(ciphertext.size() == data.size() + 3 * (2 + tag_size));
  CHECK(responder.read(ciphertext, GENERATE(1u, 17u, 70'000u)) == data);
}

TEST_CASE("noise: nothing of a changed, repeated or cut message is delivered", "[unit][noise]") {
  side initiator{1, role::initiator};
  side responder{2, role::responder};
  REQUIRE(shake_hands(initiator, responder));
  initiator.channel.write(bytes(100, 7));
  auto message = initiator.said();
  SECTION("changed") {
    message[GENERATE(2u, 117u)] ^= 1;
  }
  SECTION("repeated") {
    REQUIRE(responder.read(message).size() == 100);
  }
  SECTION("shorter than a tag") {
    message = framed(bytes(tag_size - 1));
  }
  CHECK(responder.read(message).empty());
  CHECK(responder.channel.error() == transport_errc::noise_failed);
}

TEST_CASE("noise: the payload keeps a limited number of muxers", "[unit][noise]") {
  const auto encoded = serialize_noise_payload({{1}, {2}, ids(noise_muxers_max + 1, "m")});
  CHECK(parse_noise_payload(encoded).value().muxers.size() == noise_muxers_max);
  CHECK_FALSE(parse_noise_payload(byte_view{encoded}.first(encoded.size() - 1)));
}

} // namespace noise_test

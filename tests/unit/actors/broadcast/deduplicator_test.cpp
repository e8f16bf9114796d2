// SPDX-License-Identifier: BSD-3-Clause
#include "actors/broadcast/deduplicator.hpp"

#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <catch2/catch.hpp>

#include <memory>
#include <string>

namespace deduplicator_test {

using namespace troupe;
using namespace troupe::broadcast;
using reason = deduplicator::drop_reason;
using enum reception;

using answers = std::vector<std::pair<std::uint64_t, reception>>;

flat<wire::BroadcastEnvelope> opened(byte_view encoded) {
  const auto copy = chunk::copy_of(encoded);
  return open_envelope(copy, copy->view());
}

/// One node. Signatures are made and checked at once, with real keys or a cheap hash.
struct one_node {
  key_pair key;
  bool cheap;
  deduplicator::options options;
  std::shared_ptr<deduplicator::memory> memory = std::make_shared<deduplicator::memory>(random_stream{1});
  deduplicator machine;
  time_point now{std::chrono::hours{1}};
  std::uint64_t wall_ms = 1'797'724'800'000;
  std::uint64_t last_nonce = 0;
  bool holds_checks = false;
  std::vector<ticket> checks = {};
  std::vector<std::string> delivered = {};
  answers verdicts = {};
  std::array<std::size_t, deduplicator::drop_reasons> drops{};
  std::size_t deliveries = 0;

  explicit one_node(std::uint8_t seed, bool is_cheap = false, deduplicator::options how = {})
    : key(key_pair::from_seed({seed})), cheap(is_cheap), options((how.self = key.id(), how)),
      machine(options, memory) {}

  static signature cheap_signature(const peer_id& by, byte_view message) {
    signature made{};
    std::copy_n(by.multihash().begin() + 6, 8, made.begin());
    std::copy_n(message.begin(), 32, made.begin() + 8);
    return made;
  }
  void drain() {
    while (auto next = machine.poll()) {
      if (const auto* check = std::get_if<verify>(&*next)) {
        const bool valid = cheap
                             ? check->signed_by == to_bytes(cheap_signature(check->signer, check->message))
                             : verify_ed25519(check->signer, check->message, check->signed_by);
        if (holds_checks)
          checks.push_back(check->id);
        else
          machine.handle(verified{check->id, valid}, now);
      } else if (const auto* told = std::get_if<deduplicator::judged>(&*next)) {
        verdicts.emplace_back(told->question, told->result);
      } else if (const auto* copy = std::get_if<deduplicator::dropped>(&*next)) {
        ++drops[static_cast<std::size_t>(copy->why)];
      } else if (const auto* came = std::get_if<deduplicator::deliver>(&*next)) {
        if (++deliveries <= 10)
          delivered.emplace_back(as_text(content_of(*came->envelope)));
      }
    }
  }
  envelope publish(std::string_view text, const std::optional<peer_id>& to = {},
                   const std::string& type = "") {
    envelope message{key.id(), to, wall_ms, ++last_nonce, to_bytes(as_bytes(text))};
    message.content_hash = sha256(message.content);
    message.type = type;
    const auto digest = signed_part(options.network, message);
    message.signed_by = cheap ? cheap_signature(key.id(), digest) : key.sign(digest);
    return message;
  }
  void take(byte_view encoded, route by = route::tree, std::optional<std::uint64_t> question = {}) {
    machine.handle(deduplicator::arrived{{}, by, opened(encoded), wall_ms, question}, now);
    drain();
  }
  void take(const envelope& message, route by = route::tree, std::optional<std::uint64_t> question = {}) {
    take(encode(message), by, question);
  }
  std::size_t count(reason why) const { return drops[static_cast<std::size_t>(why)]; }
};

TEST_CASE("broadcast: a node that has restarted does not get its own messages", "[unit][broadcast]") {
  const auto own = one_node{1}.publish("before");
  one_node again{1};
  again.take(own, route::gossip, 7);
  CHECK(again.delivered.empty());
  CHECK(again.verdicts == answers{{7, known}}); // others may lack it
}

TEST_CASE("broadcast: a message that comes several ways is delivered once", "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  const auto message = sender.publish("hello");
  receiver.take(message, route::tree);
  receiver.take(message, route::gossip, 7);
  REQUIRE(receiver.delivered == std::vector<std::string>{"hello"});
  REQUIRE(receiver.verdicts == answers{{7, known}}); // gossip forwards it
  REQUIRE(receiver.count(reason::repeated) == 1);
}

TEST_CASE("broadcast: a private message stays private, and a broadcast cannot pass as one",
          "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  one_node third{3};
  const auto secret = sender.publish("secret", receiver.key.id());
  receiver.take(secret, route::direct);
  REQUIRE(receiver.delivered == std::vector<std::string>{"secret"});
  third.take(secret, route::direct);
  third.take(secret, route::gossip, 1); // the receiver wants everybody to read it
  third.take(sender.publish("hello"), route::direct);
  REQUIRE(third.count(reason::misdirected) == 3);
  REQUIRE(third.verdicts == answers{{1, invalid}});
}

TEST_CASE("broadcast: old messages cannot be sent again", "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  const auto old = sender.publish("hello");
  receiver.wall_ms += 6 * 60 * 1'000;
  receiver.take(old, route::gossip, 1);
  receiver.wall_ms -= 12 * 60 * 1'000;
  receiver.take(old);
  REQUIRE(receiver.count(reason::too_old) == 2);
  REQUIRE(receiver.verdicts == answers{{1, ignored}}); // whoever forwarded it may not know
}

TEST_CASE("broadcast: gossip does not forward a copy with a wrong signature, even of a known message",
          "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  const auto message = sender.publish("hello");
  receiver.take(message);
  auto spoilt = message;
  spoilt.signed_by[0] ^= 1;
  receiver.take(spoilt, route::gossip, 1);
  REQUIRE(receiver.verdicts == answers{{1, invalid}});
  REQUIRE(receiver.deliveries == 1);
}

TEST_CASE("broadcast: a node does not get its own message back", "[unit][broadcast]") {
  one_node sender{1};
  sender.take(sender.publish("hello"), route::gossip, 1);
  REQUIRE(sender.delivered.empty());
}

TEST_CASE("broadcast: equal texts are different messages", "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  receiver.take(sender.publish("hello"));
  receiver.take(sender.publish("hello"));
  REQUIRE(receiver.delivered.size() == 2);
}

TEST_CASE("broadcast: nobody can suppress a message by using its nonce first", "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  const auto message = sender.publish("hello");
  auto other = message;
  other.content = {1};
  other.content_hash = sha256(other.content);
  receiver.take(other, route::gossip, 1); // the signature does not fit
  auto unsealed = message;
  unsealed.signed_by = {};
  receiver.take(unsealed, route::gossip, 2);
  REQUIRE(receiver.count(reason::wrong_signature) == 2);
  REQUIRE(receiver.verdicts == answers{{1, invalid}, {2, invalid}});
  receiver.take(message);
  REQUIRE(receiver.delivered == std::vector<std::string>{"hello"});
}

TEST_CASE("broadcast: malformed envelopes and the nonce 0 are refused", "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  auto zero = sender.publish("hello");
  zero.nonce = 0;
  receiver.take(zero, route::gossip, 1);
  receiver.take(bytes{}, route::gossip, 2);
  receiver.take(bytes(100, std::uint8_t{0xff}));
  REQUIRE(receiver.count(reason::malformed) == 3);
  REQUIRE(receiver.verdicts == answers{{1, invalid}, {2, invalid}});
}

TEST_CASE("broadcast: another network's messages are refused", "[unit][broadcast]") {
  one_node sender{1, false, {.network = "a"}};
  one_node receiver{2, false, {.network = "b"}};
  receiver.take(sender.publish("hello"));
  REQUIRE(receiver.count(reason::wrong_signature) == 1);
}

TEST_CASE("broadcast: copies wait for the result of one signature check, and checks are limited",
          "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2, false, {.checks_max = 2}};
  receiver.holds_checks = true;
  const auto first = sender.publish("a");
  for (std::uint64_t question = 1; question < 4; ++question)
    receiver.take(first, route::gossip, question);
  for (const auto* text : {"b", "c", "d"})
    receiver.take(sender.publish(text));
  REQUIRE(receiver.checks.size() == 2);
  receiver.machine.handle(verified{receiver.checks[0], true}, receiver.now);
  receiver.machine.handle(verified{receiver.checks[0], true}, receiver.now); // twice
  receiver.drain();
  REQUIRE(receiver.verdicts == answers{{1, fresh}, {2, known}, {3, known}});
  REQUIRE(receiver.deliveries == 1);
  receiver.take(sender.publish("x"), route::gossip, 8);
  receiver.take(sender.publish("y"), route::gossip, 9);
  REQUIRE(receiver.verdicts.back() == answers::value_type{9, ignored});
  // If a crypto worker never answers, its checks time out and make room for new ones.
  receiver.machine.expire(timer_id{1}, receiver.now + std::chrono::minutes{1});
  receiver.take(sender.publish("e"));
  REQUIRE(receiver.verdicts.back() == answers::value_type{8, ignored});
  REQUIRE(receiver.checks.size() == 4);
}

TEST_CASE("broadcast: the sender gets its credit back when the signature is checked", "[unit][broadcast]") {
  one_node receiver{2};
  receiver.holds_checks = true;
  const auto credit = std::make_shared<int>();
  const auto message = opened(encode(one_node{1}.publish("a")));
  receiver.machine.handle(deduplicator::arrived{{}, route::tree, message, receiver.wall_ms, {}, credit},
                          receiver.now);
  receiver.drain();
  CHECK(credit.use_count() == 2);
  receiver.machine.handle(verified{receiver.checks.at(0), true}, receiver.now);
  CHECK(credit.use_count() == 1);
}

TEST_CASE("broadcast: a type cannot be added, changed or removed on the way", "[unit][broadcast]") {
  one_node sender{1};
  one_node receiver{2};
  const auto typed = sender.publish("typed", {}, "chat.v1");
  for (auto [forged, type] :
       {std::pair{typed, "chat.v2"}, {typed, ""}, {sender.publish("plain"), "chat.v1"}}) {
    forged.type = type;
    receiver.take(forged);
  }
  CHECK(receiver.count(reason::wrong_signature) == 3);
  receiver.take(typed);
  receiver.take(sender.publish("longest", {}, std::string(255, '~')));
  for (const auto& type :
       {std::string(256, '~'), std::string{"a b"}, std::string{"a\n"}, std::string{"\xff"}})
    receiver.take(sender.publish("odd", {}, type));
  CHECK(receiver.count(reason::malformed) == 4);
  CHECK(receiver.delivered == std::vector<std::string>{"typed", "longest"});
}

TEST_CASE("broadcast: an envelope is read in place, or copied if it is not aligned", "[unit][broadcast]") {
  const auto encoded = encode(one_node{1}.publish("abc"));
  const auto carrier = chunk::copy_of(encode_background(encoded));
  const auto* data = flatbuffers::GetRoot<wire::BackgroundMessage>(carrier->data())->data();
  CHECK(open_envelope(carrier, {data->data(), data->size()}).owner().get() == carrier.get());
  const auto shifted = chunk::make(4 + encoded.size());
  shifted->append(bytes(4));
  shifted->append(encoded);
  const auto copy = open_envelope(shifted, shifted->view().subspan(4));
  REQUIRE(copy);
  CHECK(as_text(content_of(*copy)) == "abc");
}

/// Sends messages to a receiver over both ways, in a random order within a window.
void lose_and_repeat_nothing(std::size_t messages) {
  one_node sender{1, true};
  one_node receiver{2, true};
  random_stream rng{3};
  std::vector<envelope> window;
  for (std::size_t i = 0; i < messages; ++i) {
    window.push_back(sender.publish(std::to_string(i)));
    window.push_back(window.back());
    while (window.size() > 100 || (i + 1 == messages && !window.empty())) {
      std::swap(window[rng.below(window.size())], window.back());
      receiver.take(window.back(), rng.chance(500'000) ? route::tree : route::gossip);
      window.pop_back();
    }
  }
  REQUIRE(receiver.deliveries == messages);
  REQUIRE(receiver.count(reason::repeated) == messages);
}

TEST_CASE("broadcast: two routes repeat and lose nothing", "[unit][broadcast]") {
  lose_and_repeat_nothing(5'000);
}
TEST_CASE("broadcast: a million messages over two routes", "[.million]") {
  lose_and_repeat_nothing(1'000'000);
}

} // namespace deduplicator_test

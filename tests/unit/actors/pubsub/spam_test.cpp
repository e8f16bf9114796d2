// SPDX-License-Identifier: BSD-3-Clause
// Peers that break the rules or ask for too much. Node 0 is a real one; the test plays node 1.
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/sha256.hpp"
#include "tools/lab/gossip/gossip_world.hpp"

#include <catch2/catch.hpp>

#include <malloc.h>

#include <set>

namespace spam_test {

using namespace troupe;
using namespace troupe::pubsub;
using lab::gossip_options;
using lab::gossip_world;
using std::chrono::milliseconds;
using std::chrono::seconds;

const std::string large(2'000, 'x');

/// Node 1 is in the mesh of node 0, or only subscribed.
struct scene {
  gossip_world world;

  explicit scene(gossip_options options = {}, bool in_mesh = true, std::size_t nodes = 2)
    : world(nodes, options) {
    world.play(1);
    for (std::size_t i = 1; i < nodes; ++i)
      world.connect(i, 0);
    world.subscribe(0);
    for (std::size_t i = 2; i < nodes; ++i)
      world.subscribe(i);
    world.run(seconds{1});
    rpc_writer hello;
    hello.subscribe("t", true);
    if (!in_mesh)
      hello.prune("t", 600);
    tell(std::move(hello));
    world.run(seconds{1});
    hear();
  }
  void tell(rpc_writer what) { world.send(1, 0, std::move(what)); }
  template <class Write>
  void tell_with(const Write& write) {
    rpc_writer what;
    write(what);
    tell(std::move(what));
  }
  struct heard {
    std::size_t messages = 0;
    std::size_t requested = 0;
    std::size_t grafts = 0;
    std::size_t prunes = 0;
    std::size_t unwanted = 0;
    std::vector<bytes> ids = {}; ///< announced by IHAVE
  };
  /// What node 0 has sent since the last call.
  heard hear() {
    heard all;
    world.received(1, [&](std::size_t, const rpc& what) {
      all.messages += what.messages.size();
      all.requested += what.iwant.size();
      all.grafts += what.graft.size();
      all.prunes += what.prune.size();
      all.unwanted += what.idontwant.size();
      for (const auto& each : what.ihave)
        for (const auto id : each.ids)
          all.ids.push_back(to_bytes(id));
    });
    return all;
  }
  std::size_t count(conduct what) const { return world.count(0, what); }
};

bytes number(std::size_t i) {
  return to_bytes(as_bytes("id " + std::to_string(i)));
}

void ihave_of(rpc_writer& out, std::size_t from, std::size_t to) {
  std::vector<bytes> all;
  for (auto i = from; i < to; ++i)
    all.push_back(number(i));
  out.ihave("t", {all.begin(), all.end()});
}

TEST_CASE("pubsub: AttackSpamIWANT: a peer gets a message once, and three times more on request",
          "[unit][pubsub]") {
  scene on{{.with = {.flood_publish = false}}, false};
  on.world.publish(0, "a");
  on.world.run(milliseconds{1'100});
  const auto ids = on.hear().ids;
  REQUIRE(ids.size() == 1);
  for (int i = 0; i < 20; ++i)
    on.tell_with([&](auto& out) { out.iwant({ids[0]}); });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().messages == 4);
  REQUIRE(on.count(conduct::excess) == 16);
}

TEST_CASE("pubsub: a new peer of the mesh gets the last messages whole, and no gossip", "[unit][pubsub]") {
  scene on{{.with = {.flood_publish = false}}};
  on.tell_with([](auto& out) { out.subscribe("t", false); });
  on.world.run(milliseconds{5'300});
  on.world.publish(0, "before");
  on.tell_with([](auto& out) { out.subscribe("t", true); });
  on.world.run(milliseconds{200});
  on.world.publish(0, "after");
  on.world.run(seconds{3});
  const auto came = on.hear();
  REQUIRE(came.grafts == 1);
  REQUIRE(came.messages == 2);
  REQUIRE(came.ids.empty());
}

TEST_CASE("pubsub: a peer gets a limited number of bytes on request in each heartbeat", "[unit][pubsub]") {
  scene on{{.with = {.flood_publish = false, .iwant_bytes_max = 10'000}}, false};
  for (int i = 0; i < 10; ++i)
    on.world.publish(0, std::to_string(i) + large);
  on.world.run(milliseconds{1'100});
  const auto ids = on.hear().ids;
  REQUIRE(ids.size() == 10);
  for (const std::size_t expected : {4u, 4u}) {
    on.tell_with([&](auto& out) { out.iwant({ids.begin(), ids.end()}); });
    on.world.run(seconds{1});
    REQUIRE(on.hear().messages == expected);
  }
}

TEST_CASE("pubsub: AttackSpamIHAVE: 10 messages and 5,000 ids are taken in each heartbeat",
          "[unit][pubsub]") {
  scene on;
  for (std::size_t i = 0; i < 30; ++i)
    on.tell_with([&](auto& out) { ihave_of(out, 100 * i, 100 * i + 100); });
  on.world.run(milliseconds{500});
  REQUIRE(on.hear().requested == 1'000);
  REQUIRE(on.count(conduct::excess) == 20);
  on.world.run(seconds{1});
  for (std::size_t i = 0; i < 3; ++i)
    on.tell_with([&](auto& out) { ihave_of(out, 10'000 + 3'000 * i, 13'000 + 3'000 * i); });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().requested == 5'000);
  REQUIRE(on.count(conduct::broken_promise) == 0);
  REQUIRE(on.world.score(0, 1) >= 0);
  on.world.run(seconds{5}); // none of the messages comes
  REQUIRE(on.count(conduct::broken_promise) == 15); // one for each RPC, and a long IHAVE takes several
  for (std::size_t i = 0; i < 100; ++i) {
    on.tell_with([&](auto& out) { ihave_of(out, i, i + 1); });
    on.world.run(milliseconds{100});
  }
  REQUIRE(on.world.score(0, 1) < 0);
}

TEST_CASE("pubsub: NoBrokenPromises, BrokenPromises: only a message with a valid signature keeps a promise",
          "[unit][pubsub]") {
  scene on{{.with_signatures = true}};
  const bool is_forged = GENERATE(false, true);
  const auto form = GENERATE(message_ids::standard, message_ids::rust, message_ids::js);
  auto encoded = encode_message("t", as_bytes("a"), on.world.id(1), 1);
  const auto id = id_of(decode_message(encoded).value(), form);
  on.tell_with([&](auto& out) { out.ihave("t", {id}); });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().requested == 1);
  add_signature(encoded, is_forged
                           ? digest{}
                           : sha256({on.world.id(1).multihash(), signed_part(*decode_message(encoded))}));
  on.tell_with([&](auto& out) { out.publish(encoded); });
  on.world.run(seconds{5});
  REQUIRE(on.count(conduct::broken_promise) == (is_forged ? 1 : 0));
  REQUIRE(on.count(conduct::invalid) == (is_forged ? 1 : 0));
}

TEST_CASE("pubsub: a peer that uses the ids of rust- or js-libp2p is told and understood in these",
          "[unit][pubsub]") {
  scene on{{.with = {.flood_publish = false}, .with_signatures = true}, false};
  const auto first =
    GENERATE(false, true)
      ? to_bytes(as_bytes(to_base58(on.world.id(0)) + "1"))
      : from_hex("08011220" + to_hex(*on.world.id(0).ed25519_key()) + "0000000000000001").value();
  on.world.publish(0, "a");
  on.world.run(milliseconds{1});
  on.tell_with([&](auto& out) { out.ihave("t", {first}); });
  on.world.run(seconds{2});
  const auto came = on.hear();
  REQUIRE(came.requested == 0);
  REQUIRE(came.ids.back() == first);
  on.tell_with([&](auto& out) { out.iwant({first}); });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().messages == 1);
}

TEST_CASE("pubsub: a message of the node's earlier life is no fault of the peer that sends it",
          "[unit][pubsub]") {
  scene on{{.with_signatures = true}};
  auto own = encode_message("t", as_bytes("own"), on.world.id(0), 1);
  add_signature(own, sha256({on.world.id(0).multihash(), signed_part(*decode_message(own))}));
  on.tell_with([&](auto& out) { out.publish(own); });
  on.world.run(seconds{1});
  REQUIRE(on.world.deliveries().empty());
  REQUIRE(on.count(conduct::invalid) == 0);
}

TEST_CASE("pubsub: the budgets of a peer count over all topics, also those that it has not subscribed to",
          "[unit][pubsub]") {
  scene on{{.with = {.flood_publish = false, .ihave_ids_max = 50, .iwant_bytes_max = 10'000}}, false};
  std::vector<digest> ids;
  for (const std::string name : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
    on.world.subscribe(0, name);
    on.world.publish(0, name + large, name);
    ids.push_back(sha256(as_bytes(name + large)));
  }
  on.tell_with([&](auto& out) {
    out.iwant({ids.begin(), ids.end()});
    const std::vector<digest> unknown(20);
    for (const auto* name : {"a", "b", "c", "d"})
      out.ihave(name, {unknown.begin(), unknown.end()});
  });
  on.world.run(milliseconds{200});
  const auto came = on.hear();
  REQUIRE(came.messages == 4);
  REQUIRE(came.requested == 50);
}

TEST_CASE("pubsub: a GRAFT counts even if it comes before the stream to its sender is open",
          "[unit][pubsub]") {
  gossip_world world{2, {.with = {.d = 0, .d_low = 0, .d_out = 0}}}; // it grafts nobody itself
  world.play(1);
  world.subscribe(0);
  world.connect(1, 0);
  rpc_writer graft;
  graft.graft("t");
  world.send(1, 0, std::move(graft));
  world.run(milliseconds{200});
  REQUIRE(world.mesh_size(0) == 1);
}

TEST_CASE("pubsub: AttackGRAFTNonExistentTopic: GRAFT for an unknown topic has no answer", "[unit][pubsub]") {
  scene on;
  on.tell_with([](auto& out) { out.graft("nobody uses this"); });
  on.world.run(seconds{3});
  const auto heard = on.hear();
  REQUIRE(heard.prunes == 0);
  REQUIRE(heard.grafts == 0);
}

TEST_CASE("pubsub: a peer that joins the mesh without a subscription gets messages, too", "[unit][pubsub]") {
  gossip_world world{2};
  world.play(1);
  world.connect(1, 0);
  world.subscribe(0);
  world.run(seconds{1});
  rpc_writer graft;
  graft.graft("t");
  world.send(1, 0, std::move(graft));
  world.run(milliseconds{200});
  REQUIRE(world.mesh_size(0) == 1);
  world.publish(0, "a");
  world.run(milliseconds{200});
  std::size_t came = 0;
  world.received(1, [&](auto, const rpc& what) { came += what.messages.size(); });
  REQUIRE(came == 1);
}

TEST_CASE("pubsub: memory stays flat under every kind of spam", "[unit][pubsub]") {
  scene on{{.with_signatures = true, .scoring = {.is_on = GENERATE(false, true)}}};
  std::size_t sent = 0;
  const auto spam = [&](int rounds) {
    for (int i = 0; i < rounds; ++i) {
      on.tell_with([&](auto& out) {
        ihave_of(out, sent, sent + 100); // of messages that never come
        std::vector<bytes> ids;
        for (std::size_t k = 0; k < 50; ++k)
          ids.push_back(number(++sent));
        out.iwant({ids.begin(), ids.end()});
        out.idontwant({ids.begin(), ids.end()});
        out.prune("t", 0);
        out.graft("t");
        out.subscribe("topic " + std::to_string(sent), true);
        out.subscribe("topic " + std::to_string(sent), false);
        auto forged = encode_message("t", as_bytes(large), on.world.id(1), ++sent);
        add_signature(forged, bytes(64));
        out.publish(forged);
      });
      on.world.run(milliseconds{100});
      on.hear();
    }
  };
  spam(1'500); // until the ids of the first ones are forgotten
  const auto before = mallinfo2().uordblks;
  spam(3'000);
  const auto after = mallinfo2().uordblks;
  INFO(before << " bytes, then " << after);
  REQUIRE(after < before + 100'000);
}

TEST_CASE("pubsub: AttackGRAFTDuringBackoff: each early GRAFT is refused and extends the backoff",
          "[unit][pubsub]") {
  scene on;
  REQUIRE(on.world.mesh_size(0) == 1);
  const auto graft = [&] {
    on.tell_with([](auto& out) { out.graft("t"); });
    on.world.run(milliseconds{200});
    return on.hear().prunes;
  };
  on.tell_with([](auto& out) { out.prune("t", 60); });
  on.world.run(milliseconds{200});
  REQUIRE(graft() == 1);
  REQUIRE(on.count(conduct::early_graft) == 2); // so soon counts twice
  on.world.run(seconds{20});
  REQUIRE(graft() == 1);
  REQUIRE(on.count(conduct::early_graft) == 3);
  on.world.run(seconds{50}); // the first backoff is over, the extended one is not
  REQUIRE(graft() == 1);
  REQUIRE(on.world.mesh_size(0) == 0);
  on.world.run(seconds{80});
  REQUIRE(on.world.mesh_size(0) == 1); // by now node 0 has grafted it again
}

TEST_CASE("pubsub: AttackGRAFTDuringBackoff: the score falls, and keeps the peer out after the backoff",
          "[unit][pubsub]") {
  scene on{{.with = {.prune_backoff = seconds{2}},
            .scoring = {.penalty_weight = -100, .penalty_threshold = 0, .penalty_decay = 0.999}}};
  on.tell_with([](auto& out) { out.prune("t", 2); });
  for (int i = 0; i < 3; ++i) {
    const auto before = on.world.score(0, 1);
    on.tell_with([](auto& out) { out.graft("t"); });
    on.world.run(seconds{1});
    REQUIRE(on.world.score(0, 1) < before);
  }
  REQUIRE(on.world.score(0, 1) < -1'000);
  on.world.run(seconds{30});
  on.tell_with([](auto& out) { out.graft("t"); });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().prunes == 4);
  REQUIRE(on.count(conduct::early_graft) == 6);
}

TEST_CASE("pubsub: AttackInvalidMessageSpam: the peer is pruned, then gets nothing, and then is ignored",
          "[unit][pubsub]") {
  scene on;
  on.world.validate(0, [](const message& came) {
    return as_text(came.data()).starts_with("bad") ? verdict::reject : verdict::accept;
  });
  const auto spam = [&](int count) {
    for (int i = 0; i < count; ++i) // a repetition counts, too
      on.tell_with([&](auto& out) { out.publish(encode_message("t", as_bytes("bad"))); }),
        on.world.run(milliseconds{1});
    on.tell_with(
      [&](auto& out) { out.publish(encode_message("t", as_bytes("in " + std::to_string(count)))); });
    on.world.run(milliseconds{1'100});
    on.world.publish(0, "out " + std::to_string(count));
    on.world.run(milliseconds{1'100});
    return on.hear();
  };
  const auto negative = spam(1);
  CHECK((negative.prunes == 1 && negative.messages == 1 && !negative.ids.empty()));
  const auto unserved = spam(15);
  CHECK((unserved.messages == 0 && unserved.ids.empty() && on.world.delivered("in 15") == 1));
  spam(10);
  CHECK(on.world.delivered("in 10") == 0);
  on.world.run(std::chrono::minutes{15});
  CHECK(on.world.mesh_size(0) == 1);
}

TEST_CASE("pubsub: a full mesh takes no strangers", "[unit][pubsub]") {
  mesh peers{"t", {}, random_stream{1}};
  const time_point now{seconds{1}};
  peers.join(now);
  for (std::uint8_t i = 0; i < 40; ++i)
    peers.add({.peer = key_pair::from_seed({i}).id()});
  std::size_t taken = 0;
  for (auto& [id, one] : peers.all()) {
    peers.grafted_by(one, now);
    taken += one.in_mesh ? 1u : 0u;
  }
  REQUIRE(taken == 12);
}

TEST_CASE("pubsub: a backoff can be any number, and their number is limited", "[unit][pubsub]") {
  mesh peers{"t", {}, random_stream{1}};
  const time_point now{seconds{1}};
  peers.join(now);
  std::array<std::uint8_t, 32> raw{};
  for (std::size_t i = 0; i < mesh::backoffs_max + 10; ++i) {
    raw[0] = static_cast<std::uint8_t>(i);
    raw[1] = static_cast<std::uint8_t>(i >> 8);
    const auto who = public_key::from_ed25519(raw).id();
    peers.pruned_by(who, ~std::uint64_t{0}, now);
  }
  REQUIRE(peers.backoffs() == mesh::backoffs_max);
}

TEST_CASE("pubsub: a backoff of more than an hour is waited for", "[unit][pubsub]") {
  scene on;
  on.tell_with([](auto& out) { out.prune("t", 7'200); });
  on.world.run(seconds{7'190});
  REQUIRE(on.hear().grafts == 0);
  on.world.run(seconds{40});
  REQUIRE(on.hear().grafts == 1);
}

TEST_CASE("pubsub: a message of another node may be as long as an RPC", "[unit][pubsub]") {
  scene on;
  on.tell_with([&](auto& out) { out.publish(encode_message("t", bytes(rpc_size_max - 20))); });
  on.world.run(milliseconds{200});
  REQUIRE(on.world.deliveries().size() == 1);
}

TEST_CASE("pubsub: AttackInvalidMessageSpam, ImproperlySigned, InvalidAuthor: such messages go nowhere",
          "[unit][pubsub]") {
  scene on{{.with_signatures = true}, true, 3};
  const auto send = [&](const bytes& encoded) { on.tell_with([&](auto& out) { out.publish(encoded); }); };
  const auto author = on.world.id(1);
  auto forged = encode_message("t", as_bytes("forged"), author, 1);
  send(forged); // without signature
  add_signature(forged, bytes(64));
  send(forged);
  auto own = encode_message("t", as_bytes("own"), on.world.id(0), 1); // claims to be from node 0 itself
  add_signature(own, bytes(64));
  send(own);
  send(encode_message("t", as_bytes("unsigned")));
  send({}); // without a topic
  on.world.run(seconds{5});
  REQUIRE(on.world.deliveries().empty());
  REQUIRE(on.count(conduct::invalid) == 4);
}

TEST_CASE("pubsub: odd messages that other libraries pass on are dropped without blame", "[unit][pubsub]") {
  scene on{{.with_signatures = true}};
  for (const auto* last_field : {"1a0101", "320101"}) { // a number of one byte, and a key that is none
    auto odd = encode_message("t", as_bytes("a"), on.world.id(1), 1);
    add_signature(odd, bytes(64));
    on.tell_with([&](auto& out) { out.publish(from_hex(to_hex(odd) + last_field).value()); });
  }
  on.world.run(seconds{1});
  REQUIRE(on.count(conduct::ignored) == 2);
  REQUIRE(on.world.score(0, 1) >= 0);
}

TEST_CASE("pubsub: a peer that joins the mesh again and again gets the last messages once",
          "[unit][pubsub]") {
  scene on{{.with = {.flood_publish = false}}};
  on.world.publish(0, "a");
  for (int i = 0; i < 20; ++i)
    on.tell_with([](auto& out) {
      out.subscribe("t", false);
      out.graft("t");
    });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().messages <= 2);
}

TEST_CASE("pubsub: a forged message does not suppress the real one", "[unit][pubsub]") {
  scene on{{.with_signatures = true}, true, 3};
  // Node 2 will use these numbers for its next message.
  for (std::uint64_t seqno = 1; seqno < 4; ++seqno) {
    auto forged = encode_message("t", as_bytes("forged"), on.world.id(2), seqno);
    add_signature(forged, bytes(64));
    on.tell_with([&](auto& out) { out.publish(forged); });
  }
  on.world.run(milliseconds{200});
  on.world.publish(2, "real");
  on.world.run(milliseconds{200});
  REQUIRE(on.world.delivered("real") == 1);
}

TEST_CASE("pubsub: without signatures, messages with their fields are refused", "[unit][pubsub]") {
  scene on;
  on.tell_with([&](auto& out) { out.publish(encode_message("t", as_bytes("a"), on.world.id(1), 1)); });
  on.tell_with([&](auto& out) { out.publish(encode_message("t", as_bytes("b"))); });
  on.world.run(milliseconds{200});
  REQUIRE(on.count(conduct::invalid) == 1);
  REQUIRE(on.world.delivered("b") == 1);
}

TEST_CASE("pubsub: ConfigurableMaxMessageSize: longer messages are refused", "[unit][pubsub]") {
  scene on{{.with = {.message_max = 100}}};
  on.tell_with([&](auto& out) { out.publish(encode_message("t", bytes(100))); });
  on.tell_with([&](auto& out) { out.publish(encode_message("t", bytes(101))); });
  on.world.run(milliseconds{200});
  REQUIRE(on.world.deliveries().size() == 1);
  REQUIRE(on.count(conduct::invalid) == 1);
}

TEST_CASE("pubsub: replayed messages are delivered once", "[unit][pubsub]") {
  scene on;
  for (int i = 0; i < 100; ++i) {
    on.tell_with([&](auto& out) { out.publish(encode_message("t", as_bytes("a"))); });
    on.world.run(seconds{1});
  }
  REQUIRE(on.world.delivered("a") == 1);
  REQUIRE(on.count(conduct::duplicate) == 99);
}

// ---- IDONTWANT

TEST_CASE("pubsub: IdontwantSend, IdontwantSmallMessage: the mesh hears of large messages only",
          "[unit][pubsub]") {
  scene on{{}, true, 3};
  on.world.publish(2, "small");
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().unwanted == 0);
  on.world.publish(2, large);
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().unwanted == 1);
}

TEST_CASE("pubsub: NoIDONTWANTToMessageSender, IdontwantNonMesh", "[unit][pubsub]") {
  scene sender;
  sender.tell_with([&](auto& out) { out.publish(encode_message("t", as_bytes(large))); });
  sender.world.run(milliseconds{200});
  REQUIRE(sender.world.delivered(large) == 1);
  REQUIRE(sender.hear().unwanted == 0);

  scene outside{{}, false, 3};
  outside.world.publish(2, large);
  outside.world.run(milliseconds{200});
  REQUIRE(outside.hear().unwanted == 0);
}

TEST_CASE("pubsub: IdontwantReceive, IDONTWANTBeforeFirstPublish, IdontwantClear: it holds for 3 heartbeats",
          "[unit][pubsub]") {
  scene on;
  const auto id = sha256(as_bytes(large));
  on.tell_with([&](auto& out) { out.idontwant({id}); });
  on.world.run(milliseconds{200});
  on.world.publish(0, large);
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().messages == 0);
  on.tell_with([&](auto& out) { out.iwant({id}); }); // IdontwantBeforeIwant
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().messages == 0);
  on.world.run(seconds{3});
  on.tell_with([&](auto& out) { out.iwant({id}); });
  on.world.run(milliseconds{200});
  REQUIRE(on.hear().messages == 1);
}

TEST_CASE("pubsub: AttackSpamIDONTWANT, HandleIDontwantSpam, IDontWantUnwantedCleanup", "[unit][pubsub]") {
  scene on{{.with = {.idontwant_messages_max = 5, .idontwant_ids_max = 2}}};
  const auto refuse = [&](std::size_t first_text) {
    for (std::size_t i = first_text; i < first_text + 8; ++i) {
      std::vector<digest> ids;
      for (std::size_t k = 0; k < 3; ++k)
        ids.push_back(sha256(as_bytes(std::to_string(3 * i + k))));
      on.tell_with([&](auto& out) { out.idontwant({ids.begin(), ids.end()}); });
    }
    on.world.run(milliseconds{100});
    for (std::size_t i = 3 * first_text; i < 3 * (first_text + 8); ++i)
      on.world.publish(0, std::to_string(i));
    on.world.run(milliseconds{100});
    return 24 - on.hear().messages;
  };
  REQUIRE(refuse(0) == 10);
  REQUIRE(on.count(conduct::excess) == 5);
  on.world.run(seconds{4});
  REQUIRE(refuse(100) == 10);
}

TEST_CASE("pubsub: the memory for IDONTWANT does not grow with the topics", "[unit][pubsub]") {
  scene on;
  for (int i = 0; i < 100; ++i) {
    on.world.subscribe(0, std::to_string(i));
    on.tell_with([&](auto& out) { out.subscribe(std::to_string(i), true); });
  }
  on.world.run(seconds{2});
  REQUIRE(on.hear().grafts == 100);
  std::vector<digest> ids;
  for (int i = 0; i < 1'000; ++i)
    ids.push_back(sha256(as_bytes(std::to_string(i))));
  const auto before = mallinfo2().uordblks;
  on.tell_with([&](auto& out) { out.idontwant({ids.begin(), ids.end()}); });
  on.world.run(milliseconds{200});
  CHECK(mallinfo2().uordblks < before + 100 * ids.size());
  on.world.publish(0, "0", "0");
  on.world.publish(0, "999", "99");
  on.world.publish(0, "wanted", "99");
  on.world.run(milliseconds{200});
  CHECK(on.hear().messages == 1);
}

TEST_CASE("pubsub: an unwanted id is known in each form, for its heartbeats only", "[unit][pubsub]") {
  const auto encoded = encode_message("t", as_bytes("a"), key_pair::from_seed({1}).id(), 7);
  const auto fields = decode_message(encoded).value();
  const auto sent = id_of(fields, GENERATE(message_ids::standard, message_ids::rust, message_ids::js));
  const auto own = id_of(fields, GENERATE(message_ids::standard, message_ids::rust, message_ids::js));
  unwanted_ids unwanted;
  unwanted.add(std::array{byte_view{sent}});
  CHECK(!unwanted.contains(own, 3));
  unwanted.keep_for(3);
  unwanted.keep_for(2);
  unwanted.add(std::array{byte_view{sent}});
  unwanted.shift();
  unwanted.shift();
  CHECK(unwanted.contains(own, 3));
  CHECK(!unwanted.contains(own, 2));
  CHECK(!unwanted.contains(as_bytes("later"), 3));
  unwanted.add(std::array{as_bytes("later")});
  unwanted.shift();
  CHECK(!unwanted.contains(own, 9));
  CHECK(unwanted.contains(as_bytes("later"), 3));
  unwanted.reset(random_stream{1});
  CHECK(!unwanted.contains(as_bytes("later"), 3));
}

} // namespace spam_test

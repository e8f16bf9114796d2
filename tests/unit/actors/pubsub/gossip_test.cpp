// SPDX-License-Identifier: BSD-3-Clause
// The test suites of go-libp2p-pubsub for the router, by name, on the machines alone.
#include "messages/codec/uvarint.hpp"
#include "tools/lab/gossip/gossip_world.hpp"

#include <catch2/catch.hpp>

#include <set>

namespace gossip_test {

using namespace troupe;
using namespace troupe::pubsub;
using lab::gossip_options;
using lab::gossip_world;
using std::chrono::milliseconds;
using std::chrono::seconds;

const std::string large(2'000, 'x'); ///< worth an IDONTWANT

/// All nodes subscribe, and have time to form a mesh.
void subscribe_all(gossip_world& world, std::size_t nodes) {
  for (std::size_t i = 0; i < nodes; ++i)
    world.subscribe(i);
  world.run(seconds{3});
}

/// `publishers` messages from different nodes reach everybody else exactly once.
void everybody_gets_all(gossip_world& world, std::size_t nodes, std::size_t publishers) {
  for (std::size_t i = 0; i < publishers; ++i) {
    world.publish(i * nodes / publishers, "from " + std::to_string(i));
    world.run(milliseconds{100});
  }
  world.run(seconds{3});
  for (std::size_t i = 0; i < publishers; ++i)
    REQUIRE(world.delivered("from " + std::to_string(i)) == nodes - 1);
}

TEST_CASE("pubsub: SparseGossipsub, DenseGossipsub: 20 nodes get all messages once", "[unit][pubsub]") {
  const auto degree = GENERATE(as<std::size_t>{}, 3, 10);
  const bool with_signatures = GENERATE(false, true);
  gossip_world world{20, {.with_signatures = with_signatures}};
  world.connect_randomly(degree);
  subscribe_all(world, 20);
  for (std::size_t i = 0; i < 20; ++i)
    REQUIRE(world.mesh_size(i) >= std::min<std::size_t>(degree, 5));
  everybody_gets_all(world, 20, 10);
}

TEST_CASE("pubsub: Fanout: a node without subscription publishes to subscribers", "[unit][pubsub]") {
  gossip_world world{20};
  world.connect_randomly(10);
  for (std::size_t i = 1; i < 20; ++i)
    world.subscribe(i);
  world.run(seconds{2});
  world.publish(0, "a");
  world.run(seconds{2});
  REQUIRE(world.delivered("a") == 19);
  REQUIRE(world.mesh_size(0) == 0);
  world.subscribe(0); // the fanout becomes the mesh
  world.run(milliseconds{1});
  REQUIRE(world.mesh_size(0) == 6);
  world.publish(5, "b");
  world.run(seconds{2});
  REQUIRE(world.delivered("b") == 19);
}

TEST_CASE("pubsub: FanoutMaintenance: other peers replace those that leave", "[unit][pubsub]") {
  gossip_world world{20, {.with = {.flood_publish = false}}};
  for (std::size_t i = 1; i < 20; ++i) {
    world.connect(0, i);
    world.subscribe(i);
  }
  world.run(seconds{2});
  world.publish(0, "a");
  world.run(milliseconds{60});
  REQUIRE(world.delivered("a") == 6); // the others hear of it with the next heartbeat
  for (const auto& each : std::vector{world.deliveries()})
    world.disconnect(0, each.node);
  world.run(seconds{2});
  world.publish(0, "b");
  world.run(milliseconds{60});
  REQUIRE(world.delivered("b") == 6);
}

TEST_CASE("pubsub: FanoutExpiry: a topic that is no longer used is forgotten", "[unit][pubsub]") {
  topic machine{{.name = "t", .with_signatures = false}, random_stream{1}};
  time_point now{seconds{100}};
  const auto is_idle = [&] {
    bool idle = false;
    while (const auto next = machine.poll())
      idle |= std::holds_alternative<topic::idle>(*next);
    return idle;
  };
  machine.start(now);
  machine.handle(topic::publish{{1}, 1}, now);
  for (int i = 0; i < 59; ++i) {
    machine.expire(timer_id{1}, now += seconds{1});
    REQUIRE_FALSE(is_idle());
  }
  machine.expire(timer_id{1}, now += seconds{1});
  REQUIRE(is_idle());
}

TEST_CASE("pubsub: GossipPropagation: IHAVE reaches those outside the mesh", "[unit][pubsub]") {
  // Node 0 has 20 subscribers, but its mesh has at most 12. The subscribers do not know each other.
  gossip_world world{21, {.with = {.d_lazy = 20, .flood_publish = false}}};
  for (std::size_t i = 1; i < 21; ++i)
    world.connect(0, i);
  subscribe_all(world, 21);
  REQUIRE(world.mesh_size(0) <= 12);
  world.publish(0, "a");
  world.run(milliseconds{90});
  REQUIRE(world.delivered("a") == world.mesh_size(0));
  world.run(seconds{5});
  REQUIRE(world.delivered("a") == 20);
}

TEST_CASE("pubsub: a peer that joins the mesh just after a message still gets it", "[unit][pubsub]") {
  const bool subscribed = GENERATE(false, true);
  gossip_world world{4, {.with = {.flood_publish = false}}};
  world.connect(0, 1);
  world.subscribe(1);
  if (subscribed)
    world.subscribe(0);
  world.run(milliseconds{2'500});
  world.connect(0, 2);
  world.subscribe(2);
  world.run(milliseconds{120}); // known, but not in the mesh
  world.publish(0, "a");
  world.run(seconds{3});
  REQUIRE(world.delivered("a") == 2);
}

TEST_CASE("pubsub: Prune, LeaveTopic: a node that leaves gets no more messages", "[unit][pubsub]") {
  gossip_world world{20};
  world.connect_randomly(10);
  subscribe_all(world, 20);
  for (std::size_t i = 0; i < 5; ++i)
    world.unsubscribe(i);
  world.run(milliseconds{200});
  for (std::size_t i = 0; i < 5; ++i)
    REQUIRE(world.mesh_size(i) == 0);
  world.publish(10, "a");
  world.run(seconds{3});
  REQUIRE(world.delivered("a") == 14);
}

TEST_CASE("pubsub: PruneBackoffTime: a node that left joins the mesh again after the backoff",
          "[unit][pubsub]") {
  gossip_world world{2};
  world.connect(0, 1);
  subscribe_all(world, 2);
  REQUIRE(world.mesh_size(0) == 1);
  world.unsubscribe(1);
  world.run(seconds{1});
  world.subscribe(1);
  world.run(seconds{8});
  REQUIRE(world.mesh_size(0) == 0);
  REQUIRE(world.count(0, conduct::early_graft) == 0);
  world.publish(0, "meanwhile");
  world.run(seconds{2});
  REQUIRE(world.delivered("meanwhile") == 1);
  world.run(seconds{20}); // 10 s, some slack, and until backoffs are next checked
  REQUIRE(world.mesh_size(0) == 1);
}

TEST_CASE("pubsub: Graft, JoinTopic: the mesh forms at once, and grows to D", "[unit][pubsub]") {
  gossip_world world{20};
  world.connect_randomly(19);
  for (std::size_t i = 0; i < 20; ++i)
    world.subscribe(i);
  world.run(milliseconds{300});
  for (std::size_t i = 0; i < 20; ++i)
    REQUIRE(world.mesh_size(i) > 0);
  world.run(seconds{10});
  for (std::size_t i = 0; i < 20; ++i) {
    REQUIRE(world.mesh_size(i) >= 5);
    REQUIRE(world.mesh_size(i) <= 13);
  }
}

TEST_CASE("pubsub: RemovePeer: the others go on when half of the nodes die", "[unit][pubsub]") {
  gossip_world world{20};
  world.connect_randomly(12);
  subscribe_all(world, 20);
  for (std::size_t i = 0; i < 10; ++i)
    world.kill(i);
  world.run(seconds{2});
  world.publish(10, "a");
  world.run(seconds{3});
  REQUIRE(world.delivered("a") == 9);
}

TEST_CASE("pubsub: Multihops, TreeTopology: messages cross nodes that are not neighbours", "[unit][pubsub]") {
  const bool tree = GENERATE(false, true);
  gossip_world world{10, {.with_signatures = true}};
  for (std::size_t i = 1; i < 10; ++i)
    world.connect(tree ? (i - 1) / 2 : i - 1, i);
  subscribe_all(world, 10);
  everybody_gets_all(world, 10, 3);
}

TEST_CASE("pubsub: DirectPeers: they get all messages without joining the mesh", "[unit][pubsub]") {
  gossip_world world{3, {.with = {.flood_publish = false}}};
  world.connect(0, 1, true);
  world.connect(1, 2, true);
  subscribe_all(world, 3);
  for (std::size_t i = 0; i < 3; ++i)
    REQUIRE(world.mesh_size(i) == 0);
  world.publish(0, "a");
  world.run(milliseconds{200});
  REQUIRE(world.delivered("a") == 2);
}

TEST_CASE("pubsub: DirectPeersFanout: a publisher without subscription sends to them", "[unit][pubsub]") {
  gossip_world world{2, {.with = {.flood_publish = false}}};
  world.connect(0, 1, true);
  world.subscribe(1);
  world.run(seconds{2});
  world.publish(0, "a");
  world.run(milliseconds{200});
  REQUIRE(world.delivered("a") == 1);
}

TEST_CASE("pubsub: FloodPublish: own messages go to all subscribers directly", "[unit][pubsub]") {
  gossip_world world{30};
  for (std::size_t i = 1; i < 30; ++i)
    world.connect(0, i);
  subscribe_all(world, 30);
  world.publish(0, "a");
  world.run(milliseconds{60});
  REQUIRE(world.delivered("a") == 29);
}

TEST_CASE("pubsub: CustomParams: the mesh has the chosen size", "[unit][pubsub]") {
  gossip_world world{20, {.with = {.d = 3, .d_low = 2, .d_high = 4, .d_out = 1}}};
  world.connect_randomly(19);
  subscribe_all(world, 20);
  world.run(seconds{5});
  for (std::size_t i = 0; i < 20; ++i) {
    REQUIRE(world.mesh_size(i) >= 2);
    REQUIRE(world.mesh_size(i) <= 5);
  }
  REQUIRE_FALSE(parameters{.d = 3}.check());
  REQUIRE(parameters{.d_out = 3}.check());
  REQUIRE_FALSE(parameters{.d_out = 4}.check());
  REQUIRE_FALSE(parameters{.gossip_heartbeats = 6}.check());
  REQUIRE(parameters{}.check());
}

TEST_CASE("pubsub: PruneMeshCorrectly: a mesh that is too large keeps D peers, some of them dialled",
          "[unit][pubsub]") {
  mesh peers{"t", {}, random_stream{1}};
  const time_point now{seconds{1}};
  peers.join(now);
  for (std::uint8_t i = 0; i < 40; ++i)
    peers.add({.peer = key_pair::from_seed({i}).id(), .dialled = i < 20});
  for (auto& [id, one] : peers.all())
    if (one.dialled)
      peers.grafted_by(one, now); // always taken
  const auto sizes = [&] {
    std::pair<std::size_t, std::size_t> made;
    for (const auto& [id, one] : peers.all())
      if (one.in_mesh)
        ++(one.dialled ? made.first : made.second);
    return made;
  };
  REQUIRE(sizes().first == 20);
  peers.heartbeat(now + seconds{1});
  REQUIRE(sizes().first + sizes().second == 6);
  REQUIRE(sizes().first >= 2);
}

TEST_CASE("pubsub: SelfReceive: a node does not get its own messages", "[unit][pubsub]") {
  gossip_world world{3, {.with_signatures = true}};
  world.connect(0, 1);
  world.connect(1, 2);
  world.connect(2, 0);
  subscribe_all(world, 3);
  world.publish(0, "a");
  world.run(seconds{5});
  REQUIRE(world.delivered("a") == 2);
  for (const auto& each : world.deliveries())
    REQUIRE(each.node != 0);
}

TEST_CASE("pubsub: Validate: rejected and ignored messages go no further", "[unit][pubsub]") {
  gossip_world world{3};
  world.connect(0, 1);
  world.connect(1, 2);
  subscribe_all(world, 3);
  world.validate(1, [](const message& what) {
    const auto text = as_text(what.data());
    return text == "bad" ? verdict::reject : text == "dull" ? verdict::ignore : verdict::accept;
  });
  for (const auto* text : {"good", "bad", "dull"})
    world.publish(0, text);
  world.run(seconds{5});
  REQUIRE(world.delivered("good") == 2);
  REQUIRE(world.delivered("bad") == 0);
  REQUIRE(world.delivered("dull") == 0);
  REQUIRE(world.count(1, conduct::invalid) == 1);
  REQUIRE(world.count(1, conduct::ignored) == 1);
}

TEST_CASE("pubsub: ValidateOverload: more messages than can be checked are dropped", "[unit][pubsub]") {
  gossip_world world{2, {.with = {.checks_max = 10}}};
  world.connect(0, 1);
  subscribe_all(world, 2);
  world.validate(1, [](const message&) { return verdict::accept; });
  for (int i = 0; i < 15; ++i)
    world.publish(0, "m" + std::to_string(i));
  world.run(milliseconds{60});
  REQUIRE(world.deliveries().size() == 10);
  REQUIRE(world.count(1, conduct::throttled) == 5);
}

TEST_CASE("pubsub: a message that was not checked is judged again when another copy comes",
          "[unit][pubsub]") {
  const auto first_verdict = GENERATE(verdict::ignore, verdict::unchecked);
  gossip_world world{3, {}};
  world.connect(0, 1);
  world.connect(0, 2);
  world.connect(1, 2);
  subscribe_all(world, 3);
  std::size_t asked = 0;
  world.validate(2, [&](const message&) { return ++asked == 1 ? first_verdict : verdict::accept; });
  world.publish(0, "m");
  world.run(seconds{5});
  CHECK(world.deliveries().size() == (first_verdict == verdict::unchecked ? 2 : 1));
  CHECK(world.count(2, conduct::broken_promise) == 0);
}

TEST_CASE("pubsub: a new peer hears of all subscriptions, in RPCs of at most 1 MiB", "[unit][pubsub]") {
  router machine{{}, random_stream{1}};
  const time_point now{seconds{1}};
  const auto peer = key_pair::from_seed({1}).id();
  for (std::size_t i = 0; i < 1'200; ++i)
    machine.handle(router::use{std::to_string(i) + std::string(1'000, 'x'), router::usage::subscribed}, now);
  machine.handle(router::connected{peer, true, false}, now);
  machine.handle(router::identified{peer, true}, now);
  machine.handle(router::stream_opened{peer, protocol::v1_3}, now);
  std::size_t told = 0;
  while (auto next = machine.poll())
    if (auto* rpc = std::get_if<router::send_rpc>(&*next))
      for (const auto& frame : rpc->what.take_frames())
        told +=
          decode_rpc(frame->view().subspan(read_uvarint(frame->view())->size)).value().subscriptions.size();
  REQUIRE(told == 1'200);
}

TEST_CASE("pubsub: RPCFragmentation, FuzzRPCSplit: no RPC is longer than 1 MiB", "[unit][pubsub]") {
  gossip_world world{2, {.with = {.flood_publish = false}}};
  world.connect(0, 1);
  world.play(1);
  world.subscribe(0);
  world.run(seconds{1});
  rpc_writer hello;
  hello.subscribe("t", true);
  hello.graft("t");
  world.send(1, 0, std::move(hello));
  world.run(seconds{1});
  world.received(1, [](auto, const auto&) {});
  random_stream rng{5};
  std::size_t published = 0;
  for (const std::size_t size : {1'000'000u, 999'999u, 600'000u, 500'000u, 48'000u, 65'536u, 1u}) {
    world.publish(0, std::string(size, 'a'));
    for (int i = 0; i < 50; ++i)
      world.publish(0, std::to_string(rng.next()) + std::string(rng.below(60'000), 'b'));
    published += 51;
  }
  world.run(milliseconds{60});
  std::size_t came = 0;
  world.received(1, [&](auto, const rpc& what) { came += what.messages.size(); }); // fails if one is too long
  REQUIRE(came == published);
}

TEST_CASE("pubsub: Validate: a message that the node's own validator refuses is not sent", "[unit][pubsub]") {
  gossip_world world{2, {.with_signatures = GENERATE(false, true)}};
  world.connect(0, 1);
  subscribe_all(world, 2);
  world.validate(
    0, [](const message& own) { return as_text(own.data()) == "bad" ? verdict::reject : verdict::accept; });
  world.publish(0, "bad");
  world.publish(0, "good");
  world.run(seconds{3});
  CHECK((world.delivered("bad") == 0 && world.delivered("good") == 1));
}

TEST_CASE("pubsub: MixedGossipsub: peers of all versions and of floodsub get all messages",
          "[unit][pubsub]") {
  gossip_world world{20, {.with = {.flood_publish = false}}};
  for (std::size_t i = 0; i < 20; ++i)
    world.set_protocol(i, static_cast<protocol>(i % 5));
  world.connect_randomly(6);
  subscribe_all(world, 20);
  CHECK(world.mesh_size(4) == 0);
  everybody_gets_all(world, 20, 10);
}

TEST_CASE("pubsub: RandomsubSmall, RandomsubBig, BasicFloodsub: to whom a message is passed on",
          "[unit][pubsub]") {
  const auto [routing, network_size, reached] = GENERATE(table<forwarding, std::size_t, std::size_t>(
    {{forwarding::randomsub, 10, 6}, {forwarding::randomsub, 101, 11}, {forwarding::floodsub, 10, 29}}));
  gossip_world world{30, {.with = {.routing = routing, .network_size = network_size}}};
  for (std::size_t i = 1; i < 30; ++i)
    world.connect(0, i);
  subscribe_all(world, 30);
  world.publish(0, "a");
  world.run(seconds{5}); // there is no gossip that could reach the others
  CHECK(world.delivered("a") == reached);
  CHECK(world.mesh_size(0) == 0);
}

TEST_CASE("pubsub: each kind of id decides which messages are the same", "[unit][pubsub]") {
  const auto delivered = [](const parameters& with) {
    gossip_world world{2, {.with = with, .with_signatures = true}};
    world.connect(0, 1);
    subscribe_all(world, 2);
    for (const auto* text : {"ab", "ab", "ac"})
      world.publish(0, text);
    world.run(seconds{1});
    return world.deliveries().size();
  };
  CHECK(delivered({.ids = message_ids::standard}) == 3);
  CHECK(delivered({.ids = message_ids::rust}) == 3);
  CHECK(delivered({.ids = message_ids::content}) == 2);
  CHECK(delivered({.id_of = [](const message_view& message) { return to_bytes(message.data.first(1)); }}) ==
        1);
}

TEST_CASE("pubsub: with 200 topics, gossip alone delivers everything, and breaks no budget",
          "[unit][pubsub]") {
  gossip_world world{2, {.with = {.d = 0, .d_low = 0, .d_high = 0, .d_out = 0, .flood_publish = false}}};
  world.connect(0, 1);
  for (int i = 0; i < 200; ++i) {
    world.subscribe(0, std::to_string(i));
    world.subscribe(1, std::to_string(i));
    world.run(milliseconds{5}); // so that their heartbeats differ
  }
  world.run(seconds{1});
  for (int i = 0; i < 2'000; ++i)
    world.publish(0, std::to_string(i), std::to_string(i % 200));
  world.run(seconds{8});
  CHECK(world.deliveries().size() == 2'000);
  CHECK(world.count(1, conduct::excess) == 0);
  CHECK(world.count(1, conduct::broken_promise) == 0);
}

} // namespace gossip_test

// SPDX-License-Identifier: BSD-3-Clause
// The test suites of go-libp2p-pubsub for scores, by name: first one counter at a time, then in networks.
#include "messages/codec/peer_record.hpp"
#include "tools/lab/gossip/gossip_world.hpp"

#include <catch2/catch.hpp>

namespace score_test {

using namespace troupe;
using namespace troupe::pubsub;
using lab::gossip_world;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// A topic in which nothing counts.
constexpr topic_scoring neutral{.weight = 0.5, .mesh_time_weight = 0, .first_weight = 0, .invalid_weight = 0};

peer_id numbered_peer(std::size_t number) {
  return public_key::from_ed25519({static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8)})
    .id();
}

struct one_peer {
  explicit one_peer(scoreboard::options options = {}) : board(std::move(options)) {}

  void does(conduct deed, int times = 1, const std::string& name = "t") {
    for (int i = 0; i < times; ++i)
      record->record(name, topic, deed, now);
  }
  double score_after(seconds time) {
    board.heartbeat(now += time);
    return record->score();
  }
  void reconnect_after(seconds time) {
    board.disconnect(record->peer(), now);
    board.heartbeat(now += time);
    record = board.connect(numbered_peer(0), {}, now);
  }

  topic_scoring topic = neutral;
  time_point now{std::chrono::hours{1}};
  scoreboard board;
  standing_ptr record = board.connect(numbered_peer(0), {}, now);
};

TEST_CASE("pubsub score: TimeInMesh, TimeInMeshCap", "[unit][pubsub]") {
  one_peer peer;
  peer.topic.mesh_time_weight = 1;
  peer.topic.mesh_time_cap = 10;
  CHECK(peer.score_after(seconds{5}) == 0);
  peer.does(conduct::joined_mesh);
  CHECK(peer.score_after(seconds{4}) == 2);
  CHECK(peer.score_after(seconds{40}) == 5);
  peer.does(conduct::left_mesh);
  CHECK(peer.record->score() == 0);
}

TEST_CASE("pubsub score: FirstMessageDeliveries, FirstMessageDeliveriesCap, FirstMessageDeliveriesDecay",
          "[unit][pubsub]") {
  one_peer peer;
  peer.topic.first_weight = 1;
  peer.topic.first_cap = 64;
  peer.topic.first_decay = 0.5;
  peer.does(conduct::first_delivery, 10);
  peer.does(conduct::timely_copy, 10);
  CHECK(peer.score_after({}) == 5);
  peer.does(conduct::first_delivery, 100);
  CHECK(peer.score_after({}) == 32);
  CHECK(peer.score_after(seconds{3}) == 4);
  CHECK(peer.score_after(seconds{10}) == 0);
}

TEST_CASE("pubsub score: MeshMessageDeliveriesDecay, MeshFailurePenalty", "[unit][pubsub]") {
  one_peer peer;
  peer.topic.deficit_weight = -1;
  peer.topic.failure_weight = -2;
  peer.topic.delivery_decay = peer.topic.failure_decay = 0.5;
  peer.topic.delivery_activation = seconds{1};
  peer.does(conduct::first_delivery, 100); // outside of the mesh they do not count
  peer.does(conduct::joined_mesh);
  CHECK(peer.score_after(seconds{1}) == 0);
  CHECK(peer.score_after(seconds{1}) == -50);
  peer.does(conduct::timely_copy, 16);
  CHECK(peer.score_after({}) == 0);
  CHECK(peer.score_after(seconds{1}) == -2);
  peer.does(conduct::left_mesh);
  CHECK(peer.record->score() == -4);
  CHECK(peer.score_after(seconds{1}) == -2);
}

TEST_CASE("pubsub score: InvalidMessageDeliveries, InvalidMessageDeliveriesDecay", "[unit][pubsub]") {
  one_peer peer;
  peer.topic.invalid_weight = -1;
  peer.topic.invalid_decay = 0.5;
  for (const auto harmless : {conduct::ignored, conduct::throttled, conduct::duplicate, conduct::excess})
    peer.does(harmless);
  peer.does(conduct::invalid, 8);
  CHECK(peer.record->score() == -32);
  CHECK(peer.score_after(seconds{1}) == -8);
}

TEST_CASE("pubsub score: ApplicationScore", "[unit][pubsub]") {
  double rating = 3;
  one_peer peer{{{.application_weight = 0.5}, [&](const peer_id&) { return rating; }}};
  CHECK(peer.record->score() == 1.5);
  rating = -100;
  CHECK(peer.score_after(seconds{1}) == -50);
}

TEST_CASE("pubsub score: IPColocation, IPColocationWhitelist", "[unit][pubsub]") {
  const auto [addresses, score] = GENERATE(table<std::array<const char*, 3>, double>({
    {{"/ip4/10.0.0.1/tcp/1", "/ip4/10.0.0.1/tcp/2", "/ip4/10.0.0.1/tcp/3"}, -4},
    {{"/ip4/10.0.0.1/tcp/1", "/ip4/10.0.0.2/tcp/1", "/ip4/10.0.0.2/tcp/2"}, 0},
    {{"/ip6/2001:db8::1/tcp/1", "/ip6/2001:db8::2/tcp/1", "/ip6/2001:db8:1::1/tcp/1"}, -1},
    {{"/ip4/127.0.0.1/tcp/1", "/ip4/127.0.0.1/tcp/2", "/ip4/127.0.0.1/tcp/3"}, 0},
    {{"/ip4/10.9.9.9/tcp/1", "/ip4/10.9.9.9/tcp/2", "/ip4/10.9.9.9/tcp/3"}, 0},
  }));
  scoreboard board{{{.colocation_weight = -1, .colocation_threshold = 1}, nullptr, {"10.9.9.9"}}};
  std::vector<standing_ptr> peers;
  peers.reserve(addresses.size());
  for (const auto* address : addresses)
    peers.push_back(board.connect(numbered_peer(peers.size()), multiaddr::parse(address).value(), {}));
  board.heartbeat({});
  CHECK(peers[0]->score() == score);
  board.disconnect(peers[1]->peer(), {});
  board.disconnect(peers[2]->peer(), {});
  board.heartbeat({});
  CHECK(peers[0]->score() == 0);
}

TEST_CASE("pubsub score: BehaviourPenalty", "[unit][pubsub]") {
  one_peer peer{{{.penalty_weight = -1, .penalty_threshold = 1, .penalty_decay = 0.5}}};
  peer.does(conduct::broken_promise);
  CHECK(peer.record->score() == 0);
  peer.does(conduct::early_graft, 100); // only four count in one interval
  CHECK(peer.record->score() == -9);
  CHECK(peer.score_after(seconds{1}) == -1);
}

TEST_CASE("pubsub score: Retention", "[unit][pubsub]") {
  one_peer peer{{{.retention = seconds{30}}}};
  peer.topic.first_weight = 1;
  peer.topic.invalid_weight = -1;
  peer.does(conduct::first_delivery, 4);
  REQUIRE(peer.score_after({}) == 2);
  peer.reconnect_after(seconds{1});
  CHECK(peer.record->score() == 0);
  peer.does(conduct::first_delivery, 4);
  peer.does(conduct::invalid, 4);
  peer.reconnect_after(seconds{29});
  CHECK(peer.record->score() == -8);
  peer.reconnect_after(seconds{30});
  CHECK(peer.record->score() == 0);
}

TEST_CASE("pubsub score: a verdict that comes after the peer has left still counts", "[unit][pubsub]") {
  one_peer peer;
  peer.topic = {};
  peer.board.disconnect(numbered_peer(0), peer.now);
  peer.does(conduct::invalid);
  peer.reconnect_after(seconds{1});
  CHECK(peer.record->score() < 0);
}

TEST_CASE("pubsub score: of the peers that have left, only the worst are remembered", "[unit][pubsub]") {
  one_peer worst;
  worst.topic = {};
  worst.does(conduct::invalid, 2);
  worst.board.disconnect(numbered_peer(0), worst.now);
  for (std::size_t i = 1; i < scoreboard::retained_max + 10; ++i) {
    worst.board.connect(numbered_peer(i), {}, worst.now)->record("t", {}, conduct::invalid, worst.now);
    worst.board.disconnect(numbered_peer(i), worst.now);
  }
  CHECK(worst.board.report().size() == scoreboard::retained_max);
  CHECK(worst.board.report().front().peer == numbered_peer(0));
}

TEST_CASE("pubsub score: RecapTopicParams, ResetTopicParams", "[unit][pubsub]") {
  one_peer peer;
  peer.topic.first_weight = 1;
  peer.does(conduct::first_delivery, 100);
  peer.topic.first_cap = 50;
  peer.topic.first_weight = 2;
  peer.does(conduct::first_delivery);
  CHECK(peer.score_after({}) == 50);
}

TEST_CASE("pubsub score: work in one topic does not pay for idleness in another", "[unit][pubsub]") {
  one_peer peer;
  peer.topic = {.deficit_weight = -0.25};
  peer.does(conduct::joined_mesh, 1, "idle");
  peer.does(conduct::first_delivery, 1'000, "busy");
  CHECK(peer.score_after(seconds{61}) > 0);
  CHECK(peer.record->score_in("busy") > 0);
  CHECK(peer.record->score_in("idle") < 0);
}

// ---- in networks

void start(gossip_world& world, std::size_t nodes) {
  for (std::size_t i = 0; i < nodes; ++i)
    if (!world.is_played(i))
      world.subscribe(i);
  world.run(seconds{3});
}

void send_message(gossip_world& world, std::size_t from, const std::string& text) {
  rpc_writer rpc;
  rpc.publish(encode_message("t", as_bytes(text)));
  world.send(from, 0, std::move(rpc));
}

/// The other nodes are played, and ask to be in the mesh of node 0.
void surround(gossip_world& world, std::size_t first, std::size_t end) {
  world.subscribe(0);
  for (auto i = first; i < end; ++i) {
    world.play(i);
    world.connect(i, 0);
    rpc_writer rpc;
    rpc.graft("t");
    world.send(i, 0, std::move(rpc));
  }
  world.run(seconds{1});
}

bool is_in_mesh(const gossip_world& world, std::size_t peer) {
  return std::ranges::any_of(world.status(0).peers,
                             [&](const auto& each) { return each.in_mesh && each.peer == world.id(peer); });
}

TEST_CASE("pubsub score: MeshMessageDeliveries: the first copy counts, and those within the window",
          "[unit][pubsub]") {
  gossip_world world{
    4,
    {.with = {.scoring = {.deficit_weight = -1, .delivery_activation = seconds{5}, .failure_weight = -1}}}};
  surround(world, 1, 4);
  for (int i = 0; i < 100; ++i)
    for (const auto& [peer, pause] : {std::pair{1u, 2}, std::pair{2u, 20}, std::pair{3u, 78}}) {
      send_message(world, peer, std::to_string(i));
      world.run(milliseconds{pause});
    }
  CHECK((world.score(0, 1) > 0 && world.score(0, 2) > 0 && world.score(0, 3) < 0));
  CHECK(world.mesh_size(0) == 2);
}

TEST_CASE(
  "pubsub score: RejectMessageDeliveries, ScoreValidatorEx: all senders of a rejected message are blamed",
  "[unit][pubsub]") {
  const auto judged = GENERATE(verdict::ignore, verdict::reject);
  gossip_world world{4};
  surround(world, 1, 4);
  world.validate(0, [=](const message&) { return judged; });
  send_message(world, 1, "a");
  send_message(world, 2, "a"); // during the check
  world.run(seconds{1});
  send_message(world, 3, "a");
  world.run(seconds{1});
  for (std::size_t peer = 1; peer < 4; ++peer)
    CHECK((world.score(0, peer) < 0) == (judged == verdict::reject));
}

TEST_CASE("pubsub score: NegativeScore: such a peer is in no mesh, and neither gets nor gives anything",
          "[unit][pubsub]") {
  gossip_world world{20};
  world.rate(0, -20'000);
  world.connect_randomly(10);
  start(world, 20);
  world.publish(0, "from the outcast");
  world.publish(1, "from another");
  world.run(seconds{5});
  CHECK(world.delivered("from the outcast") == 0);
  CHECK(world.delivered("from another") == 18);
}

TEST_CASE("pubsub score: a direct peer is served whatever its score is", "[unit][pubsub]") {
  gossip_world world{2};
  world.rate(0, -20'000);
  world.connect(0, 1, true);
  start(world, 2);
  world.publish(0, "a");
  world.publish(1, "b");
  world.run(seconds{1});
  CHECK(world.deliveries().size() == 2);
}

TEST_CASE("pubsub score: OpportunisticGrafting: a mesh of idle peers gets better ones", "[unit][pubsub]") {
  gossip_world world{10};
  surround(world, 1, 8);
  world.rate(8, 5);
  for (const std::size_t peer : {8u, 9u}) {
    world.play(peer);
    world.connect(peer, 0);
    rpc_writer hello;
    hello.subscribe("t", true);
    world.send(peer, 0, std::move(hello));
  }
  world.run(seconds{55});
  REQUIRE(world.mesh_size(0) == 7);
  world.run(seconds{10});
  CHECK((is_in_mesh(world, 8) && !is_in_mesh(world, 9)));
}

TEST_CASE("pubsub score: a full mesh takes better peers, and keeps them when it is trimmed",
          "[unit][pubsub]") {
  gossip_world world{30};
  surround(world, 1, 13);
  for (std::size_t peer = 26; peer < 30; ++peer)
    world.rate(peer, 5);
  surround(world, 13, 30);
  world.run(seconds{1});
  CHECK(world.mesh_size(0) == 6);
  for (std::size_t peer = 26; peer < 30; ++peer)
    CHECK(is_in_mesh(world, peer));
}

TEST_CASE("pubsub score: StarTopology, StarTopologyWithSignedPeerRecords: a trusted hub introduces its peers",
          "[unit][pubsub]") {
  const bool is_trusted = GENERATE(false, true);
  gossip_world world{20, {.with = {.d = 4, .d_low = 3, .d_high = 5, .d_out = 1, .peer_exchange = true}}};
  world.rate(0, is_trusted ? 1'000 : 0);
  for (std::size_t i = 1; i < 20; ++i)
    world.connect(i, 0);
  start(world, 20);
  std::size_t introduced = 0;
  for (std::size_t i = 1; i < 20; ++i)
    introduced += world.links(i) > 1 ? 1u : 0u;
  CHECK(introduced == (is_trusted ? 19 : 0));
}

TEST_CASE("pubsub score: only suggested peers with their own signature are dialled, and only a few",
          "[unit][pubsub]") {
  gossip_world world{100};
  world.rate(1, 1'000);
  surround(world, 1, 2);
  const auto suggest = [&](std::size_t first, bool is_forged) {
    std::vector<bytes> records;
    std::vector<suggested_peer> peers;
    records.reserve(20);
    for (auto i = first; i < first + 20; ++i)
      peers.push_back({world.id(i).multihash(),
                       records.emplace_back(make_signed_peer_record(world.key(is_forged ? 1 : i), 1, {}))});
    rpc_writer rpc;
    rpc.prune("t", 60, peers);
    world.send(1, 0, std::move(rpc));
  };
  suggest(2, true);
  world.run(seconds{2});
  CHECK(world.links(0) == 1);
  suggest(2, false);
  world.run(seconds{2});
  CHECK(world.links(0) == 1 + 16);
  for (const std::size_t first : {30u, 50u, 70u})
    suggest(first, false);
  world.run(seconds{2});
  CHECK(world.links(0) == 1 + 16 + router::suggestions_max);
}

TEST_CASE("pubsub score: honest peers stay at zero or above, with churn and 30 topics", "[unit][pubsub]") {
  constexpr std::size_t nodes = 16;
  gossip_world world{nodes, {.with_signatures = true, .spread_percent = 50}};
  random_stream rng{1};
  for (int second = 0; second < 90; ++second) {
    world.kill(rng.below(nodes));
    world.run(milliseconds{200});
    world.connect_randomly(14);
    const auto restless = rng.below(nodes);
    for (int topic = 0; topic < 30; ++topic) {
      second % 4 == 3 ? world.unsubscribe(restless, std::to_string(topic))
                      : world.subscribe(restless, std::to_string(topic));
      world.publish(rng.below(nodes), "a", std::to_string(topic));
    }
    world.run(milliseconds{800});
    for (std::size_t peer = 1; peer < nodes; ++peer)
      REQUIRE(world.score(0, peer).value_or(0) >= 0);
  }
}

} // namespace score_test

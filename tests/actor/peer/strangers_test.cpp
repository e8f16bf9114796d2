// SPDX-License-Identifier: BSD-3-Clause
// Peers without a session and connections that are dead: neither may keep other peers out.
#include "actors/peer/stream.hpp"
#include "tests/support/peer_stage.hpp"

#include <catch2/catch.hpp>

namespace strangers_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

/// The node ends without telling peers and starts again with the same key at another address.
void lose_power(peer_stage& stage, std::size_t i) {
  caf::anon_send_exit(stage.at(i).peers, caf::exit_reason::kill);
  stage.settle();
  stage.at(i).network.reset();
  stage.at(i).memory = std::make_shared<peer::peers_memory>();
  stage.at(i).events.clear();
  stage.run(5s);
  stage.start(i);
}

} // namespace

TEST_CASE("peers: a peer that connects and leaves without a session keeps no slot", "[actor][peer]") {
  peer_stage stage{2};
  stage.at(0).peers_max = 8;
  stage.start_all();
  for (std::uint8_t i = 10; i < 110; ++i) {
    stranger one{stage, i};
    one.dial(stage.at(0).address);
    stage.run(100ms);
    REQUIRE(one.connected());
  }
  stage.run(1s);
  REQUIRE_FALSE(stage.log->has("makes room"));
  stage.connect(1, 0);
  stage.run(1s);
  REQUIRE(stage.joined(0, stage.id(1)));
}

TEST_CASE("peers: at the limit the least useful peer is closed, but none with a session", "[actor][peer]") {
  peer_stage stage{4};
  stage.at(0).peers_max = 4;
  stage.start_all();
  stage.connect(0, 3); // node 3 is wanted, but does not answer from now on
  stage.run(1s);
  stage.at(3).network->stop();
  std::deque<stranger> staying;
  for (std::uint8_t i = 10; i < 13; ++i) {
    staying.emplace_back(stage, i).dial(stage.at(0).address);
    stage.run(1s);
  }
  stage.connect(1, 0);
  stage.run(1s);
  REQUIRE(stage.joined(0, stage.id(1)));
  REQUIRE_FALSE(staying[0].connected()); // the one that was connected first
  REQUIRE(staying[1].connected());
  REQUIRE(stage.at(0).memory->kept.contains(stage.id(3)));
  for (std::uint8_t i = 20; i < 40; ++i) {
    stranger one{stage, i};
    one.dial(stage.at(0).address);
    stage.run(1s);
  }
  stage.connect(2, 0);
  stage.run(1s);
  REQUIRE(stage.joined(0, stage.id(1)));
  REQUIRE(stage.joined(0, stage.id(2)));
}

TEST_CASE("peers: a wanted peer is accepted beyond the limit of connections", "[actor][peer]") {
  peer_stage stage{3};
  stage.at(0).links_max = 1;
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  stage.connect(0, 2);
  stage.run(1s);
  REQUIRE(stage.joined(0, stage.id(1)));
  REQUIRE(stage.joined(0, stage.id(2)));
  stranger late{stage, 10};
  late.dial(stage.at(0).address);
  stage.run(1s);
  REQUIRE_FALSE(late.connected());
}

TEST_CASE("peers: resetting or ignoring our stream costs an unknown peer nothing", "[actor][peer]") {
  peer_stage stage{1};
  stage.start_all();
  stranger refuses{stage, 10};
  transport::protocol never;
  never.ids = {peer::session_protocol};
  never.accept = [](const transport::inbound_lane&) { return nullptr; };
  refuses.network.mount(never);
  stranger ignores{stage, 11};
  lane_server silent;
  ignores.network.mount(silent.offer({peer::session_protocol}));
  for (auto* one : {&refuses, &ignores})
    one->dial(stage.at(0).address);
  stage.run(60min);
  for (auto* one : {&refuses, &ignores}) {
    REQUIRE(one->connected());
    REQUIRE(stage.at(0).memory->book.score(one->network.self(), stage.scheduler.now()) == 0);
  }
  REQUIRE(silent.count() < 80); // asked again only from time to time
}

TEST_CASE("peers: a peer that lost power is accepted again at once, whoever had dialled", "[actor][peer]") {
  for (const std::size_t survivor : {0u, 1u})
    for (const bool survivor_dialled : {true, false}) {
      peer_stage stage{2};
      stage.world.set_detection(10min);
      stage.start_all();
      const std::size_t victim = 1 - survivor;
      stage.connect(survivor_dialled ? survivor : victim, survivor_dialled ? victim : survivor);
      stage.run(1s);
      REQUIRE(stage.joined(survivor, stage.id(victim)));
      lose_power(stage, victim);
      stage.connect(victim, survivor);
      stage.run(4500ms); // the dead connection has 4 s to answer
      REQUIRE(stage.joined(victim, stage.id(survivor)));
      REQUIRE(stage.at(survivor).network->links().size() == 1);
      stage.say(survivor, victim, 5);
      stage.run(1s);
      REQUIRE(stage.at(victim).received[stage.id(survivor)].back() == 5);
    }
}

TEST_CASE("peers: a stream opened on a dead connection moves to the next one", "[actor][peer]") {
  peer_stage stage{2};
  stage.world.set_detection(10min);
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  lose_power(stage, 1);
  post(stage.at(1).peers,
       peer::serve_streams({"/echo/1"}, [](const peer_id&) { return peer::stream_events{}; }));
  stage.settle();
  bool opened = false;
  peer::stream_events events;
  events.opened = [&](const peer::stream&, std::string_view) { opened = true; };
  post(stage.at(0).peers, peer::open_stream_to(stage.id(1), {stage.at(1).address}, {"/echo/1"}, events));
  stage.run(10s);
  REQUIRE(opened);
}

TEST_CASE("peers: a stream that is not open yet is told when the node stops", "[actor][peer]") {
  for (const bool connected : {true, false}) {
    std::vector<transport::transport_errc> closed;
    peer_stage stage{2};
    stage.start_all();
    if (connected) {
      stage.connect(0, 1);
      stage.run(1s);
    }
    stage.world.cut(stage.id(0), stage.id(1));
    peer::stream_events events;
    events.closed = [&](transport::transport_errc why) { closed.push_back(why); };
    post(stage.at(0).peers, peer::open_stream_to(stage.id(1), {stage.at(1).address}, {"/echo/1"}, events));
    stage.run(10ms);
    REQUIRE(closed.empty());
    caf::anon_send_exit(stage.at(0).peers, caf::exit_reason::kill);
    stage.settle();
    stage.at(0).network->stop();
    stage.run(1s);
    REQUIRE(closed == std::vector{transport::transport_errc::stopped});
  }
}

} // namespace strangers_actor_test

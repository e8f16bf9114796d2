// SPDX-License-Identifier: BSD-3-Clause
// The number of connected peers: introduced peers are dialled up to the low water mark, idle ones are closed
// above the high water mark.
#include "actors/peer/stream.hpp"
#include "tests/support/peer_stage.hpp"

#include <catch2/catch.hpp>

namespace connections_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

auto count_of(const lines& all, const std::string& line) {
  return std::count(all.begin(), all.end(), line);
}

} // namespace

TEST_CASE("connections: idle ones are closed down to 96 and needed ones stay", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  auto& hub = stage.at(0);
  std::deque<stranger> all;
  const auto dial = [&](std::uint8_t first, std::uint8_t last) {
    for (auto i = first; i <= last; ++i)
      all.emplace_back(stage, i).dial(hub.address);
    stage.run(1s);
  };
  stage.connect(0, 1);
  dial(10, 12);
  post(hub.peers, peer::protect{"relay", {stage.id(10)}});
  lane_server served;
  all[1].network.mount(served.offer({"/echo/1"}));
  post(hub.peers, peer::open_stream_to(stage.id(11), {}, {"/echo/1"}, peer::stream_events{}));
  dial(13, 120);
  stage.run(20s);
  CHECK(hub.memory->connected.size() == 112);
  stage.run(5min);
  CHECK(hub.memory->connected.size() == 96);
  CHECK(stage.joined(0, stage.id(1)));
  CHECK(all[0].connected());       // protected
  CHECK(all[1].connected());       // has a stream open
  CHECK_FALSE(all[2].connected()); // idle for longest
}

TEST_CASE("connections: frames of services count as use, whoever sends them", "[actor][peer]") {
  for (const bool receives : {true, false}) {
    peer_stage stage{3};
    stage.at(0).connections_high = 1;
    stage.start_all();
    stage.connect(1, 0);
    stage.run(1s);
    stage.connect(2, 0);
    for (std::uint32_t i = 1; i <= 12; ++i) {
      stage.say(receives ? 1 : 0, receives ? 0 : 1, i);
      stage.run(9s);
    }
    CHECK(count_of(stage.at(0).connections, "disconnected 1") == 0);
    CHECK(count_of(stage.at(0).connections, "disconnected 2") > 0);
  }
}

TEST_CASE("connections: introduced peers are dialled only while there is room", "[actor][peer]") {
  peer_stage stage{4};
  stage.at(0).connections_low = 2;
  stage.at(2).introduce = stage.at(3).introduce = false; // so that they do not dial
  stage.start_all();
  stage.connect(1, 2);
  stage.connect(1, 3);
  stage.run(1s);
  stage.connect(0, 1);
  stage.run(5min);
  const auto& connected = stage.at(0).memory->connected;
  REQUIRE(connected.size() == 2);
  const std::size_t first = connected.contains(stage.id(2)) ? 2 : 3;
  stage.at(first).network->stop();
  stage.run(5s);
  REQUIRE(connected == std::set{stage.id(1), stage.id(5 - first)});
}

TEST_CASE("connections: a peer that was closed for being idle is not redialled", "[actor][peer]") {
  peer_stage stage{3};
  stage.at(0).connections_high = 1;
  stage.at(2).introduce = false;
  stage.start_all();
  stage.connect(1, 2);
  stage.run(1s);
  stage.connect(0, 1);
  stage.run(20s);
  REQUIRE(stage.joined(0, stage.id(2)));
  stage.run(10min);
  CHECK(stage.at(0).memory->connected == std::set{stage.id(1)});
  CHECK(count_of(stage.at(0).connections, "connected 2 outbound") == 1);
}

} // namespace connections_actor_test

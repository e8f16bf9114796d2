// SPDX-License-Identifier: BSD-3-Clause
// Protected peers, which services need: they are listed, dialled again, and accepted
// even if the node is full.
#include "tests/support/peer_stage.hpp"

#include <catch2/catch.hpp>

namespace protected_peers_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

/// The peer closes the connection and does not reconnect.
void leave(peer_stage& stage, std::size_t who, std::size_t whom) {
  post(stage.at(who).peers, peer::disconnect{stage.id(whom)});
  stage.run(5s);
}

bool connected(peer_stage& stage, std::size_t i, std::size_t to) {
  return stage.at(i).memory->connected.contains(stage.id(to));
}

} // namespace

TEST_CASE("protected peers: are listed with their marks, including this node and unknown ones",
          "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  post(stage.at(0).peers, peer::protect{"voting", {stage.id(0), stage.id(1), stage.id(7)}});
  post(stage.at(0).peers, peer::protect{"relay", {stage.id(1)}});
  const auto list = stage.list(0);
  REQUIRE(list.size() == 3);
  for (std::size_t i = 0; i + 1 < list.size(); ++i)
    CHECK(list[i].peer < list[i + 1].peer);
  for (const auto& line : list) {
    const bool known = line.peer == stage.id(1);
    CHECK(line.connected == known);
    CHECK(line.marks == (known ? lines{"relay", "voting"} : lines{"voting"}));
  }
  for (const auto* mark : {"voting", "relay"})
    post(stage.at(0).peers, peer::protect{mark, {}});
  REQUIRE(stage.list(0).size() == 1);
  CHECK(stage.list(0)[0].marks.empty());
}

TEST_CASE("protected peers: are redialled while protected, also after a restart", "[actor][peer]") {
  peer_stage stage{2};
  // So that node 0 learns the other node's listen address.
  for (auto& n : stage.nodes)
    n->identity = sim_identity::keyed;
  stage.start_all();
  stage.connect(1, 0);
  stage.run(5s);
  leave(stage, 1, 0);
  REQUIRE_FALSE(connected(stage, 0, 1));
  post(stage.at(0).peers, peer::protect{"voting", {stage.id(0), stage.id(1)}});
  stage.run(5s);
  REQUIRE(connected(stage, 0, 1));
  leave(stage, 1, 0);
  REQUIRE(connected(stage, 0, 1));
  caf::anon_send_exit(stage.at(0).peers, caf::exit_reason::kill);
  stage.settle();
  stage.spawn_peers_of(0);
  stage.run(5s);
  REQUIRE(connected(stage, 0, 1));
  post(stage.at(0).peers, peer::protect{"voting", {}});
  stage.run(1s);
  REQUIRE(connected(stage, 0, 1));
  leave(stage, 1, 0);
  REQUIRE_FALSE(connected(stage, 0, 1));
}

TEST_CASE("protected peers: one that the user disconnects is not redialled", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  post(stage.at(0).peers, peer::protect{"voting", {stage.id(1)}});
  leave(stage, 0, 1);
  post(stage.at(0).peers, peer::protect{"relay", {stage.id(1)}});
  stage.run(60s);
  REQUIRE_FALSE(connected(stage, 0, 1));
  stage.connect(0, 1);
  stage.run(1s);
  REQUIRE(connected(stage, 0, 1));
}

TEST_CASE("protected peers: others are closed to make room for them", "[actor][peer]") {
  peer_stage stage{1};
  stage.at(0).links_max = 2;
  stage.start_all();
  std::deque<stranger> all;
  post(stage.at(0).peers, peer::protect{"relay", {stage.id(10)}});
  for (std::uint8_t i = 10; i < 14; ++i) {
    all.emplace_back(stage, i).dial(stage.at(0).address);
    stage.run(1s);
  }
  CHECK(all[0].connected());
  CHECK_FALSE(all[1].connected());
  CHECK_FALSE(all[2].connected());
  CHECK(all[3].connected());
}

} // namespace protected_peers_actor_test

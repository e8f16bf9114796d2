// SPDX-License-Identifier: BSD-3-Clause
// What the log says of the peers that a node was started with.
#include "messages/codec/peer_id_text.hpp"
#include "tests/support/peer_stage.hpp"

#include <catch2/catch.hpp>

namespace configured_peers_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

/// The lines about configured peers, without what is in parentheses.
lines said(const peer_stage& stage) {
  lines all;
  for (const auto& line : stage.log->lines)
    if (line.text.starts_with("[P2P] c"))
      all.push_back(line.text.substr(0, line.text.find(" (")));
  return all;
}

} // namespace

TEST_CASE("configured peers: one line when a peer is away, and one when it is connected", "[actor][peer]") {
  for (const bool with_id : {true, false}) {
    peer_stage stage{2};
    stage.start_all();
    const auto& at = stage.at(1).address;
    const auto given = with_id ? at.with_peer(stage.id(1)) : at;
    const auto away = "[P2P] cannot reach " + given.text();
    const auto connected = "[P2P] connected to " + given.text();
    stage.world.refuse_dials(stage.id(0), stage.id(1));
    post(stage.at(0).peers, peer::configure{{given}});
    stage.run(5min);
    CHECK(said(stage) == lines{away});
    stage.world.accept_dials(stage.id(0), stage.id(1));
    stage.run(1min);
    CHECK(said(stage) == lines{away, connected});
    stage.world.break_links(stage.id(0), stage.id(1)); // it is back at once
    stage.run(1min);
    CHECK(said(stage) == lines{away, connected});
    stage.world.refuse_dials(stage.id(0), stage.id(1));
    stage.world.break_links(stage.id(0), stage.id(1));
    stage.run(5min);
    CHECK(said(stage) == lines{away, connected, away});
  }
}

TEST_CASE("configured peers: one that is connected already is mentioned, and others never are",
          "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  post(stage.at(0).peers, peer::connect{{*multiaddr::parse("/ip4/10.77.0.1/tcp/1")}});
  stage.run(1min);
  CHECK(said(stage).empty());
  const auto given = stage.at(1).address.with_peer(stage.id(1));
  post(stage.at(0).peers, peer::configure{{given}});
  stage.run(1s);
  CHECK(said(stage) == lines{"[P2P] connected to " + given.text()});
}

TEST_CASE("configured peers: one without a known address is away", "[actor][peer]") {
  peer_stage stage{1};
  stage.start_all();
  const auto given = multiaddr::parse("/p2p/" + to_base58(stage.id(9))).value();
  post(stage.at(0).peers, peer::configure{{given}});
  stage.run(1min);
  CHECK(said(stage) == lines{"[P2P] cannot reach " + given.text()});
}

TEST_CASE("configured peers: one that is taken out is no longer dialled", "[actor][peer]") {
  for (const bool with_id : {true, false})
    for (const bool reached : {true, false}) {
      peer_stage stage{2};
      stage.start_all();
      const auto& at = stage.at(1).address;
      const auto given = with_id ? at.with_peer(stage.id(1)) : at;
      if (!reached)
        stage.world.refuse_dials(stage.id(0), stage.id(1));
      post(stage.at(0).peers, peer::configure{{given}});
      stage.run(1min);
      const auto& connected = stage.at(0).memory->connected;
      REQUIRE(connected.contains(stage.id(1)) == reached);
      post(stage.at(0).peers, peer::configure{});
      stage.run(1s);
      CHECK(connected.contains(stage.id(1)) == reached);
      stage.world.accept_dials(stage.id(0), stage.id(1));
      stage.world.break_links(stage.id(0), stage.id(1));
      stage.run(5min);
      CHECK_FALSE(connected.contains(stage.id(1)));
    }
}

TEST_CASE("configured peers: another address of the same peer keeps it", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  const auto& at = stage.at(1).address;
  post(stage.at(0).peers, peer::configure{{at}});
  stage.run(1min);
  post(stage.at(0).peers, peer::configure{{at.with_peer(stage.id(1))}});
  stage.run(1min);
  stage.world.break_links(stage.id(0), stage.id(1));
  stage.run(1min);
  CHECK(stage.at(0).memory->connected.contains(stage.id(1)));
}

} // namespace configured_peers_actor_test

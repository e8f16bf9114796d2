// SPDX-License-Identifier: BSD-3-Clause
// Peers actors over the simulated network: connecting, losing connections, keeping one of
// two links, scoring errors.
#include "tests/support/peer_stage.hpp"

#include <catch2/catch.hpp>

namespace peers_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

/// Time passes, but the date stays the same, as if the wall clock had been set back.
class stopped_calendar final : public node_clock {
public:
  explicit stopped_calendar(std::shared_ptr<const node_clock> time) : time_(std::move(time)) {}
  time_point now() const override { return time_->now(); }
  std::uint64_t wall_ms() const override { return 1'000'000; }

private:
  std::shared_ptr<const node_clock> time_;
};

/// Ends the node. After a restart it remembers nothing and draws other random numbers, like a new process.
void take_down(peer_stage& stage, std::size_t i) {
  auto& n = stage.at(i);
  caf::anon_send_exit(n.peers, caf::exit_reason::kill);
  stage.settle();
  n.network->stop();
  stage.settle();
  n.network.reset();
  n.memory = std::make_shared<peer::peers_memory>();
  ++n.seed;
  stage.run(15s);
}

} // namespace

TEST_CASE("peers: a dialled peer joins and frames arrive in both directions in order", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  REQUIRE(stage.until([&] { return stage.joined(0, stage.id(1)) && stage.joined(1, stage.id(0)); }));
  for (std::uint32_t i = 1; i <= 20; ++i) {
    stage.say(0, 1, i);
    stage.say(1, 0, i);
  }
  stage.run(1s);
  REQUIRE(stage.at(1).received[stage.id(0)] == up_to(20));
  REQUIRE(stage.at(0).received[stage.id(1)] == up_to(20));
  REQUIRE(stage.at(0).events.front() == "joined 1");
  const auto list = stage.list(0);
  REQUIRE(list.size() == 1);
  REQUIRE(list[0].peer == stage.id(1));
  REQUIRE(list[0].in_session);
  REQUIRE(list[0].address == stage.at(1).address);
}

TEST_CASE("peers: an address without a peer id is dialled, and redialled with the id found",
          "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1, false);
  REQUIRE(stage.until([&] { return stage.joined(0, stage.id(1)); }));
  stage.world.break_links(stage.id(0), stage.id(1));
  stage.run(10s);
  REQUIRE(stage.joined(0, stage.id(1)));
  REQUIRE(stage.at(0).memory->kept.contains(stage.id(1)));
  REQUIRE(stage.at(0).memory->kept_unknown.empty());
}

TEST_CASE("peers: when both dial at once, one link is kept and does not change again", "[actor][peer]") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    peer_stage stage{2, seed};
    stage.start_all();
    stage.connect(0, 1);
    stage.connect(1, 0);
    stage.run(30s);
    const std::size_t smaller = stage.id(0) < stage.id(1) ? 0 : 1;
    REQUIRE(stage.at(0).network->links().size() == 1);
    const auto& link = *stage.at(smaller).network->links().begin()->second;
    REQUIRE(link.dialled() == transport::direction::outbound);
    for (std::size_t i = 0; i < 2; ++i) {
      const auto& events = stage.at(i).events;
      REQUIRE(std::count(events.begin(), events.end(), "joined " + std::to_string(1 - i)) == 1);
      REQUIRE(std::count(events.begin(), events.end(), "left " + std::to_string(1 - i)) == 0);
    }
  }
}

TEST_CASE("peers: a second link of the preferred dialler takes over without a left event", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  const std::size_t smaller = stage.id(0) < stage.id(1) ? 0 : 1;
  stage.connect(1 - smaller, smaller);
  REQUIRE(stage.until([&] { return stage.joined(0, stage.id(1)) && stage.joined(1, stage.id(0)); }));
  for (std::uint32_t i = 1; i <= 10; ++i)
    stage.say(smaller, 1 - smaller, i);
  stage.connect(smaller, 1 - smaller, false);
  for (std::uint32_t i = 11; i <= 20; ++i) {
    stage.say(smaller, 1 - smaller, i);
    stage.run(1ms);
  }
  stage.run(20s);
  REQUIRE(stage.at(0).network->links().size() == 1);
  REQUIRE(stage.at(1 - smaller).received[stage.id(smaller)] == up_to(20));
  for (std::size_t i = 0; i < 2; ++i)
    for (const auto& event : stage.at(i).events)
      REQUIRE(event.find("left") == std::string::npos);
}

TEST_CASE("peers: a restarted node is joined anew", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  REQUIRE(stage.until([&] { return stage.joined(0, stage.id(1)); }));
  stage.say(0, 1, 1);
  stage.run(1s);
  take_down(stage, 1);
  stage.say(0, 1, 2);
  stage.start(1);
  stage.connect(1, 0);
  REQUIRE(stage.until([&] { return stage.at(1).received[stage.id(0)].size() == 2; }));
  REQUIRE(stage.at(0).events == lines{"joined 1", "left 1", "joined 1"});
}

TEST_CASE("peers: a restarted node whose clock was set back counts as a new incarnation", "[actor][peer]") {
  peer_stage stage{2};
  stage.at(1).clock = std::make_shared<stopped_calendar>(stage.scheduler.clock());
  stage.start_all();
  stage.connect(0, 1);
  REQUIRE(stage.until([&] { return stage.joined(0, stage.id(1)); }));
  stage.say(0, 1, 1);
  stage.run(1s);
  take_down(stage, 1);
  stage.say(0, 1, 2);
  stage.start(1);
  stage.connect(1, 0);
  stage.run(20s);
  REQUIRE(stage.at(1).received[stage.id(0)] == up_to(2));
  REQUIRE(stage.at(0).events == lines{"joined 1", "left 1", "joined 1"});
}

TEST_CASE("peers: a peer of another network has no session but keeps its connection", "[actor][peer]") {
  peer_stage stage{2};
  stage.at(1).network_id = "other";
  stage.start_all();
  stage.connect(0, 1);
  stage.run(10min);
  REQUIRE_FALSE(stage.joined(0, stage.id(1)));
  REQUIRE(stage.log->has("the peer belongs to the network 'other', and this node to 'test'"));
  REQUIRE(stage.list(0).at(0).connected);
  REQUIRE(stage.at(0).counters->dials == 1);
  REQUIRE(stage.at(0).memory->book.score(stage.id(1), stage.scheduler.now()) == 0);
}

TEST_CASE("peers: a peer whose input crashes its actor loses points and is finally banned", "[actor][peer]") {
  peer_stage stage{3};
  stage.start_all();
  stage.at(0).crash_on = 666;
  stage.connect(1, 0);
  stage.connect(2, 0);
  stage.run(1s);
  for (int i = 0; i < 1000 && !stage.at(0).memory->book.is_banned(stage.id(1), stage.scheduler.now()); ++i) {
    stage.say(1, 0, 666);
    stage.run(1s);
  }
  REQUIRE(stage.at(0).memory->book.is_banned(stage.id(1), stage.scheduler.now()));
  stage.run(10s);
  REQUIRE_FALSE(stage.joined(0, stage.id(1)));
  stage.say(2, 0, 5);
  stage.run(1s);
  REQUIRE(stage.at(0).received[stage.id(2)] == std::vector<std::uint32_t>{5});
}

TEST_CASE("peers: a restarted peers actor finds its peers again", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  REQUIRE(stage.until([&] { return stage.joined(0, stage.id(1)) && stage.joined(1, stage.id(0)); }));
  caf::anon_send_exit(stage.at(0).peers, caf::exit_reason::kill);
  stage.settle();
  stage.at(0).connections.clear();
  stage.spawn_peers_of(0);
  stage.run(20s);
  REQUIRE(stage.joined(0, stage.id(1)));
  REQUIRE(stage.at(0).events == lines{"joined 1", "left 1", "joined 1"});
  REQUIRE(stage.at(0).connections.size() == 2);
  REQUIRE(stage.at(0).connections[0] == "disconnected 1");
  REQUIRE(stage.at(0).connections[1].starts_with("connected 1"));
  stage.say(0, 1, 1);
  stage.run(1s);
  REQUIRE(stage.at(1).received[stage.id(0)] == up_to(1));
}

TEST_CASE("peers: the actor of an absent peer ends and starts again when the peer returns", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(1, 0);
  stage.run(1s);
  post(stage.at(1).peers, peer::disconnect{stage.id(0)});
  stage.run(4min);
  REQUIRE_FALSE(stage.log->has("ended: stopped"));
  stage.run(2min);
  REQUIRE(stage.log->has("ended: stopped"));
  stage.connect(1, 0);
  stage.run(1s);
  stage.say(1, 0, 7);
  stage.run(1s);
  REQUIRE(stage.at(0).received[stage.id(1)] == std::vector<std::uint32_t>{7});
}

TEST_CASE("peers: at the limit of peers one more is closed and the others stay", "[actor][peer]") {
  peer_stage stage{3};
  stage.at(0).peers_max = 1;
  stage.start_all();
  stage.connect(1, 0);
  stage.run(1s);
  stage.connect(2, 0);
  stage.run(20s);
  REQUIRE(stage.joined(0, stage.id(1)));
  REQUIRE_FALSE(stage.joined(0, stage.id(2)));
  REQUIRE(stage.log->has("no room"));
  REQUIRE(stage.at(0).network->links().size() == 1);
}

TEST_CASE("peers: a peer actor that crashed is replaced and the peer joins again", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  stage.at(0).crash_on = 9;
  stage.say(1, 0, 9);
  stage.run(5s);
  REQUIRE(stage.at(0).events[0] == "joined 1");
  REQUIRE(stage.at(0).events[1] == "left 1");
  REQUIRE(stage.at(0).events.back() == "joined 1");
  // The message counts as received, so its sender does not repeat it.
  REQUIRE(stage.at(0).memory->book.score(stage.id(1), stage.scheduler.now()) <= 50);
  stage.say(1, 0, 10);
  stage.say(0, 1, 11);
  stage.run(5s);
  REQUIRE(stage.at(0).received[stage.id(1)] == std::vector<std::uint32_t>{10});
  REQUIRE(stage.at(1).received[stage.id(0)] == std::vector<std::uint32_t>{11});
}

TEST_CASE("peers: disconnect closes the connection and does not redial", "[actor][peer]") {
  peer_stage stage{2};
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  post(stage.at(0).peers, peer::disconnect{stage.id(1)});
  stage.run(60s);
  REQUIRE(stage.at(0).network->links().empty());
  REQUIRE(stage.at(0).events.back() == "left 1");
}

TEST_CASE("peers: events are counted", "[actor][peer]") {
  peer_stage stage{3};
  stage.at(2).network_id = "other";
  stage.start_all();
  stage.connect(0, 1);
  stage.connect(0, 2);
  post(stage.at(0).peers, peer::connect{{*multiaddr::parse("/ip4/10.77.0.1/tcp/1")}});
  stage.run(20s);
  const auto& counters = *stage.at(0).counters;
  REQUIRE(counters.sessions == 1);
  REQUIRE(counters.sessions_refused[static_cast<std::size_t>(peer::session_errc::network_mismatch)] == 1);
  REQUIRE(counters.lanes_open == 0); // they open with their first frame
  stage.say(0, 1, 1);
  stage.run(1s);
  REQUIRE(counters.lanes_open == 1);
  REQUIRE(counters.dials >= 3);
  REQUIRE(counters.dials_failed >= 1);
  stage.say(0, 1, 1, "/none/1");
  post(stage.at(0).peers, peer::send_frames{stage.id(9), lane_a, single_frame(7, bytes(8))});
  post(stage.at(0).peers, peer::send_frames{stage.id(1), lane_a, chunk::copy_of(bytes(3))});
  stage.run(1s);
  for (const auto why :
       {peer::admission::not_mounted, peer::admission::never_met, peer::admission::malformed})
    REQUIRE(counters.frames_dropped[static_cast<std::size_t>(why)] == 1);
  stage.at(0).crash_on = 9;
  stage.say(1, 0, 9);
  stage.run(2s);
  REQUIRE(counters.restarts >= 1);
  post(stage.at(0).peers, peer::misbehaved{stage.id(1), "test", 100});
  stage.run(2s);
  REQUIRE(counters.bans == 1);
  REQUIRE(counters.lanes_open == 0);
}

TEST_CASE("peers: a peer's agent version and addresses are learnt and updated", "[actor][peer]") {
  peer_stage stage{2};
  for (const auto& one : stage.nodes)
    one->identity = sim_identity::keyed;
  stage.start_all();
  stage.connect(1, 0); // so that node 0 knows only the address from which node 1 connected
  stage.run(1s);
  const auto known = stage.list(0);
  REQUIRE(known.size() == 1);
  CHECK(known.at(0).identity->agent_version == "troupe");
  CHECK(known.at(0).identity->listen_addresses == std::vector{stage.at(1).address});
  const auto told = stage.at(0).connections;
  REQUIRE(told.size() >= 2);
  CHECK(told[0] == "connected 1 inbound");
  CHECK(told[1] == "identified 1");
  const auto second = stage.at(1).network->listen(*multiaddr::parse("/ip4/0.0.0.0/tcp/0")).value();
  stage.run(5s);
  CHECK(stage.list(0).at(0).identity->listen_addresses == std::vector{stage.at(1).address, second});
  CHECK(stage.at(0).connections.size() == told.size() + 1);
  CHECK(stage.at(0).connections.back() == "identified 1");
}

TEST_CASE("peers: watchers get events of a connection from its first link to its last one", "[actor][peer]") {
  peer_stage stage{2};
  for (const auto& one : stage.nodes)
    one->identity = sim_identity::keyed;
  stage.start_all();
  stage.connect(0, 1);
  stage.run(1s);
  stage.connect(1, 0, false); // a second link; only one of them is kept
  stage.run(30s);
  REQUIRE(stage.at(0).network->links().size() == 1);
  CHECK(stage.at(0).connections == lines{"connected 1 outbound", "identified 1"});
  for (int round = 0; round < 3; ++round) {
    stage.at(0).connections.clear();
    stage.world.break_links(stage.id(0), stage.id(1));
    stage.run(15s);
    REQUIRE(stage.at(0).connections.size() == 3);
    CHECK(stage.at(0).connections[0] == "disconnected 1");
    CHECK(stage.at(0).connections[1].starts_with("connected 1"));
    CHECK(stage.at(0).connections[2] == "identified 1");
  }
}

TEST_CASE("peers: a late subscriber first gets the current state", "[actor][peer]") {
  peer_stage stage{2};
  for (const auto& one : stage.nodes)
    one->identity = sim_identity::keyed;
  stage.start_all();
  stage.connect(0, 1);
  stage.run(10s);
  auto& heard = stage.at(0);
  heard.events.clear();
  heard.connections.clear();
  post(heard.peers, peer::subscribe{heard.memory->subscribers.front()});
  post(heard.peers, peer::watch_connections{heard.memory->connection_watchers.front()});
  stage.settle();
  CHECK(heard.events == lines{"joined 1"});
  CHECK(heard.connections == lines{"connected 1 outbound", "identified 1"});
}

TEST_CASE("peers: a peer without the session protocol never joins and keeps its link", "[actor][peer]") {
  peer_stage stage{1};
  stage.start_all();
  transport::sim_network foreign{stage.world, stage.id(9)};
  struct nobody : transport::network_observer {
    void link_up(const transport::link_ptr&, std::optional<dial_id>) override {}
    void link_identified(const transport::link_ptr&, const transport::identity&) override {}
    void link_down(const transport::link_ptr&, transport::transport_errc) override {}
    void dial_failed(dial_id, const transport::transport_error&) override {}
  } ignores;
  foreign.start(ignores);
  const auto address = foreign.listen(*multiaddr::parse("/ip4/0.0.0.0/tcp/0")).value();
  post(stage.at(0).peers, peer::connect{{address.with_peer(stage.id(9))}});
  stage.run(60s);
  REQUIRE(stage.at(0).network->links().size() == 1);
  REQUIRE_FALSE(stage.joined(0, stage.id(9)));
  const auto list = stage.list(0);
  REQUIRE(list.at(0).connected);
  REQUIRE_FALSE(list.at(0).in_session);
  REQUIRE(stage.at(0).events.empty());
  REQUIRE(stage.at(0).connections == lines{"connected ? outbound"});
  foreign.stop();
}

} // namespace peers_actor_test

// SPDX-License-Identifier: BSD-3-Clause
// A service that moves money and has no code for snapshots but save_json.
#include "actors/snapshot/snapshot_interface.hpp"

#include <catch2/catch.hpp>
#include <troupe/service.hpp>
#include <troupe/test.hpp>

namespace lane_snapshot_test {

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr const char* purse_protocol = "/test/purse/1";

struct pay_someone {};
struct income {
  int amount;
};
using purse_handle = handle<takes<pay_someone>, takes<income>, takes<peer::joined>, takes<peer::left>>;

struct purse {
  purse_handle actor;
  peer::peers_handle peers;
  std::vector<peer_id> payees = {};
  int balance = 0;
  bool is_paying = true;
  bool is_broken = false;
};

purse_handle::behavior_type purse_actor(purse_handle::pointer self, node_context context,
                                        const std::shared_ptr<purse>& own) {
  send(self, own->peers, peer::subscribe{own->actor});
  send(self, own->actor, pay_someone{});
  return {[=, rng = std::make_shared<random_stream>(context.rng)](pay_someone) {
            if (!own->payees.empty() && own->is_paying) {
              const bytes amount{static_cast<std::uint8_t>(1 + rng->below(50))};
              own->balance -= amount[0];
              const auto& payee = own->payees[rng->below(own->payees.size())];
              send(self, own->peers, peer::send_frames{payee, purse_protocol, single_frame(1, amount)});
            }
            send_after(self, own->actor, 3ms, pay_someone{});
          },
          [=](income paid) { own->balance += paid.amount; },
          [=](const peer::joined& session) { own->payees.push_back(session.peer); },
          [=](const peer::left& session) { std::erase(own->payees, session.peer); }};
}

service purse_service() {
  return {
    "purse", {}, [](const service_links& links, const auto&, auto&) {
      const auto own = std::make_shared<purse>(
        purse{spawn_proxy<purse_handle>(*links.system, links.context.named("purse")), links.peers});
      service_parts parts;
      parts.save = save_json([own] {
        return own->is_broken ? throw std::runtime_error{"out of ink"} : std::to_string(own->balance);
      });
      parts.lanes.push_back({.protocol = purse_protocol, .sink = [own](const auto&, const frame_run& run) {
                               for (const auto& frame : run.items)
                                 post(own->actor, income{run.payload(frame)[0]});
                               return true;
                             }});
      parts.children.push_back(make_child({"purse"}, own->actor, [own](auto& system, const auto& context) {
        return spawn(system, context, purse_actor, own);
      }));
      parts.handles = own;
      return parts;
    }};
}

purse& purse_of(const service_host& node) {
  return *std::any_cast<std::shared_ptr<purse>>(*node.handles_of("purse"));
}

void open_purses(test::simulation& world) {
  for (int i = 0; i < 4; ++i)
    world.add_node({.services = {purse_service()}});
  world.connect_all();
  world.run_for(1s);
}

snapshot::result_ptr take_snapshot(test::simulation& world) {
  return world.ask<snapshot::result_ptr>([&](auto done) { snapshot::snapshots{world.nodes()[0]}.take(done); },
                                         12s);
}

int money_in(const snapshot::result& taken) {
  int sum = 0;
  for (const auto& [node, services] : taken.nodes)
    sum += std::stoi(std::ranges::find(services, "purse", &snapshot::saved::service)->state);
  for (const auto& [node, lanes] : taken.lanes)
    for (const auto& lane : lanes)
      for (const auto& frame : lane.in_flight)
        sum += lane.service == "purse" ? frame.payload.at(0) : 0;
  return sum;
}

} // namespace

TEST_CASE("lane snapshots: the sum is right while all nodes take them at once", "[sim][snapshot]") {
  test::for_seeds(1, 5, [](test::simulation& world) {
    open_purses(world);
    world.faults({{.what = test::fault::slow_link, .at = 1ms, .lasts = 1min, .nodes = {1, 2}, .delay = 20ms},
                  {.what = test::fault::slow_link, .every = 300ms, .delay = 60ms},
                  {.what = test::fault::pause, .every = 300ms, .lasts = 30ms}});
    std::vector<snapshot::result_ptr> results;
    for (std::size_t round = 1; round <= 10; ++round) {
      for (const auto& node : world.nodes())
        snapshot::snapshots{node}.take([&](const auto& taken) { results.push_back(taken); });
      world.eventually(10s, [&] { return results.size() == 4 * round; });
    }
    for (const auto& taken : results) {
      INFO(taken->why);
      REQUIRE(taken->consistent());
      CHECK(taken->nodes.size() == 4);
      CHECK(money_in(*taken) == 0);
    }
    CHECK(std::ranges::count_if(results, [](const auto& taken) { return taken->in_flight() > 0; }) > 20);
  });
}

TEST_CASE("lane snapshots: lost connections may abort one, but lose no money", "[sim][snapshot]") {
  int aborted = 0;
  test::for_seeds(1, 3, [&](test::simulation& world) {
    open_purses(world);
    world.faults({{.what = test::fault::lost_connection, .every = 200ms}});
    for (const auto end = world.now() + 6s; world.now() < end;) {
      const auto taken = take_snapshot(world);
      INFO(taken->why);
      CHECK((taken->consistent() || taken->how == snapshot::result::state::aborted));
      aborted += taken->consistent() ? 0 : 1;
    }
    world.heal();
    world.run_for(5s);
    for (const auto& node : world.nodes())
      purse_of(node).is_paying = false;
    world.eventually(1min, [&] {
      return std::ranges::all_of(world.nodes(),
                                 [](const auto& node) { return purse_of(node).payees.size() == 3; });
    });
    const auto last = take_snapshot(world);
    REQUIRE(last->consistent());
    CHECK(money_in(*last) == 0);
  });
  CHECK(aborted > 0);
}

TEST_CASE("lane snapshots: a service that cannot save is named, and goes on", "[sim][snapshot]") {
  test::simulation world{1};
  open_purses(world);
  purse_of(world.nodes()[2]).is_broken = true;
  CHECK(take_snapshot(world)->why == short_name(world.nodes()[2].self()) + ": purse: out of ink");
  purse_of(world.nodes()[2]).is_broken = false;
  const auto next = take_snapshot(world);
  REQUIRE(next->consistent());
  CHECK(money_in(*next) == 0);
}

TEST_CASE("lane snapshots: they do not pile up before a service that hangs", "[sim][snapshot]") {
  test::simulation world{1};
  std::vector<saved_answer> waiting;
  const auto make = [&](const auto&, const auto&, auto&) {
    return service_parts{.save = [&](const auto&, const saved_answer& done) { waiting.push_back(done); }};
  };
  world.add_node({.services = {{"hanging", {}, make}}});
  for (int i = 0; i < 32; ++i)
    REQUIRE(take_snapshot(world)->why.ends_with("did not answer in time"));
  CHECK(take_snapshot(world)->why.ends_with("too many snapshots"));
  CHECK(waiting.size() == 32);
}

} // namespace lane_snapshot_test

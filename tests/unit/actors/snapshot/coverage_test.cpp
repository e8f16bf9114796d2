// SPDX-License-Identifier: BSD-3-Clause
// Snapshots of a whole network: their members, reports and checks.
#include "actors/snapshot/snapshot_json.hpp"
#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace coverage_test {

using namespace troupe;
using namespace troupe::snapshot;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

peer_id node(std::size_t number) {
  return test::actor_number(static_cast<std::uint8_t>(number + 1));
}

survey::findings roll_of_line(std::size_t size) {
  survey::findings roll;
  for (std::size_t i = 0; i < size; ++i) {
    roll[node(i)].result = survey::outcome::answered;
    if (i > 0) {
      roll[node(i)].neighbours.push_back(node(i - 1));
      roll[node(i - 1)].neighbours.push_back(node(i));
    }
  }
  return roll;
}

/// Node 0 has sent five messages. Two of them are in flight.
recorded_lanes two_in_flight() {
  return {
    {node(0), {{.peer = member_key(node(1)), .protocol = "/bank", .sent = 5}}},
    {node(1), {{.peer = member_key(node(0)), .protocol = "/bank", .received = 3, .in_flight = {{4}, {5}}}}}};
}

} // namespace

TEST_CASE("snapshot: the verifier refuses faulty lanes", "[unit][snapshot]") {
  auto lanes = two_in_flight();
  REQUIRE_FALSE(find_lane_flaw(lanes));
  auto& recorded = lanes[node(1)][0].in_flight;
  SECTION("out of order") {
    std::swap(recorded[0], recorded[1]);
  }
  SECTION("the marker overtakes a message") {
    recorded.pop_back();
  }
  SECTION("nothing is recorded") {
    recorded.clear();
  }
  SECTION("the marker is late") {
    recorded.push_back({6});
  }
  SECTION("a lane is skipped") {
    lanes[node(1)].clear();
  }
  SECTION("a lane that may lose messages has one from after the cut") {
    lanes[node(0)][0].is_reliable = false;
    recorded.clear();
    REQUIRE_FALSE(find_lane_flaw(lanes));
    lanes[node(1)][0].received = 6;
  }
  CHECK(find_lane_flaw(lanes));
}

TEST_CASE("snapshot: the nearest nodes are its members, and the others are named", "[unit][snapshot]") {
  auto roll = roll_of_line(members_max + 1);
  roll[node(0)].neighbours.push_back(node(2)); // which does not know of it yet
  const auto members = choose_members({node(0), 1}, roll);
  REQUIRE(members.left_out.size() == 1);
  CHECK(members.left_out[0].node == node(members_max));
  const auto plan = cut_plan::decode(node(0), members.plan.encode()).value();
  CHECK(plan.are_linked(node(6), node(5)));
  CHECK_FALSE(plan.are_linked(node(0), node(2)));
  CHECK(plan.links_of(node(members_max - 1)) == 1);
  roll.erase(node(members_max));
  CHECK(unplanned_links(plan, roll).size() == 1);
  roll[node(2)].neighbours.push_back(node(0));
  CHECK(unplanned_links(plan, roll).size() == 1);
}

TEST_CASE("snapshot: reports are checked, and their times corrected", "[unit][snapshot]") {
  coordinator core{node(0), {{}, 1'000'000'000}};
  const auto id = core.handle(take_network{}, {}).value();
  auto replies = roll_of_line(2);
  replies[node(1)].ahead = {60s, 60s};
  REQUIRE(core.handle(roll_called{id, replies}, {}));
  auto lanes = two_in_flight();
  const auto result_text = [&] {
    for (auto& [member, reply] : replies)
      if (reply.body.empty())
        reply.body = encode_report({{{"bank", "7", 61'000'250}}, lanes[member]}).value();
    core.handle(network_cut{id, replies}, {});
    return result_json(*core.snapshot().front());
  };
  SECTION("consistent") {
    CHECK_THAT(result_text(), Contains(R"("consistent":true,"in_flight":2)") &&
                                Contains(R"("recorded_us":250,)") && Contains("on 2 lanes"));
  }
  SECTION("a message is missing") {
    lanes[node(0)][0].sent = 6;
    CHECK_THAT(result_text(), Contains(R"("consistent":false)") && Contains(R"("checked":[])"));
  }
  SECTION("parts of the state are missing") {
    lanes[node(1)][0].is_blurred = true;
    replies[node(0)].body = encode_report({{{"bank", R"({"unavailable":"busy"})"}}, lanes[node(0)]}).value();
    CHECK_THAT(result_text(), Contains("state of bank: busy") && Contains("the exact state") &&
                                Contains("on 1 lanes") && Contains("behind /bank"));
  }
  SECTION("the report is damaged") {
    replies[node(1)].body = {1, 2, 3};
    CHECK_THAT(result_text(), Contains("its report is malformed") && Contains(R"("participants":[])"));
  }
  SECTION("the report is too large") {
    lanes[node(1)][0].in_flight.resize(20'000);
    CHECK_THAT(result_text(), Contains("its report is malformed"));
    CHECK_FALSE(encode_report({.services = {{"bank", std::string(saved_bytes_max, ' ')}}}));
  }
}

TEST_CASE("snapshot: a plan only counts shortly after its roll call", "[unit][snapshot]") {
  const time_point called{1h};
  auto roll = roll_of_line(2);
  roll[node(1)].answered_ns = time_anchor{}.to_unix_ns(called);
  const auto plan = cut_plan::decode(node(0), choose_members({node(0), 1}, roll).plan.encode()).value();
  const coordinator member{node(1), {}};
  CHECK(member.peers_in(plan, called + 10s));
  CHECK_FALSE(member.peers_in(plan, called + 11s));
  CHECK_FALSE(member.peers_in(plan, called - 1s));
  CHECK_FALSE(coordinator{node(2), {}}.peers_in(plan, called));
}

TEST_CASE("snapshot: strangers get the public state at a limited rate, or nothing", "[unit][snapshot]") {
  const auto allowed = std::make_shared<survey::observers>();
  coordinator core{node(0), {}, allowed};
  std::uint64_t number = 0;
  const auto is_served = [&](const peer_id& peer) {
    core.handle(joined_session{peer, peer == node(4)}, {});
    core.handle(told_by_peer{peer, marker{{peer, ++number}, {}}}, {});
    core.handle(told_by_peer{peer, acknowledgement{{peer, number}}}, {});
    bool saves = false;
    while (const auto effect = core.poll())
      saves |= std::holds_alternative<coordinator::save_services>(*effect);
    return saves;
  };
  for (int i = 0; i < 100; ++i)
    REQUIRE(is_served(node(1)));
  CHECK_FALSE(is_served(node(1)));
  CHECK(is_served(node(2)));
  allowed->set_listed(std::set{node(3)});
  CHECK_FALSE(is_served(node(2)));
  CHECK(is_served(node(3)));
  CHECK(is_served(node(4))); // on this machine
}

} // namespace coverage_test

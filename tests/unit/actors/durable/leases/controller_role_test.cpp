// SPDX-License-Identifier: BSD-3-Clause
// When the controller makes a plan, when it waits, and when it gives its role up.
#include "actors/durable/leases/controller_role.hpp"

#include <catch2/catch.hpp>

namespace controller_role_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;

member worker(std::uint64_t number) {
  const auto name = "w" + std::to_string(number);
  return {.name = name, .process = number, .address = name + ":1", .build = 1, .versions = 1};
}

/// The worker w1 is the controller, and its first plan for three workers is stored.
struct leading {
  leading() {
    role.elected(1);
    round();
  }

  /// A round that succeeds. Returns whether the worker stays the controller.
  bool round(duration pause = 250ms) {
    now += pause;
    role.store_answered(now);
    const bool stays = role.lead(plan, live.front(), {live, stopped, long_lost}, wall_ms, now);
    plan = role.take_next_plan().value_or(plan);
    return stays;
  }
  lease_job next_job(bool renews = true) const {
    lease_job job;
    role.add_lease(job, renews, now);
    return job;
  }

  controller_role role{6};
  std::vector<member> live{worker(1), worker(2), worker(3)};
  std::set<std::uint64_t> stopped;
  std::set<std::uint64_t> long_lost;
  cluster_plan plan;
  time_point now{1h};
  std::uint64_t wall_ms = 1000;
};

TEST_CASE("controller_role: only a change makes a plan, and its version never goes back", "[unit][durable]") {
  leading on;
  on.round();
  CHECK(on.plan.version == 1000);
  on.live.pop_back();
  on.wall_ms = 5; // the clock was put back
  on.round();
  CHECK((on.plan.version == 1001 && on.plan.shards_of("w2") == 3));
}

TEST_CASE("controller_role: after an outage of the store, missing workers get time", "[unit][durable]") {
  leading on;
  on.live.pop_back();
  on.round(10s);
  on.round(1499ms);
  CHECK(on.plan.shards_of("w3") == 2);
  on.round(1ms);
  CHECK(on.plan.find("w3")->standing == standing::lost);
}

TEST_CASE("controller_role: a lost worker holds a new build up for ten minutes", "[unit][durable]") {
  leading on;
  on.live = {worker(1)};
  on.live[0].build = on.live[0].versions = 2;
  on.stopped = {2};
  on.long_lost = {3}; // as after a long outage of the store, or a step of its clock
  on.wall_ms += 86'400'000;
  for (int second = 0; second < 600; ++second)
    on.round(1s);
  CHECK(on.plan.build == 1);
  CHECK(on.role.losses().awaited_until().at("w3") == on.now + 1s);
  on.round(1s);
  CHECK(on.plan.build == 2);
}

TEST_CASE("controller_role: a later controller does not await a worker that is long lost",
          "[unit][durable]") {
  leading on;
  on.live.resize(1);
  const bool is_given_up = GENERATE(true, false); // or else the store says that the workers are long lost
  for (int second = 0; second <= (is_given_up ? 600 : 0); ++second)
    on.round(1s);
  if (!is_given_up)
    on.long_lost = {2, 3};
  on.role.resign();
  on.role.elected(2);
  on.live[0].build = on.live[0].versions = 2;
  on.round();
  CHECK(on.plan.build == 2);
}

TEST_CASE("controller_role: a worker that keeps crashing gets no shards for a growing time",
          "[unit][durable]") {
  leading on;
  const auto seconds_without_shards = [&] {
    on.round();
    on.live[2].process += 10;
    int seconds = 0;
    for (on.round(); on.plan.shards_of("w3") == 0; on.round(1s))
      ++seconds;
    return seconds;
  };
  for (const int wanted : {0, 0, 10, 20, 40, 80, 160, 320, 640, 640})
    REQUIRE(seconds_without_shards() == wanted);
  SECTION("until it has run for a while") {
    for (int second = 0; second < 30; ++second)
      on.round(1s);
  }
  SECTION("until it is stopped in order") {
    on.stopped = {on.live[2].process};
  }
  CHECK(seconds_without_shards() == 0);
}

TEST_CASE("controller_role: a new controller stores a plan, even if nothing has changed", "[unit][durable]") {
  leading on;
  on.role.resign();
  on.role.elected(2);
  const auto stored = on.plan;
  on.round();
  on.plan = stored; // the commit has failed
  on.round();
  CHECK(on.plan.version == 1001);
}

TEST_CASE("controller_role: wishes outlast a plan that was not stored", "[unit][durable]") {
  leading on;
  on.live.pop_back();
  on.role.wish({{}, {"w3"}});
  on.role.wish({{"w2"}});
  const auto stored = on.plan;
  on.round();
  on.plan = stored;
  on.round();
  CHECK(on.plan.shards_of("w1") == 6);
  CHECK(on.plan.find("w3") == nullptr);
}

TEST_CASE("controller_role: one that is cut off resigns, and lets the others go first", "[unit][durable]") {
  leading on;
  CHECK((on.next_job().claim.empty() && on.next_job().renew.size() == 1 && on.next_job(false).renew.empty()));
  on.live[0].unreachable = {2, 3};
  CHECK(on.round()); // first it stores the plan that moves its shards
  CHECK(on.plan.shards_of("w1") == 0);
  CHECK_FALSE(on.round());
  CHECK(on.role.resign());
  CHECK_FALSE(on.role.resign());
  CHECK(on.role.live().empty());
  on.now += 2 * lease_term - 1ms;
  CHECK((on.next_job().claim.empty() && on.next_job().renew.empty()));
  on.now += 1ms;
  CHECK(on.next_job().claim == std::vector<std::string>{"controller"});
}

} // namespace controller_role_test

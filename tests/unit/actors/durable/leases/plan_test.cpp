// SPDX-License-Identifier: BSD-3-Clause
// Where the controller puts the shards, and what the workers' leases cost the store.
#include "actors/durable/leases/lease_keeper.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "node/version.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace plan_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;

member worker_member(std::uint64_t number, std::uint64_t version = 1) {
  return {.name = fmt::format("w{}", number),
          .process = number,
          .address = fmt::format("10.0.0.{}:1", number),
          .build = version,
          .versions = version};
}

cluster_plan after(const cluster_plan& before, std::vector<member> live, std::set<std::string> drained = {}) {
  const auto controller = live.front().name;
  return next_plan(before, {256, controller, std::move(live), std::move(drained)});
}

std::size_t moved(const cluster_plan& before, const cluster_plan& now) {
  std::size_t count = 0;
  for (shard_id shard = 0; shard < 256; ++shard)
    count += before.owner_of(shard)->name != now.owner_of(shard)->name ? 1U : 0U;
  return count;
}

TEST_CASE("plan: shards are spread evenly, and only those move that have to", "[unit][durable]") {
  std::vector live{worker_member(1)};
  auto plan = after({}, live);
  for (std::uint64_t number = 2; number <= 40; ++number) {
    live.push_back(worker_member(number));
    const auto before = std::exchange(plan, after(plan, live));
    REQUIRE(moved(before, plan) == 256 / live.size());
    for (const auto& each : live)
      REQUIRE(plan.shards_of(each.name) - 256 / live.size() <= 1);
    REQUIRE(after(plan, live) == plan);
  }
  for (; live.size() > 1; live.erase(live.begin())) {
    const auto before = std::exchange(plan, after(plan, {live.begin() + 1, live.end()}));
    REQUIRE(moved(before, plan) == before.shards_of(live.front().name));
    REQUIRE(plan.find(live.front().name)->standing == standing::lost);
  }
  CHECK(decode_plan(encode(plan)) == plan);
  CHECK_FALSE(decode_plan("damaged"));
}

TEST_CASE("plan: a worker that leaves or is drained only keeps what nobody else can take",
          "[unit][durable]") {
  std::vector live{worker_member(1), worker_member(2)};
  auto plan = after(after({}, live), live, {"w1"});
  CHECK(plan.shards_of("w2") == 256);
  live[1].is_leaving = true;
  plan = after(plan, live, {"w1"});
  CHECK(plan.shards_of("w1") == 256);
  CHECK(after(plan, {live[0]}).find("w2")->standing == standing::ended);
  CHECK(next_plan(plan, {256, "w1", {live[0]}, {}, {"w2"}}).find("w2") == nullptr);
}

TEST_CASE("plan: a version comes into use when no worker has an older one", "[unit][durable]") {
  auto plan = after({}, {worker_member(1), worker_member(2)});
  std::vector live{worker_member(1, 3), worker_member(2), worker_member(3, 2)};
  plan = after(plan, live);
  CHECK(plan.shards_of("w2") == 256);
  CHECK(plan.find("w1")->standing == standing::other_build);
  live[1].is_leaving = true;
  plan = after(plan, live);
  CHECK(plan.shards_of("w3") == 256);
  live[2].is_refused = true;
  CHECK(after(plan, live).shards_of("w1") == 256);
}

TEST_CASE("plan: the last old worker holds its build until it is stopped, drained, removed or given up",
          "[unit][durable]") {
  const auto plan = after(after({}, {worker_member(1)}), {worker_member(2, 2), worker_member(1)});
  auto alone = worker_member(1);
  alone.unreachable = {2};
  CHECK(after(plan, {worker_member(2, 2), alone}).shards_of("w1") == 256);
  plan_inputs lost{256, "w2", {worker_member(2, 2)}};
  CHECK(next_plan(plan, lost).owner_of(0) == nullptr);
  SECTION("stopped") {
    lost.stopped = {1};
  }
  SECTION("drained") {
    lost.drained = {"w1"};
  }
  SECTION("removed") {
    lost.forgotten = {"w1"};
  }
  SECTION("given up") {
    lost.given_up = {"w1"};
  }
  CHECK(next_plan(plan, lost).shards_of("w2") == 256);
}

TEST_CASE("plan: after a forced upgrade, old workers keep their share, and get no other shard",
          "[unit][durable]") {
  std::vector live{worker_member(1, 2), worker_member(2), worker_member(3), worker_member(4)};
  auto plan = after(after({}, {live[1]}), live);
  const auto step = [&](std::uint64_t forced_build) {
    const auto before = std::exchange(
      plan, next_plan(plan, {.shards = 256, .controller = "w2", .live = live, .forced_build = forced_build}));
    for (shard_id shard = 0; shard < 256; ++shard)
      if (const auto* owner = plan.owner_of(shard); owner != nullptr && owner->build == 1)
        REQUIRE(before.owner_of(shard)->process == owner->process);
    REQUIRE(decode_plan(encode(plan)) == plan);
    return std::array{plan.shards_of("w1"), plan.shards_of("w2"), plan.shards_of("w3"), plan.shards_of("w4")};
  };
  using shares = std::array<std::size_t, 4>;
  CHECK(step(2) == shares{64, 64, 64, 64});
  CHECK(step(0) == shares{64, 64, 64, 64});
  live[3].is_leaving = true;
  CHECK(step(0) == shares{128, 64, 64, 0});
  live[3] = worker_member(4, 2);
  live[3].process = 14;
  CHECK(step(0) == shares{64, 64, 64, 64});
  live = {live[1], live[2]};
  CHECK(step(0) == shares{0, 64, 64, 0});
}

TEST_CASE("plan: a build that was replaced only comes back with a new process", "[unit][durable]") {
  auto old = worker_member(1);
  auto plan = after(after({}, {old}), {old, worker_member(2, 2)}, {"w1"});
  CHECK(plan.shards_of("w2") == 256);
  plan = after(plan, {old}, {"w1"});
  CHECK(plan.owner_of(0) == nullptr);
  ++old.process;
  CHECK(next_plan(plan, {256, "w1", {old}, {}, {"w2"}}).shards_of("w1") == 256);
}

TEST_CASE("plan: shards only go to workers that have kinds, a common protocol, and each other's addresses",
          "[unit][durable]") {
  std::vector live{worker_member(1), worker_member(2), worker_member(3)};
  SECTION("without kinds") {
    live[2].build = 0;
  }
  SECTION("of another release") {
    live[2].protocol = cluster_protocol + 1;
  }
  SECTION("a node that runs alone") {
    live[2].address.clear();
  }
  SECTION("the others do not reach it") {
    live[0].unreachable = live[1].unreachable = {3};
  }
  SECTION("it reaches nobody, even as the controller") {
    live[2].unreachable = {1, 2};
    std::swap(live[0], live[2]);
  }
  const auto plan = after({}, live);
  CHECK((plan.shards_of("w1") == 128 && plan.shards_of("w2") == 128));
}

TEST_CASE("plan: it forgets workers that are gone when there are too many", "[unit][durable]") {
  cluster_plan plan;
  for (std::uint64_t number = 1; number <= plan_members_max + 100; number += 100) {
    std::vector<member> live;
    for (std::uint64_t i = 0; i < 100; ++i)
      live.push_back(worker_member(number + i));
    plan = after(plan, live);
  }
  CHECK(plan.members.size() == plan_members_max);
}

/// Keepers on one store, without shards or links. Their jobs take no time.
struct keepers {
  struct hand_clock final : node_clock {
    time_point at{1h};
    time_point now() const override { return at; }
    std::uint64_t wall_ms() const override { return 0; }
  };
  struct running {
    lease_keeper machine;
    time_point due = {};
  };

  explicit keepers(std::uint64_t count) {
    for (std::uint64_t number = 1; number <= count; ++number)
      all.emplace(number, running{lease_keeper{worker_member(number), 256}});
    pass(2s);
  }

  void pass(duration time) {
    for (const auto end = clock->at + time; clock->at < end; clock->at += 10ms)
      for (auto& [number, keeper] : all)
        if (keeper.due <= clock->at)
          run(std::to_string(number), keeper);
  }
  void run(const std::string& owner, running& keeper) {
    keeper.machine.expire({}, clock->at);
    while (const auto effect = keeper.machine.poll())
      if (const auto* timer = std::get_if<arm>(&*effect)) {
        keeper.due = clock->at + timer->after;
      } else if (const auto* job = std::get_if<lease_job>(&*effect)) {
        const auto result =
          is_away ? unexpected(store::store_errc::io_failed) : run_lease_job(*job, records, owner, {});
        rows += 1 + job->release.size() + job->renew.size() + job->claim.size() + (job->note ? 1 : 0);
        rows += result ? result->members.live.size() + (result->plan ? result->plan->members.size() : 0) : 0;
        keeper.machine.handle(lease_job_ended{result, 0}, clock->at);
      }
  }
  std::uint64_t held() const {
    std::uint64_t sum = 0;
    for (const auto& [number, keeper] : all)
      sum += keeper.machine.snapshot().self.shards;
    return sum;
  }
  std::uint64_t version() const { return all.begin()->second.machine.snapshot().plan->version; }

  std::shared_ptr<hand_clock> clock = std::make_shared<hand_clock>();
  memory_store records{clock};
  std::map<std::uint64_t, running> all;
  bool is_away = false;
  std::size_t rows = 0; ///< that the store has read or written
};

TEST_CASE("leases: their load on the store grows no faster than the number of workers", "[unit][durable]") {
  const auto rows_of = [](std::uint64_t workers) {
    keepers cluster{workers};
    REQUIRE(cluster.held() == 256);
    cluster.rows = 0;
    cluster.pass(3s);
    return cluster.rows;
  };
  const auto few = rows_of(10);
  const auto more = rows_of(55);
  const auto many = rows_of(100);
  INFO(few << ", " << more << " and " << many << " rows");
  CHECK(many - more <= (more - few) * 11 / 10); // the last 45 cost no more than those before
  CHECK(many <= 10 * few);
}

TEST_CASE("leases: the shards of a dead worker are taken within a second after its lease",
          "[unit][durable]") {
  keepers cluster{3};
  cluster.pass(GENERATE(0ms, 300ms, 600ms, 900ms));
  cluster.all.erase(GENERATE(1U, 2U)); // the first one is the controller
  cluster.pass(lease_term + 1s);
  CHECK(cluster.held() == 256);
}

TEST_CASE("leases: a worker releases a shard that it has without knowing", "[unit][durable]") {
  keepers cluster{2};
  const auto place = cluster.all.at(1).machine.snapshot();
  const auto shard = static_cast<shard_id>(place.plan->owner_of(0)->name == "w2" ? 0 : 255);
  const std::array name{lease_of(shard)};
  REQUIRE(cluster.records.release("2", name));
  REQUIRE(cluster.records.claim("1", name, while_member).value().at(0).epoch != 0);
  cluster.pass(lease_term + 2s);
  CHECK(cluster.held() == 256);
}

TEST_CASE("plan: each release has a protocol of its own", "[unit][durable]") {
  CHECK_THAT(program_version(), Catch::StartsWith("troupe 0." + std::to_string(cluster_protocol) + "."));
}

TEST_CASE("leases: a worker does not start while one of another release has a running lease",
          "[unit][durable]") {
  keepers cluster{1};
  CHECK(check_releases(cluster.records));
  auto other = worker_member(2);
  other.protocol = GENERATE(1U, cluster_protocol + 1);
  cluster.all.emplace(2, keepers::running{lease_keeper{other, 256}});
  cluster.pass(2s);
  CHECK_THAT(check_releases(cluster.records).error().text,
             Catch::StartsWith("w2 still uses the store") && Catch::Contains("stop all workers"));
  cluster.all.erase(2);
  cluster.pass(5s);
  CHECK(check_releases(cluster.records));
}

TEST_CASE("leases: a controller without the store resigns when it loses most workers", "[unit][durable]") {
  keepers cluster{3};
  auto& controller = cluster.all.at(1).machine;
  cluster.is_away = true;
  cluster.pass(5s);
  controller.handle(links_broken{{2}}, cluster.clock->at);
  CHECK(controller.snapshot().controller_epoch != 0);
  controller.handle(links_broken{{2, 3}}, cluster.clock->at);
  CHECK(controller.snapshot().controller_epoch == 0);
}

TEST_CASE("leases: a slow round makes the term longer, and no renewal shortens it", "[unit][durable]") {
  memory_store records{std::make_shared<keepers::hand_clock>()};
  lease_keeper keeper{worker_member(1), 4};
  time_point now{1h};
  keeper.start(now);
  const auto term_of_round = [&](duration takes) {
    for (;;) {
      const auto effect = keeper.poll();
      if (!effect) {
        keeper.expire({}, now += 1s);
      } else if (const auto* job = std::get_if<lease_job>(&*effect)) {
        keeper.handle(lease_job_ended{run_lease_job(*job, records, "1", {}), 0}, now += takes);
        return job->term;
      }
    }
  };
  for (int round = 0; round < 10; ++round)
    REQUIRE(term_of_round(0s) == lease_term);
  term_of_round(1min);
  CHECK(term_of_round(0s) == lease_term_max);
  const auto until = now + lease_term_max;
  for (int round = 0; round < 10; ++round) {
    const auto term = term_of_round(0s);
    CHECK(now + term == until);
  }
  REQUIRE(until - now < lease_term_max);
  for (int round = 0; round < 20; ++round)
    term_of_round(0s);
  CHECK(term_of_round(0s) == lease_term);
}

TEST_CASE("leases: an outage of the store moves no shard", "[unit][durable]") {
  keepers cluster{3};
  const auto before = cluster.version();
  cluster.is_away = true;
  cluster.pass(10s);
  cluster.is_away = false;
  cluster.pass(5s);
  CHECK(cluster.version() == before);
  CHECK(cluster.held() == 256);
}

} // namespace plan_test

// SPDX-License-Identifier: BSD-3-Clause
// Gossipsub with up to 1,000 nodes and links of 50 ms, on the machines alone.
#include "tools/lab/gossip/gossip_trial.hpp"
#include "tools/lab/gossip/gossip_world.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace large_networks_test {

using namespace troupe;
using lab::gossip_world;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_CASE("pubsub: a message reaches 1,000 nodes within 500 ms, with at most 6.5 copies each",
          "[sim][pubsub]") {
  constexpr std::size_t nodes = 1'000;
  constexpr std::size_t messages = 20;
  gossip_world world{nodes};
  world.connect_randomly(20);
  for (std::size_t i = 0; i < nodes; ++i)
    world.subscribe(i);
  world.run(seconds{5});
  const auto copies_before = world.copies();
  std::vector<duration> latencies;
  for (std::size_t i = 0; i < messages; ++i) {
    const auto begun = world.now();
    const auto before = world.deliveries().size();
    world.publish(i * nodes / messages, "m" + std::to_string(i));
    world.run(milliseconds{900});
    for (auto k = before; k < world.deliveries().size(); ++k)
      latencies.push_back(world.deliveries()[k].at - begun);
  }
  REQUIRE(latencies.size() == messages * (nodes - 1));
  std::ranges::sort(latencies);
  CHECK(latencies[latencies.size() * 99 / 100] <= milliseconds{500});
  const auto copies =
    static_cast<double>(world.copies() - copies_before) / static_cast<double>(latencies.size());
  INFO(copies << " copies per node");
  CHECK(copies <= 6.5);
}

/// A third of the nodes dies at the moment of the broadcast, unnoticed. Returns whether all others get it
/// within three heartbeats.
bool reaches_the_living(std::size_t nodes, std::uint64_t seed) {
  gossip_world world{nodes, {.seed = seed}};
  world.connect_randomly(20);
  for (std::size_t i = 0; i < nodes; ++i)
    world.subscribe(i);
  world.run(seconds{3});
  random_stream rng{seed};
  std::size_t living = nodes;
  while (living > nodes - nodes / 3)
    if (const auto i = 1 + rng.below(nodes - 1); !world.is_played(i)) {
      world.play(i);
      --living;
    }
  world.publish(0, "a");
  world.run(seconds{3});
  return world.delivered("a") == living - 1;
}

TEST_CASE("pubsub: gossip alone reaches all living nodes when a third is dead", "[sim][pubsub]") {
  for (const std::size_t nodes : {81u, 243u, 729u})
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      INFO(nodes << " nodes, seed " << seed);
      REQUIRE(reaches_the_living(nodes, seed));
    }
}
TEST_CASE("pubsub: the same, 1,000 times", "[.thousand]") {
  std::size_t reached = 0;
  for (std::uint64_t seed = 1; seed <= 1'000; ++seed)
    reached += reaches_the_living(std::array{81u, 243u, 729u}[seed % 3], seed) ? 1u : 0u;
  REQUIRE(reached == 1'000);
}

TEST_CASE("pubsub: a quarter of the nodes leaves and joins each minute, and the others get everything",
          "[sim][pubsub]") {
  constexpr std::size_t nodes = 100;
  gossip_world world{nodes};
  world.connect_randomly(12);
  for (std::size_t i = 0; i < nodes; ++i)
    world.subscribe(i);
  world.run(seconds{3});
  random_stream rng{7};
  std::size_t published = 0;
  for (int minute = 0; minute < 2; ++minute)
    for (std::size_t k = 0; k < nodes / 4; ++k) {
      const auto leaver = nodes / 2 + rng.below(nodes / 2); // the first half stays
      world.kill(leaver);
      world.publish(rng.below(nodes / 2), "m" + std::to_string(published++));
      world.run(milliseconds{1'200});
      for (int links = 0; links < 12; ++links)
        world.connect(leaver, rng.below(nodes));
      world.run(milliseconds{1'200});
    }
  std::vector<std::size_t> got(nodes);
  for (const auto& each : world.deliveries())
    ++got[each.node];
  std::size_t own = 0;
  for (std::size_t i = 0; i < nodes / 2; ++i)
    own += published - got[i]; // a node does not get its own messages
  REQUIRE(own == published);
}

TEST_CASE("pubsub: after a partition heals, both sides get the messages of the last seconds",
          "[sim][pubsub]") {
  constexpr std::size_t nodes = 40;
  gossip_world world{nodes};
  std::vector<std::pair<std::size_t, std::size_t>> across;
  random_stream rng{3};
  for (std::size_t i = 0; i < nodes; ++i)
    for (int links = 0; links < 5; ++links)
      if (const auto other = rng.below(nodes); other != i) {
        world.connect(i, other);
        if ((i < nodes / 2) != (other < nodes / 2))
          across.emplace_back(i, other);
      }
  for (std::size_t i = 0; i < nodes; ++i)
    world.subscribe(i);
  world.run(seconds{5});
  for (const auto& [one, other] : across)
    world.disconnect(one, other);
  world.run(seconds{30});
  world.publish(0, "left");
  world.publish(nodes - 1, "right");
  world.run(seconds{1});
  REQUIRE(world.delivered("left") == nodes / 2 - 1);
  REQUIRE(world.delivered("right") == nodes / 2 - 1);
  for (const auto& [one, other] : across)
    world.connect(one, other);
  world.run(seconds{6});
  REQUIRE(world.delivered("left") == nodes - 1);
  REQUIRE(world.delivered("right") == nodes - 1);
}

TEST_CASE("pubsub: under each attack, nothing is lost or late", "[sim][pubsub]") {
  using enum lab::gossip_fault;
  const auto fault = GENERATE(sybils, eclipse, censorship, cold_boot, covert_flash);
  const auto result =
    lab::run_trial({.nodes = 60, .fault = fault, .sybil_ratio = 20, .seconds = 20, .rate = 5});
  CAPTURE(fault, result.lost, result.p99.count());
  CHECK(result.holds());
}

TEST_CASE("pubsub: without scoring, sybils that are there from the start delay messages", "[sim][pubsub]") {
  const auto result = lab::run_trial({.nodes = 200,
                                      .fault = lab::gossip_fault::cold_boot,
                                      .has_scoring = false,
                                      .sybil_ratio = 10,
                                      .seconds = 10,
                                      .rate = 5});
  CAPTURE(result.lost, result.p99.count());
  CHECK_FALSE(result.holds());
}

} // namespace large_networks_test

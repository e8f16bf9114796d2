// SPDX-License-Identifier: BSD-3-Clause
// A failed test on simulated nodes tells its seed and the command that runs it again, and that gives the same
// run.
#include <troupe/test.hpp>

#include <catch2/catch.hpp>

#include <cstdlib>
#include <iostream>
#include <sstream>

namespace for_seeds_test {

using namespace troupe;
using namespace std::chrono_literals;
using test::fault;
using test::for_seeds;
using test::simulation;

namespace {

constexpr const char* variable = "TROUPE_SIM_SEED";

/// Replaces the variable during a test.
class chosen_seed {
public:
  explicit chosen_seed(const char* value) {
    if (const char* const before = std::getenv(variable))
      before_ = before;
    set(value);
  }
  ~chosen_seed() { set(before_ ? before_->c_str() : nullptr); }
  chosen_seed(const chosen_seed&) = delete;
  chosen_seed& operator=(const chosen_seed&) = delete;

private:
  static void set(const char* value) {
    if (value)
      ::setenv(variable, value, 1);
    else
      ::unsetenv(variable);
  }

  std::optional<std::string> before_;
};

std::string errors_of(const std::function<void()>& call) {
  std::ostringstream text;
  auto* const before = std::cerr.rdbuf(text.rdbuf());
  try {
    call();
  } catch (const std::runtime_error& thrown) {
    text << thrown.what();
  }
  std::cerr.rdbuf(before);
  return text.str();
}

/// All that a run with faults has written to its log, and what came of it.
std::string story_of(std::uint64_t seed) {
  simulation world{seed};
  for (int i = 0; i < 3; ++i)
    world.add_node();
  world.connect_all();
  world.faults({{fault::crash}, {fault::partition}, {fault::pause}, {fault::actor_crash}});
  world.run_for(10s);
  world.heal();
  world.run_for(1s);
  return world.story() + std::to_string(world.rng().next());
}

} // namespace

TEST_CASE("for_seeds: runs each seed once, or only the chosen one", "[sim][testkit]") {
  std::vector<std::uint64_t> seeds;
  const auto note = [&](const simulation& world) { seeds.push_back(world.seed()); };
  {
    const chosen_seed none{nullptr};
    for_seeds(3, 5, note);
    CHECK(seeds == std::vector<std::uint64_t>{3, 4, 5});
    CHECK_THROWS_AS(for_seeds(20, 1, note), std::invalid_argument);
  }
  seeds.clear();
  {
    const chosen_seed one{"17"};
    for_seeds(3, 5, note);
    CHECK(seeds == std::vector<std::uint64_t>{17});
  }
  const chosen_seed wrong{"17x"};
  CHECK_THROWS_AS(for_seeds(3, 5, note), std::invalid_argument);
}

TEST_CASE("for_seeds: stops at the first failure and tells how to run it again", "[sim][testkit]") {
  const chosen_seed none{nullptr};
  std::uint64_t last = 0;
  const auto told = errors_of([&] {
    for_seeds(1, 5, [&](simulation& world) {
      last = world.seed();
      world.eventually(20ms, [&] { return world.seed() < 2; });
    });
  });
  INFO(told);
  CHECK(last == 2);
  CHECK(told.find("Seed 2 failed after 0.02 s") != std::string::npos);
  const auto line = told.find("\n  TROUPE_SIM_SEED=2 ");
  REQUIRE(line != std::string::npos);
  CHECK(told.find("sim_tests", line) != std::string::npos); // the name of this program
  CHECK(told.find("for_seeds_test.cpp") != std::string::npos);
}

TEST_CASE("for_seeds: a seed gives the same run again", "[sim][testkit]") {
  const auto first = story_of(1);
  CHECK(first.find("fault: ") != std::string::npos);
  CHECK(story_of(1) == first);
  CHECK(story_of(2) != first);
}

} // namespace for_seeds_test

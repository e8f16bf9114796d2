// SPDX-License-Identifier: BSD-3-Clause
// A lower depth counts at once, except after a start or a time without peers.
#include "actors/chunks/sync/steady_depth.hpp"

#include <catch2/catch.hpp>

namespace steady_depth_test {

using namespace troupe;
using chunks::steady_depth;
using namespace std::chrono_literals;

constexpr auto long_enough = steady_depth::settled_after;
constexpr time_point begun{1h};

TEST_CASE("steady depth: a restart does not lower it", "[unit][chunks]") {
  steady_depth on{4};
  on.update(std::nullopt, begun);
  on.update(std::nullopt, begun + 1h); // the node is offline
  CHECK(on.value() == 4);
  CHECK_FALSE(on.settles_at().has_value());
  auto now = begun + 1h;
  for (const std::size_t seen : {0u, 1u, 3u}) { // one connection after the other
    on.update(seen, now += long_enough - 1ms);
    CHECK(on.value() == 4);
    CHECK(on.settles_at().has_value());
  }
  on.update(4, now += 1ms);
  CHECK(on.value() == 4);
  CHECK_FALSE(on.settles_at().has_value());
  on.update(5, now);
  CHECK(on.value() == 5);
}

TEST_CASE("steady depth: after a restart, a lower one counts if it stays", "[unit][chunks]") {
  steady_depth on{3};
  on.update(2, begun + 1s);
  on.update(2, begun + long_enough);
  CHECK(on.value() == 3);
  on.update(2, begun + 1s + long_enough);
  CHECK(on.value() == 2);
  CHECK_FALSE(on.settles_at().has_value());
}

TEST_CASE("steady depth: once it was reached, a lower one counts at once", "[unit][chunks]") {
  steady_depth on{3};
  on.update(3, begun);
  on.update(2, begun + 1s);
  CHECK(on.value() == 2);
  CHECK_FALSE(on.settles_at().has_value());
  on.update(std::nullopt, begun + 1s + long_enough); // the others leave much later
  CHECK(on.value() == 2);
}

TEST_CASE("steady depth: it comes back if all peers leave at once", "[unit][chunks]") {
  steady_depth on;
  auto now = begun;
  for (const std::size_t seen : {3u, 2u, 0u})
    on.update(seen, now += 1ms);
  CHECK(on.value() == 0);
  on.update(std::nullopt, now += 1ms);
  CHECK(on.value() == 3);
  on.update(0, now += 1h); // the first one is back
  CHECK(on.value() == 3);
  CHECK(on.settles_at() == now + long_enough);
}

} // namespace steady_depth_test

// SPDX-License-Identifier: BSD-3-Clause
// A lower depth counts only after some time, as connections may be missing for a moment.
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

TEST_CASE("steady depth: a lower one counts if it stays", "[unit][chunks]") {
  steady_depth on;
  on.update(3, begun);
  CHECK(on.value() == 3);
  on.update(2, begun + 1s);
  on.update(2, begun + long_enough);
  CHECK(on.value() == 3);
  on.update(2, begun + 1s + long_enough);
  CHECK(on.value() == 2);
  CHECK_FALSE(on.settles_at().has_value());
}

} // namespace steady_depth_test

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/quorum_warning.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace quorum_warning_test {

using namespace troupe;
using namespace troupe::test;

namespace {

std::set<peer_id> first(std::size_t count) {
  std::set<peer_id> all;
  for (std::size_t i = 0; i < count; ++i)
    all.insert(actor_number(i));
  return all;
}

/// Tests a group of the first `voters` actors, of which the last `away` cannot be reached.
bool warns(std::size_t voters, std::size_t away, std::size_t who, bool comes) {
  return agreement::quorum_warning(first(voters), first(voters - away), actor_number(who), comes).has_value();
}

} // namespace

TEST_CASE("quorum warning: says how many voters would be reachable", "[unit][agreement]") {
  REQUIRE(*agreement::quorum_warning(first(4), first(3), actor_number(1), false) ==
          "of 3 votes 2 would be reachable and 3 are needed, so the group could decide nothing");
}

TEST_CASE("quorum warning: only a change that loses the quorum gives a warning", "[unit][agreement]") {
  CHECK_FALSE(warns(4, 0, 1, false));
  CHECK_FALSE(warns(4, 1, 3, false)); // the one that cannot be reached
  CHECK_FALSE(warns(4, 2, 1, false)); // there was no quorum before
  CHECK_FALSE(warns(5, 1, 4, false));
  CHECK(warns(7, 2, 1, false));
}

TEST_CASE("quorum warning: adding an unreachable voter may lose the quorum", "[unit][agreement]") {
  CHECK(warns(1, 0, 9, true));
  CHECK(warns(2, 0, 9, true));
  CHECK_FALSE(warns(3, 0, 9, true)); // three of four are enough
  CHECK_FALSE(agreement::quorum_warning(first(2), first(3), actor_number(2), true));
}

TEST_CASE("quorum warning: adding the first voter and removing the last one give no warning",
          "[unit][agreement]") {
  CHECK_FALSE(warns(0, 0, 9, true));
  CHECK_FALSE(warns(1, 0, 0, false));
}

} // namespace quorum_warning_test

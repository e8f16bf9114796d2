// SPDX-License-Identifier: BSD-3-Clause
// The size of a quorum.
#include "actors/agreement/group/quorum.hpp"

#include <catch2/catch.hpp>

namespace quorum_test {

using namespace troupe;

TEST_CASE("quorum: is the smallest majority above two thirds", "[unit][brb]") {
  const std::size_t expected[] = {1, 2, 3, 3, 4, 5, 5, 6, 7, 7};
  for (std::size_t n = 1; n <= 10; ++n)
    REQUIRE(brb::quorum(n) == expected[n - 1]);
  REQUIRE(brb::quorum(16) == 11);
  REQUIRE_FALSE(brb::is_quorum(0, 0));
}

} // namespace quorum_test

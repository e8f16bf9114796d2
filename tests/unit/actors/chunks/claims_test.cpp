// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/claims.hpp"

#include <catch2/catch.hpp>

namespace claims_test {

using namespace troupe;
using namespace troupe::chunks;

const claims::owner first{{}, 1}, second{{}, 2}, third{{}, 3};

TEST_CASE("claims: chunks that are requested elsewhere wait until they have come", "[unit][chunks]") {
  claims all;
  CHECK(all.add({first, {digest{1}, digest{2}}}));
  CHECK(all.add({second, {digest{3}}}));
  CHECK_FALSE(all.add({third, {digest{2}, digest{3}}}));
  CHECK(all.release(first).empty());
  const auto next = all.release(second);
  REQUIRE(next.size() == 1);
  CHECK(next.front().who == third);
  CHECK(next.front().chunks == std::vector{digest{2}, digest{3}});
}

TEST_CASE("claims: what waits holds nothing, so nobody waits for it", "[unit][chunks]") {
  claims all;
  CHECK(all.add({first, {digest{1}}}));
  CHECK_FALSE(all.add({second, {digest{1}, digest{2}}}));
  CHECK(all.add({third, {digest{2}}}));
}

TEST_CASE("claims: one that is given up while it waits does not come back", "[unit][chunks]") {
  claims all;
  CHECK(all.add({first, {digest{1}}}));
  CHECK_FALSE(all.add({second, {digest{1}}}));
  CHECK(all.release(second).empty());
  CHECK(all.release(first).empty());
  CHECK(all.add({third, {digest{1}}}));
}

} // namespace claims_test

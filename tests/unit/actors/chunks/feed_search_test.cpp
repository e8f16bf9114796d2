// SPDX-License-Identifier: BSD-3-Clause
// Finding the latest update of a feed with few lookups, although some are lost.
#include "actors/chunks/feeds/feed_search.hpp"

#include <catch2/catch.hpp>

#include <set>

namespace feed_search_test {

using troupe::chunks::feed_search;

struct searched {
  std::uint64_t found;
  std::size_t lookups = 0;

  searched(std::uint64_t known, std::uint64_t latest, const std::set<std::uint64_t>& lost = {})
    : found(known) {
    for (feed_search search{known}; !search.next().empty() && lookups < 1'000;) {
      std::uint64_t highest = 0;
      for (const auto number : search.next())
        if (++lookups; number <= latest && !lost.contains(number))
          found = highest = number;
      search.answer(highest);
    }
  }
};

TEST_CASE("feed search: finds update 1,000 with 50 lookups, whichever other one is lost", "[unit][feeds]") {
  for (std::uint64_t lost = 0; lost < 1'000; ++lost) {
    CAPTURE(lost);
    const searched got{0, 1'000, {lost}};
    REQUIRE(got.found == 1'000);
    REQUIRE(got.lookups <= 50);
  }
}

TEST_CASE("feed search: passes three lost updates in a row, from any start", "[unit][feeds]") {
  for (std::uint64_t latest = 4; latest < 36; ++latest)
    for (std::uint64_t known = 0; known <= latest; ++known)
      for (std::uint64_t gap = known + 1; gap + 3 <= latest; ++gap)
        REQUIRE(searched(known, latest, {gap, gap + 1, gap + 2}).found == latest);
  CHECK(searched(5, 20, {6, 7, 8, 9}).found == 5);
}

TEST_CASE("feed search: finds a feed that has lost its beginning", "[unit][feeds]") {
  CHECK(searched(0, 20, {1, 2, 3, 4, 5, 6, 7, 8, 9}).found == 20);
}

TEST_CASE("feed search: ends soon if nothing is new, and also if every number exists", "[unit][feeds]") {
  CHECK(searched(0, 0).lookups == 4 + 18); // and the powers of two from 8 on
  CHECK(searched(1'000, 1'000).lookups == 4);
  CHECK(searched(0, ~std::uint64_t{0}).found == feed_search::number_max);
  CHECK(searched(~std::uint64_t{0}, ~std::uint64_t{0}).lookups == 0);
}

} // namespace feed_search_test

// SPDX-License-Identifier: BSD-3-Clause
// Open requests and their answers. The peers are actors of the test cluster.
#include "actors/runtime/requests.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

#include <string>
#include <vector>

namespace requests_test {

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr time_point start{1h};
constexpr request_options plain{.timeout = 100ms, .timeout_max = 300ms, .attempts_max = 4, .open_max = 2};

const auto anna = test::actor_number(1);
const auto bert = test::actor_number(2);

} // namespace

TEST_CASE("requests: an answer closes only its own request", "[unit][runtime]") {
  requests<> sent{plain};
  const auto one = sent.next_id();
  const auto two = sent.next_id();
  REQUIRE(one != two);
  REQUIRE(sent.open(one, anna, start));
  REQUIRE(sent.open(two, bert, start));
  REQUIRE(sent.close(one, anna));
  REQUIRE_FALSE(sent.find(one));
  REQUIRE(sent.find(two)->peer == bert);
}

TEST_CASE("requests: late, repeated and unrequested answers close nothing", "[unit][runtime]") {
  requests<std::string> sent{plain};
  REQUIRE(sent.open("block", anna, start));
  REQUIRE_FALSE(sent.close("block", bert));
  REQUIRE_FALSE(sent.close("other", anna));
  REQUIRE(sent.close("block", anna));
  REQUIRE_FALSE(sent.close("block", anna));
  REQUIRE(sent.open("lost", anna, start));
  REQUIRE(sent.expire(start + 100ms).size() == 1);
  REQUIRE_FALSE(sent.close("lost", anna));
}

TEST_CASE("requests: each attempt waits longer until the last one fails", "[unit][runtime]") {
  requests<> sent{plain};
  auto now = start;
  REQUIRE(sent.open(sent.next_id(), anna, now));
  std::vector<duration> waits;
  for (;;) {
    const auto wait = sent.next_timeout(now);
    waits.push_back(wait.value());
    REQUIRE(sent.expire(now + *wait - 1ns).empty());
    now += *wait;
    const auto expired = sent.expire(now);
    REQUIRE(expired.size() == 1);
    if (!sent.retry(expired.front(), anna, now))
      break;
  }
  REQUIRE(waits == std::vector<duration>{100ms, 200ms, 300ms, 300ms});
  REQUIRE_FALSE(sent.next_timeout(now));
}

TEST_CASE("requests: a request that one peer did not answer can go to another", "[unit][runtime]") {
  requests<std::string, int> sent{plain};
  REQUIRE(sent.open("block", anna, start, 7));
  const auto expired = sent.expire(start + 1s);
  REQUIRE(sent.retry(expired.at(0), bert, start + 1s));
  REQUIRE(sent.find("block")->context == 7);
  REQUIRE_FALSE(sent.close("block", anna));
  REQUIRE(sent.close("block", bert));
}

TEST_CASE("requests: the timer is set for the earliest request and never in the past", "[unit][runtime]") {
  requests<int> sent{plain};
  REQUIRE_FALSE(sent.next_timeout(start));
  REQUIRE(sent.open(1, anna, start));
  REQUIRE(sent.open(2, anna, start + 50ms));
  REQUIRE(sent.next_timeout(start + 60ms) == 40ms);
  REQUIRE(sent.next_timeout(start + 1s) == 0ms);
  REQUIRE(sent.expire(start + 100ms).at(0).key == 1);
  REQUIRE(sent.next_timeout(start + 100ms) == 50ms);
}

TEST_CASE("requests: those to a peer that left are returned at once", "[unit][runtime]") {
  requests<int> sent{plain};
  REQUIRE(sent.open(1, anna, start));
  REQUIRE(sent.open(2, bert, start));
  const auto lost = sent.forget(anna);
  REQUIRE(lost.size() == 1);
  REQUIRE(lost[0].key == 1);
  REQUIRE(sent.retry(lost[0], bert, start));
  REQUIRE(sent.all().size() == 2);
}

TEST_CASE("requests: the number of open ones is limited", "[unit][runtime]") {
  requests<int> sent{plain};
  REQUIRE(sent.open(1, anna, start));
  REQUIRE(sent.open(2, anna, start));
  REQUIRE_FALSE(sent.open(3, anna, start));
  REQUIRE(sent.open(2, anna, start + 1s)); // starts again
  REQUIRE(sent.all().size() == 2);
  REQUIRE(sent.close(1, anna));
  REQUIRE(sent.open(3, anna, start));
}

} // namespace requests_test

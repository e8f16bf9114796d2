// SPDX-License-Identifier: BSD-3-Clause
#include "actors/echo/echoes.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace echoes_test {

using namespace troupe;
using namespace troupe::echo;
using namespace std::chrono_literals;
using echo::ask; // in a unity build, troupe::ask may be known too

namespace {

template <class Effect>
std::optional<Effect> next(echoes& of) {
  while (auto made = of.poll())
    if (auto* found = std::get_if<Effect>(&*made))
      return std::move(*found);
  return std::nullopt;
}

const peer_id other = test::actor_number(1);
const peer_id third = test::actor_number(2);

} // namespace

TEST_CASE("echo: a text is returned to its sender", "[unit][echo]") {
  echoes machine;
  machine.handle(received{other, {7, "hello", false}}, time_point{});
  const auto sent = next<echoes::send_message>(machine);
  REQUIRE(sent);
  REQUIRE(sent->to == other);
  REQUIRE(sent->what.id == 7);
  REQUIRE(sent->what.text == "hello");
  REQUIRE(sent->what.answer);
}

TEST_CASE("echo: an answer ends its request with the round trip", "[unit][echo]") {
  echoes machine;
  const auto id = machine.handle(ask{other, "hello"}, time_point{});
  const auto sent = next<echoes::send_message>(machine)->what;
  REQUIRE(id->value() == sent.id);
  machine.handle(received{third, {sent.id, "hello", true}}, time_point{1ms}); // this peer was not asked
  REQUIRE_FALSE(next<ended>(machine));
  machine.handle(received{other, {sent.id, "hello", true}}, time_point{2ms});
  REQUIRE(next<ended>(machine)->round_trip == 2ms);
  machine.handle(received{other, {sent.id, "hello", true}}, time_point{3ms});
  REQUIRE_FALSE(next<ended>(machine));
}

TEST_CASE("echo: a request without an answer ends after five seconds", "[unit][echo]") {
  echoes machine;
  const auto id = machine.handle(ask{other, "hello"}, time_point{});
  REQUIRE(next<arm>(machine)->after == 5s);
  machine.expire(timer_id{1}, time_point{5s});
  const auto how = next<ended>(machine);
  REQUIRE(how->which == *id);
  REQUIRE_FALSE(how->round_trip);
}

TEST_CASE("echo: at most 64 texts wait for their answers", "[unit][echo]") {
  echoes machine;
  for (int i = 0; i < 64; ++i)
    REQUIRE(machine.handle(ask{other, "x"}, time_point{}));
  REQUIRE_FALSE(machine.handle(ask{other, "x"}, time_point{}));
}

} // namespace echoes_test

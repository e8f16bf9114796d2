// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/trace/actor_table.hpp"

#include <catch2/catch.hpp>

namespace actor_table_test {

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("actor table: tells how long an actor has been busy", "[unit][runtime]") {
  actor_table actors;
  const auto one = actors.enter("n1/one");
  one->running = 1;
  const time_point begun{10s};
  CHECK(actors.list(begun).front().busy == duration{});
  one->begin_turn(begun);
  CHECK(actors.list(begun + 3s).front().busy == 3s);
  one->end_turn(begun);
  CHECK(actors.list(begun + 3s).front().busy == duration{});
}

TEST_CASE("actor table: of two busy actors with one name, the first counts", "[unit][runtime]") {
  actor_table actors;
  const auto both = actors.enter("n1/peer");
  both->running = 1;
  both->begin_turn(time_point{1s});
  both->begin_turn(time_point{2s});
  both->end_turn(time_point{2s});
  CHECK(actors.list(time_point{4s}).front().busy == 3s);
  both->end_turn(time_point{1s});
  CHECK(actors.list(time_point{4s}).front().busy == duration{});
}

TEST_CASE("actor table: faults are only injected where somebody restarts the actor", "[unit][runtime]") {
  actor_table actors;
  CHECK_FALSE(actors.inject("n1/one", actor_record::crash));
  const auto one = actors.enter("n1/one");
  CHECK_FALSE(actors.inject("n1/one", actor_record::crash));
  one->supervised = true;
  CHECK(actors.inject("n1/one", 20));
  CHECK(one->fault == 20);
}

} // namespace actor_table_test

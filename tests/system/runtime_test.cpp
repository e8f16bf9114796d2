// SPDX-License-Identifier: BSD-3-Clause
// Nodes run in an actor system that the program has made itself and goes on using.
#include "actors/runtime/shell/system_config.hpp"
#include "node/node.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <catch2/catch.hpp>

namespace runtime_test {

using namespace troupe;

TEST_CASE("runtime: nodes run in the actor system of the program", "[system][node]") {
  caf::actor_system_config config;
  configure(config, {schedule::pool, 2});
  caf::actor_system system{config};
  {
    runtime shared{system};
    REQUIRE(&shared.actors() == &system);
    const auto first = node::start(shared, {}).value();
    const auto second = node::start(shared, {}).value();
    REQUIRE(system.registry().running() > 0);
    REQUIRE(ask<node::outcome>(
      [&](auto done) { first->connect(second->listen_addresses().front(), std::move(done)); }));
  }
  system.await_all_actors_done(); // none of theirs stays in it
}

} // namespace runtime_test

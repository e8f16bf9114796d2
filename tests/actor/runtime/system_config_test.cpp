// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/error.hpp"
#include "actors/runtime/shell/system_config.hpp"

#include <caf/actor_system.hpp>
#include <catch2/catch.hpp>

namespace system_config_actor_test {

using namespace troupe;

TEST_CASE("system config: runtime errors print their category and name", "[actor][runtime]") {
  caf::actor_system_config config;
  configure(config, {schedule::virtual_, 1});
  caf::actor_system system{config};
  REQUIRE(system.render(error_of(runtime_errc::restarting)) == "runtime: restarting");
  REQUIRE(system.render(error_of(flat_errc::not_verified)) == "flat: not_verified");
}

} // namespace system_config_actor_test

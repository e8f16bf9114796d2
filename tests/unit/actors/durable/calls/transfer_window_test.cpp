// SPDX-License-Identifier: BSD-3-Clause
// How many messages may be on their way to another process.
#include "actors/durable/calls/transfer_window.hpp"

#include <catch2/catch.hpp>

namespace transfer_window_test {

using namespace troupe::durable;

transfer half_a_window(shard_id to, std::uint64_t serial = 1) {
  static const auto content =
    std::make_shared<const letter>(letter{.body = std::string(transfer_window::in_flight_max / 2, 'x')});
  return {0, to, {{serial, content}}};
}

TEST_CASE("transfer window: transfers wait in order until earlier ones have arrived", "[unit][durable]") {
  transfer_window window;
  for (const auto to : {4, 3, 2, 1})
    window.add(half_a_window(static_cast<shard_id>(to)));
  window.add(half_a_window(2, 9));
  CHECK(window.take()->to == 4);
  CHECK(window.take()->to == 3);
  CHECK_FALSE(window.take());
  CHECK((window.holds(0, 2) && !window.holds(0, 3)));
  window.arrived(transfer_bytes(half_a_window(4)));
  CHECK(window.take()->letters.front().first == 9);
  CHECK_FALSE(window.take());
  window.arrived(UINT64_MAX);
  CHECK(window.take()->to == 1);
}

TEST_CASE("transfer window: what waits has a limit", "[unit][durable]") {
  transfer_window window;
  for (shard_id to = 0; to < 200; ++to)
    window.add(half_a_window(to));
  CHECK((window.holds(0, 127) && !window.holds(0, 128)));
}

} // namespace transfer_window_test

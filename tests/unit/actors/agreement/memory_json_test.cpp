// SPDX-License-Identifier: BSD-3-Clause
// A replica in a snapshot.
#include "actors/agreement/memory_json.hpp"

#include "actors/agreement/types/orswot.hpp"
#include "actors/agreement/types/tree.hpp"
#include "tests/support/machine_driver.hpp"

#include <boost/json.hpp>
#include <catch2/catch.hpp>

namespace memory_json_test {

using namespace troupe;

TEST_CASE("memory json: a small value is whole, and a large one is cut", "[unit][snapshot]") {
  const bool is_set = GENERATE(true, false);
  const auto count = GENERATE(3U, 2'000U, 5'000U);
  brb::replica_memory memory{"network"};
  CHECK(brb::memory_json("type", memory).contains("unavailable"));
  if (is_set)
    memory.value = std::make_unique<orswot::replica>();
  else
    memory.value = std::make_unique<tree::replica>();
  const auto source = test::actor_number(0);
  for (unsigned i = 0; i < count; ++i) {
    const auto change =
      is_set ? command{"add", {std::to_string(i)}} : command{"move", {std::to_string(i), "root"}};
    memory.value->apply(source, memory.value->look_ahead(source)->prepare(change).value());
  }
  const auto state = brb::memory_json("type", memory);
  const auto text = boost::json::value_to<std::string>(state.at("value"));
  CHECK(state.at("elements").as_uint64() == count + (is_set ? 0 : 1));
  CHECK(state.contains("value_cut") == (count > 3));
  CHECK((text == memory.value->read()) == (count == 3));
  CHECK(memory.value->read().starts_with(text.substr(0, text.size() - 3)));
  CHECK(boost::json::serialize(state).size() < 5'000);
}

} // namespace memory_json_test

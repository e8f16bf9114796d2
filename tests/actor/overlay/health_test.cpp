// SPDX-License-Identifier: BSD-3-Clause
// What the command `health` says of a table.
#include "actors/overlay/overlay_interface.hpp"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace health_actor_test {

using namespace troupe;
using namespace troupe::overlay;

namespace {

struct no_state {};

overlay_handle::behavior_type node_with(self_ptr<overlay_handle, no_state>, node_context,
                                        const hive::view* seen) {
  return {[seen](get_view) { return view_answer{std::make_shared<const hive::view>(*seen)}; },
          [](const look_up&) { return lookup::found{}; }, [](const watch_table&) {}};
}

std::string health_told(const kademlia& table, const std::vector<member>& members = {}) {
  const hive::view seen{table, members, {}, role::full, 1};
  test::stage on;
  service_links links;
  links.system = &on.system();
  links.caller = spawn_caller(on.system(), on.context("caller"));
  const auto at = spawn(on.system(), on.context("overlay"), node_with, &seen);
  const auto all = overlay_commands(nodes{links, {at}});
  std::string got;
  std::ranges::find(all, "health", &console_command::name)->run({}, [&](const auto& told) {
    got = told.value();
  });
  on.run();
  on.stop(links.caller, at);
  return got;
}

/// An address that begins with this byte. The node under test has address 0, so the leading zero bits tell
/// the bin.
address beginning_with(int first) {
  address made{};
  made.front() = static_cast<std::uint8_t>(first);
  return made;
}

} // namespace

TEST_CASE("overlay: health only names what is missing", "[actor][overlay]") {
  kademlia table{address{}};
  CHECK(health_told(table) == "no other node is known yet: connect to one with peer <ip>:<port>");
  CHECK(health_told(table, {member{{}, beginning_with(0x80), role::bootnode}}) ==
        "only bootnodes or light nodes are known yet: they will tell this node about others");
  for (const int far : {0x80, 0xc0})
    table.connect(beginning_with(far), {});
  for (const int near : {0x01, 0x02, 0x04})
    table.connect(beginning_with(near), {});
  CHECK(health_told(table) == "healthy: depth 1, 5 of 5 known nodes are connected, among them all "
                              "neighbours, and all bins have enough; no peer has dialled this node yet");
  table.disconnect(beginning_with(0x01), {});
  CHECK(health_told(table) == "not healthy yet: depth 1, 4 of 5 known nodes are connected, a neighbour is "
                              "missing (it may have left)");
  table.connect(beginning_with(0x01), {});
  table.disconnect(beginning_with(0x80), {});
  CHECK(health_told(table) ==
        "not healthy yet: depth 1, 4 of 5 known nodes are connected, a bin has too few");
}

} // namespace health_actor_test

// SPDX-License-Identifier: BSD-3-Clause
// The test of docs/guides/embedding.md, word for word below the line.
// ----
#include "visits.hpp"

#include <troupe/agreement.hpp>
#include <troupe/test.hpp>

#include <stdexcept>

using namespace troupe;
using namespace std::chrono_literals;

void count_on(test::simulation& world, const agreement::group& group) {
  const auto counted =
    world.ask<agreement::group::outcome>([&](auto done) { group.execute({"count"}, done); });
  if (!counted)
    throw std::runtime_error{counted.error().text};
}

void require_all_read(test::simulation& world, const std::string& wanted) {
  for (const auto& each : world.nodes()) {
    const agreement::group group{each};
    const auto read = [&] {
      return world.ask<expected<std::string, explained>>([&](auto done) { group.ask({"read"}, done); });
    };
    if (!world.run_until([&] { return read() == wanted; }, 3min))
      throw std::runtime_error{each.name() + " reads " + read().value_or("nothing") + ", not " + wanted};
  }
}

int main() {
  test::for_seeds(1, 5, [](test::simulation& world) {
    for (int i = 0; i < 4; ++i)
      world.add_node({.data_type = data_type_named<visits>("visits")});
    world.form_group();

    // Three nodes count, while the fourth one crashes again and again.
    world.faults({{.what = test::fault::crash, .nodes = {3}}});
    for (int i = 0; i < 20; ++i) {
      count_on(world, agreement::group{world.nodes()[world.rng().below(3)]});
      world.run_for(500ms);
    }
    world.heal(); // ends the faults, and starts the nodes that are down
    require_all_read(world, "20");

    // Nodes save their data at least every ten seconds. After a crash, load() gets what they have saved.
    world.run_for(30s);
    for (const auto& each : world.nodes())
      each.crash();
    world.heal();
    require_all_read(world, "20");
  });
}

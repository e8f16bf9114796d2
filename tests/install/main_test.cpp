// SPDX-License-Identifier: BSD-3-Clause
// Starts a simulated node and prints its id.
#include <troupe/test.hpp>

#include <iostream>

int main() {
  troupe::test::simulation world{1};
  const auto& node = world.add_node();
  world.run_for(std::chrono::seconds{1});
  std::cout << troupe::short_name(node.self()) << '\n';
}

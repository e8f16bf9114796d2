// SPDX-License-Identifier: BSD-3-Clause
// Starts a node and prints its id.
#include <troupe/node.hpp>

#include <iostream>

int main() {
  troupe::runtime runtime;
  const auto node = troupe::node::start(runtime, {}).value();
  std::cout << troupe::short_name(node->self()) << '\n';
}

// SPDX-License-Identifier: BSD-3-Clause
// The first program of docs/guides/embedding.md, word for word below the line.
// ----
#include <troupe/api.hpp>

#include <iostream>

int main() {
  troupe::runtime threads;                                    // shared by all nodes of the process
  const auto node = troupe::node::start(threads, {}).value(); // a new key, and a free port of this machine
  const auto page = troupe::api_server::start(threads, {node.get()}, {}).value();
  std::cout << "open " << page->url() << " in a browser; Enter ends the node" << std::endl;
  std::cin.get();
}

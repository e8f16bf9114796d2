// SPDX-License-Identifier: BSD-3-Clause
// The program of docs/guides/files.md, word for word below the line.
// ----
#include <troupe/files.hpp>
#include <troupe/node.hpp>

#include <iostream>

using namespace troupe;

template <class T>
using answer = expected<T, blocks::file_problem>;

int main() {
  runtime shared;
  node_config config;
  config.in_memory = true; // Set config.data instead to keep the files.
  const auto first = node::start(shared, {.config = config}).value();
  config.peers = {first->listen_addresses().front().text()};
  const auto second = node::start(shared, {.config = config}).value();

  const auto id = ask<answer<blocks::content_id>>([&](auto done) {
    blocks::files{*first}.put(whole_body("some file contents"), "hello.txt", "text/plain", done);
  });
  // The second node downloads the file from the first one.
  const auto about =
    ask<answer<blocks::manifest>>([&](auto done) { blocks::files{*second}.fetch(id.value(), done); });
  std::cout << about.value().name << ": " << about.value().size << " bytes\n";
}

// SPDX-License-Identifier: BSD-3-Clause
// The program of docs/guides/files.md, word for word below the line.
// ----
#include <troupe/chunks.hpp>
#include <troupe/node.hpp>

#include <iostream>

using namespace troupe;

template <class T>
using answer = expected<T, chunks::chunk_problem>;

int main() {
  runtime shared;
  node_config config;
  config.in_memory = true; // Set config.data instead to keep the files.
  const auto first = node::start(shared, {.config = config}).value();
  config.peers = {first->listen_addresses().front().text()};
  const auto second = node::start(shared, {.config = config}).value();

  const auto file = ask<answer<digest>>(
    [&](auto done) { chunks::files{*first}.put(whole_body("some file contents"), done); });
  // The second node can find it once the two are connected.
  const chunks::files files{*second};
  while (!ask<answer<std::uint64_t>>([&](auto done) { files.find(file.value(), done); }))
    continue;
  // Long files come in several pieces. After the last one comes an empty piece.
  const auto content = files.read(file.value());
  const auto piece = ask<expected<std::string, explained>>([&](auto done) { content->next(done); });
  std::cout << piece.value() << '\n';
}

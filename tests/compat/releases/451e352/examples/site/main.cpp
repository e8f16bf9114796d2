// SPDX-License-Identifier: BSD-3-Clause
// One node publishes a folder under a feed. Another one reads a file of it by its path.
// ----
#include <troupe/folders.hpp>
#include <troupe/node.hpp>
#include <troupe/text.hpp>

#include <iostream>

using namespace troupe;

template <class T>
using answer = expected<T, folders::folder_problem>;

int main() {
  runtime shared;
  node_config config;
  config.in_memory = true; // Set config.data instead to keep the files.
  const auto publisher = node::start(shared, {.config = config}).value();
  config.peers = {publisher->listen_addresses().front().text()};
  const auto reader = node::start(shared, {.config = config}).value();

  const auto pack = folders::pack_of_files({{"index.html", "<h1>Hello</h1>"}, {"news/today.txt", "sunny"}});
  const auto site = ask<answer<folders::file_address>>(
    [&](auto done) { folders::tree{*publisher}.put(pack, {folders::store_kind::overlay}, done); });
  const auto update = ask<expected<chunks::feed_update, chunks::chunk_problem>>(
    [&](auto done) { chunks::feeds{*publisher}.put("homepage", site.value().text(), done); });

  // The reader can find it once the two are connected.
  const folders::tree paths{*reader};
  const auto path = "feed:" + to_hex(update.value().feed()) + "/news/today.txt";
  const auto resolve = [&](auto done) { paths.resolve(path, done); };
  auto file = ask<answer<folders::place>>(resolve);
  while (!file)
    file = ask<answer<folders::place>>(resolve);
  const auto content = paths.read(*file);
  std::cout << ask<expected<std::string, explained>>([&](auto done) { content->next(done); }).value() << '\n';
}

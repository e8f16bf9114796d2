// SPDX-License-Identifier: BSD-3-Clause
// Files on nodes that are not connected to the one that wants them. Light nodes only connect to full ones,
// and nobody tells others about them. So two of them with a full node between them have no connection.
#include "actors/blocks/blocks_interface.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/node.hpp"
#include "tests/support/scratch_folder.hpp"

#include <catch2/catch.hpp>

#include <thread>

namespace providers_system_test {

using namespace troupe;
using namespace std::chrono_literals;

template <class T>
using answer = expected<T, blocks::file_problem>;

struct network {
  runtime shared;
  std::unique_ptr<node> middle;

  network() { middle = start(false); }

  std::unique_ptr<node> start(bool light, const std::string& data = {}) {
    node_config config;
    config.introductions = false; // they would connect all nodes
    config.data = data;
    config.in_memory = data.empty();
    config.services["overlay.light"] = light;
    if (middle)
      config.peers = {middle->listen_addresses().front().text()};
    auto made = node::start(shared, {.config = config, .log = nullptr});
    INFO((made ? "" : made.error().text));
    REQUIRE(made);
    return *std::move(made);
  }
};

bool is_connected(node& from, const node& to) {
  const auto all = ask<std::vector<peer_status>>([&](auto done) { from.peers(done); });
  return std::ranges::any_of(
    all, [&](const auto& one) { return one.connected && one.peer == to_base58(to.self()); });
}

blocks::content_id put(const node& on, const std::string& text) {
  const auto id = ask<answer<blocks::content_id>>(
    [&](auto done) { blocks::files{on}.put(whole_body(text), "greeting", "text/plain", done); });
  REQUIRE(id);
  return *id;
}

/// Tries again for a while, as the overlay hears of a file a moment after it was stored.
bool gets(const node& on, const blocks::content_id& id) {
  const auto until = std::chrono::steady_clock::now() + 60s;
  while (std::chrono::steady_clock::now() < until) {
    if (ask<answer<blocks::manifest>>([&](auto done) { blocks::files{on}.fetch(id, done); }))
      return true;
    std::this_thread::sleep_for(100ms);
  }
  return false;
}

TEST_CASE("providers: a file is found on a node that is not connected", "[system][overlay][files]") {
  network all;
  const auto sender = all.start(true);
  const auto receiver = all.start(true);
  const auto id = put(*sender, "good morning");
  CHECK_FALSE(is_connected(*receiver, *sender));
  CHECK(gets(*receiver, id));
  CHECK(is_connected(*receiver, *sender));
}

TEST_CASE("providers: a node tells about its files again after a restart", "[system][overlay][files]") {
  const test::scratch_folder data;
  network all;
  auto sender = all.start(true, data.path());
  const auto id = put(*sender, "good evening");
  sender.reset();
  all.middle.reset(); // and what it has heard
  all.middle = all.start(false);
  sender = all.start(true, data.path());
  const auto receiver = all.start(true);
  CHECK(gets(*receiver, id));
}

} // namespace providers_system_test

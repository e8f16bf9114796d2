// SPDX-License-Identifier: BSD-3-Clause
// The troupe node of an interop test, in this process.
#pragma once

#include "node/node.hpp"

#include <catch2/catch.hpp>

#include <chrono>
#include <memory>
#include <string>

namespace troupe::test {

struct silent final : log_sink {
  bool wants(log_level) const override { return false; }
  void write(log_level, std::string_view, time_point, std::string_view) override {}
};

/// Asks again and again, for at most a minute.
inline bool becomes_true(const std::function<bool()>& holds) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{60};
  while (!holds())
    if (std::chrono::steady_clock::now() > until)
      return false;
  return true;
}

/// The default settings, and what a user must add to them to meet a foreign peer with this transport.
inline node_config config_for(const std::string& transport) {
  node_config config;
  if (transport == "mplex")
    config.muxers.emplace_back("mplex");
  if (transport == "quic")
    config.listen = {"/ip4/127.0.0.1/udp/0/quic-v1"};
  return config;
}

struct our_node {
  runtime shared{1};
  std::unique_ptr<node> running;

  explicit our_node(const node_config& config = {}) {
    auto started = node::start(shared, {config, std::make_shared<silent>(), {}});
    REQUIRE(started);
    running = std::move(*started);
  }
  std::string address() const { return running->listen_addresses().front().text(); }
  node::outcome connect(const std::string& to) {
    return ask<node::outcome>([&](auto done) { running->connect(*multiaddr::parse(to), done); });
  }
  /// connect() answers after a second, but a js peer on a busy machine can take longer for its handshake.
  bool reach(const std::string& to) {
    for (int attempt = 0; attempt < 10; ++attempt)
      if (connect(to))
        return true;
    return false;
  }
  /// The peer's entry, once identify has reported its agent version.
  peer_status identified(const std::string& id) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{5};
    while (std::chrono::steady_clock::now() < until) // each query takes a round trip through the node
      for (const auto& peer : ask<std::vector<peer_status>>([&](auto done) { running->peers(done); }))
        if (peer.peer == id && !peer.agent.empty())
          return peer;
    return {};
  }
};

} // namespace troupe::test

// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/bench_listener.hpp"

#include "tools/bench/bench_lanes.hpp"
#include "tools/bench/message_bench.hpp"
#include "tools/cli/commands.hpp"

#include <algorithm>
#include <ctime>
#include <fstream>
#include <iostream>

#include <malloc.h>
#include <unistd.h>

namespace troupe::bench {
namespace {

struct silent final : log_sink {
  bool wants(log_level) const override { return false; }
  void write(log_level, std::string_view, time_point, std::string_view) override {}
};

std::size_t identified_peers(node& of) {
  const auto peers = ask<std::vector<peer_status>>([&](auto done) { of.peers(done); });
  return static_cast<std::size_t>(std::count_if(peers.begin(), peers.end(), [](const peer_status& peer) {
    return !peer.self && peer.connected && !peer.agent.empty();
  }));
}

/// Returns the node's address at the relay.
expected<multiaddr, explained> place_at_relay(node& running, const std::string& relay) {
  const auto address = multiaddr::parse(relay);
  if (!address)
    return address;
  running.set_peers({*address});
  const auto places = [&] { return running.links().reachable().relayed_addresses; };
  for (int tries = 0; tries < 100; ++tries)
    if (running.wait_until([&] { return !places().empty(); }, std::chrono::milliseconds{100}))
      return places().front().with_peer(running.self());
  return unexpected(explained{"got no place at the relay " + relay});
}

} // namespace

expected<std::unique_ptr<node>, explained> quiet_node(runtime& on, const std::string& transport,
                                                      const std::string& host,
                                                      const std::optional<peer_id>& relay) {
  node_config config;
  config.listen = {"/ip4/" + host + (transport == "quic" ? "/udp/0/quic-v1" : "/tcp/0")};
  config.security = {transport == "noise" ? "noise" : "tls"};
  config.network = "troupe-bench";
  config.max_connections = 4096;
  config.host_rate = 100'000; // all connections come from one host
  config.host_burst = 1'000'000;
  node::options options{config, std::make_shared<silent>(), {}};
  if (relay)
    options.may_connect = [relay](const peer_id& who, const multiaddr& at) {
      return who == relay || at.relay();
    };
  return node::start(on, std::move(options));
}

std::uint64_t resident_bytes() {
  ::malloc_trim(0);
  std::ifstream pages("/proc/self/statm");
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  pages >> total >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::uint64_t cpu_microseconds() {
  return static_cast<std::uint64_t>(std::clock()) * 1'000'000 / CLOCKS_PER_SEC;
}

listener::listener(const std::string& troupe_binary, const std::string& transport)
  : process_({troupe_binary, "bench", "link-listener", "--transport", transport}), transport_(transport) {
  if (const auto line = process_.read_line())
    if (const auto parsed = multiaddr::parse(*line))
      address_ = *parsed;
}

std::uint64_t listener::ask_number(const char* question) {
  process_.write_line(question);
  const auto line = process_.read_line();
  return line ? std::stoull(*line) : 0;
}

std::uint64_t listener::resident() {
  return ask_number("resident");
}

std::size_t listener::identified() {
  return ask_number("identified");
}

} // namespace troupe::bench

namespace troupe::cli {

int run_bench_link_listener(const std::string& transport, const std::string& host, const std::string& relay) {
  runtime shared{1};
  auto started =
    bench::quiet_node(shared, transport, host, multiaddr::parse(relay).value_or(multiaddr{}).peer());
  if (!started) {
    complain(started.error().text);
    return exit_failed;
  }
  auto& running = **started;
  running.mount(bench::sink());
  running.mount(bench::echo());
  running.mount(bench::stuck());
  const bench::message_receiver receiver{shared, running};
  const auto address =
    relay.empty() ? running.listen_addresses().front() : bench::place_at_relay(running, relay);
  if (!address) {
    complain(address.error().text);
    return exit_failed;
  }
  std::cout << address->text() << std::endl;
  for (std::string line; std::getline(std::cin, line);)
    std::cout << (line == "resident" ? bench::resident_bytes()
                  : line == "cpu"    ? bench::cpu_microseconds()
                                     : bench::identified_peers(running))
              << std::endl;
  return exit_ok;
}

} // namespace troupe::cli

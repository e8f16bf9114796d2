// SPDX-License-Identifier: BSD-3-Clause
// QUIC over real sockets: kinds of addresses, hostile datagrams, and peers that are gone.
#include "messages/types/random_stream.hpp"
#include "tests/support/quic_pair.hpp"
#include "tests/support/skip.hpp"
#include "tests/system/support/tcp_nodes.hpp"

#include <catch2/catch.hpp>

#include <unistd.h>

namespace quic_listener_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::transport;
using namespace std::chrono_literals;

namespace {

/// A UDP socket on loopback that never answers.
class mute_socket {
public:
  mute_socket() {
    auto size = socket_address::capacity;
    REQUIRE(::bind(socket_, local_.data(), local_.size()) == 0);
    REQUIRE(::getsockname(socket_, local_.data(), &size) == 0);
  }
  mute_socket(const mute_socket&) = delete;
  mute_socket& operator=(const mute_socket&) = delete;
  ~mute_socket() { ::close(socket_); }

  multiaddr address() const { return to_multiaddr(local_.endpoint(transport_kind::quic)); }
  void send(const multiaddr& to, byte_view datagram) const {
    const socket_address target{to_endpoint(to).value()};
    ::sendto(socket_, datagram.data(), datagram.size(), 0, target.data(), target.size());
  }

private:
  int socket_ = ::socket(AF_INET, SOCK_DGRAM, 0);
  socket_address local_{ip_endpoint{false, {127, 0, 0, 1}, 0, {}}};
};

std::size_t ups(started_nodes& started, std::size_t i) {
  return started.observers[i]->log.with([](const network_record& log) { return log.ups.size(); });
}

void move_data(started_nodes& started, std::size_t from, std::size_t to) {
  lane_server server;
  started.harness.node(to).mount(server.offer({"/sink"}));
  const auto lane = started.open(started.connect(from, to).dialler, {"/sink"}, make_lane_log());
  REQUIRE(lane);
  lane->write(chunk::copy_of(pattern(0, 1'000'000)));
  REQUIRE(wait_for([&] { return server.count() == 1; }));
  CHECK(started.wait_received(server.at(0), 1'000'000));
}

} // namespace

TEST_CASE("quic listener: a wildcard answers from the address that was dialled",
          "[system][transport][quic]") {
  const auto [wildcard, host] = GENERATE(table<std::string, std::string>(
    {{"/ip4/0.0.0.0", "/ip4/127.0.0.9"}, {"/ip6/::", "/ip6/::1"}, {"/ip6/::", "/ip4/127.0.0.9"}}));
  tcp_nodes nodes{[](network_options& options) { options.dual_stack = true; }};
  started_nodes started{nodes};
  if (wildcard == "/ip6/::" && !nodes.node(2).listen(*multiaddr::parse("/ip6/::1/tcp/0")))
    return report_skip("this machine has no IPv6");
  const auto bound = nodes.node(1).listen(*multiaddr::parse(wildcard + "/udp/0/quic-v1")).value();
  started.addresses[1] =
    *multiaddr::parse(host + "/udp/" + *bound.value_of(multiaddr_code::udp) + "/quic-v1");
  move_data(started, 0, 1);
}

TEST_CASE("quic listener: forged and malformed datagrams cost no connection, and keep nobody out",
          "[system][transport][quic]") {
  tcp_nodes nodes{[](network_options& options) { options.admission.per_host = {1, 1, 16}; },
                  transport_kind::quic};
  started_nodes started{nodes};
  const mute_socket forger;
  quic_node a{1};
  quic_node b{2};
  random_stream rng{1};
  for (int i = 0; i < 300; ++i) {
    quic_pair pair{a, b};
    pair.dialler.session.send(pair.now);
    auto datagram = pair.dialler.outbox.at(0);
    forger.send(started.addresses[1], datagram);
    datagram[rng.below(30)] = static_cast<std::uint8_t>(rng.below(256));
    forger.send(started.addresses[1], datagram);
    forger.send(started.addresses[1], byte_view{datagram}.first(rng.below(50)));
  }
  move_data(started, 0, 1);
  CHECK(nodes.tcp(1).counters().accepted == 1);
}

TEST_CASE("quic listener: a dialler above the limits is refused at once", "[system][transport][quic]") {
  tcp_nodes nodes{[](network_options& options) { options.admission.connections_max = 1; },
                  transport_kind::quic};
  started_nodes started{nodes};
  started.connect(0, 1);
  CHECK(started.wait_failure(2, started.dial(2, {}, {started.addresses[1]})) ==
        transport_errc::connection_lost);
  CHECK(nodes.tcp(1).counters().ended[static_cast<std::size_t>(transport_errc::too_many_connections)] == 1);
}

TEST_CASE("quic listener: if UDP is blocked, TCP is dialled after one step", "[system][transport][quic]") {
  const std::array<mute_socket, 8> blocked;
  tcp_nodes nodes;
  started_nodes started{nodes};
  std::vector<multiaddr> addresses;
  for (const auto& each : blocked)
    addresses.push_back(each.address());
  addresses.push_back(started.addresses[1]);
  started.dial(0, nodes.node(1).self(), addresses);
  REQUIRE(wait_for([&] { return ups(started, 0) == 1; }));
  // The first address of QUIC, and a step later the second one together with that of TCP.
  CHECK(nodes.tcp(0).counters().dialled == 3);
}

} // namespace quic_listener_test

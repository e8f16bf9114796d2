// SPDX-License-Identifier: BSD-3-Clause
// Dials with several addresses, over real sockets. A silent address accepts connections but sends nothing,
// like the port of a dead container or a proxy without a server.
#include "tests/system/support/tcp_nodes.hpp"
#include "tests/system/support/wire_peer.hpp"
#include "transport/address/endpoint.hpp"
#include "transport/multistream/message.hpp"

#include <catch2/catch.hpp>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

namespace dialling_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::transport;

namespace {

/// Listens on all addresses of 127.0.0.0/8 and never accepts.
class silent_host {
public:
  silent_host() : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    socklen_t size = sizeof address;
    REQUIRE(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), size) == 0);
    REQUIRE(::listen(socket_, 64) == 0);
    REQUIRE(::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
  }
  silent_host(const silent_host&) = delete;
  silent_host& operator=(const silent_host&) = delete;
  ~silent_host() { ::close(socket_); }

  std::vector<multiaddr> addresses(int count) const {
    std::vector<multiaddr> all;
    for (int i = 1; i <= count; ++i)
      all.push_back(*multiaddr::parse("/ip4/127.0.0." + std::to_string(i) + "/tcp/" + std::to_string(port_)));
    return all;
  }

private:
  int socket_;
  std::uint16_t port_ = 0;
};

std::size_t ups(started_nodes& started, std::size_t i) {
  return started.observers[i]->log.with([](const network_record& log) { return log.ups.size(); });
}

} // namespace

TEST_CASE("tcp network: a dial to a silent address ends in time", "[system][transport][tcp]") {
  const silent_host silent;
  tcp_nodes nodes{[](network_options& options) { options.address_timeout = std::chrono::milliseconds{300}; }};
  started_nodes started{nodes};
  const auto dial = started.dial(0, std::nullopt, silent.addresses(2));
  CHECK(started.wait_failure(0, dial) == transport_errc::dial_timeout);
  CHECK(nodes.tcp(0).counters().dialled == 2);
}

TEST_CASE("tcp network: a dial reaches an address after any number of silent ones",
          "[system][transport][tcp]") {
  const silent_host silent;
  tcp_nodes nodes;
  started_nodes started{nodes};
  auto addresses = silent.addresses(12);
  addresses.push_back(started.addresses[1]);
  started.dial(0, nodes.tcp(1).self(), addresses);
  REQUIRE(wait_for([&] { return ups(started, 0) == 1; }));
  // The other attempts are cancelled as well, long before their time limit.
  const auto given_up = [&] {
    return nodes.tcp(0).counters().ended[static_cast<std::size_t>(transport_errc::superseded)];
  };
  CHECK(wait_for([&] { return given_up() == 12; }));
  CHECK(started.observers[0]->log.with([](const network_record& log) { return log.failures.empty(); }));
}

TEST_CASE("tcp network: dials to silent addresses do not delay other dials", "[system][transport][tcp]") {
  const silent_host silent;
  tcp_nodes nodes{[](network_options& options) {
    options.admission.outbound_handshakes_max = 2;
    options.address_timeout = std::chrono::milliseconds{300};
  }};
  started_nodes started{nodes};
  for (int i = 0; i < 4; ++i)
    started.dial(0, std::nullopt, silent.addresses(8));
  started.dial(0, nodes.tcp(1).self(), {started.addresses[1]});
  REQUIRE(wait_for([&] { return ups(started, 0) == 1; }));
  CHECK(started.observers[0]->log.with([](const network_record& log) { return log.failures.empty(); }));
}

TEST_CASE("tcp network: an address that answers is given time before the next one is tried",
          "[system][transport][tcp]") {
  tcp_nodes nodes;
  started_nodes started{nodes};
  started.dial(0, nodes.tcp(1).self(),
               {started.addresses[1], started.addresses[1].with_peer(nodes.tcp(1).self())});
  REQUIRE(wait_for([&] { return ups(started, 0) == 1; }));
  CHECK(nodes.tcp(0).counters().dialled == 1);
}

TEST_CASE("tcp network: a name that leads back to this node may lead elsewhere later",
          "[system][transport][tcp]") {
  tcp_nodes nodes;
  started_nodes started{nodes};
  const auto port = std::to_string(to_endpoint(started.addresses[0])->port);
  const auto by_name = started.dial(0, std::nullopt, {*multiaddr::parse("/dns4/localhost/tcp/" + port)});
  CHECK(started.wait_failure(0, by_name) == transport_errc::dial_failed);
  const auto by_address = started.dial(0, std::nullopt, {started.addresses[0]});
  CHECK(started.wait_failure(0, by_address) == transport_errc::self_dial);
}

TEST_CASE("tcp network: a listener sends its header before the dialler sends anything",
          "[system][transport][tcp]") {
  tcp_nodes nodes;
  started_nodes started{nodes};
  wire_peer peer{started.addresses[0]};
  bytes header;
  multistream::append_message(header, multistream::header_text);
  CHECK(peer.hear_raw(header.size()) == header);
  wire_peer other{started.addresses[0]};
  REQUIRE(other.upgrade());
  other.send_frame(yamux::frame_type::window_update, yamux::flag::syn, 1, 0);
  std::optional<yamux::header> frame;
  do
    frame = other.next_frame();
  while (frame && (frame->stream != 1 || frame->type != yamux::frame_type::data));
  REQUIRE(frame);
  CHECK(frame->length == header.size());
}

TEST_CASE("tcp network: can stop in any phase of a dial", "[system][transport][tcp]") {
  const silent_host silent;
  for (int i = 0; i < 20; ++i) {
    tcp_nodes nodes;
    started_nodes started{nodes};
    auto addresses = silent.addresses(1);
    addresses.push_back(*multiaddr::parse("/dns4/localhost/tcp/1"));
    started.dial(0, std::nullopt, addresses);
    started.dial(0, nodes.tcp(1).self(), {started.addresses[1]});
    std::this_thread::sleep_for(std::chrono::microseconds{100 * i});
    nodes.tcp(0).stop();
    CHECK(ups(started, 0) ==
          started.observers[0]->log.with([](const network_record& log) { return log.downs.size(); }));
  }
}

} // namespace dialling_test

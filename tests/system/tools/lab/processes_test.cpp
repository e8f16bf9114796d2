// SPDX-License-Identifier: BSD-3-Clause
// Scenarios on worker processes. tests/lab plays those with faults.
#include "tests/system/tools/lab/lab_process.hpp"
#include "tools/lab/processes/link_proxy.hpp"
#include "tools/process/postgres_process.hpp"

#include <catch2/catch.hpp>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace processes_test {

using namespace troupe;
using namespace troupe::test;
using Catch::Matchers::Contains;
using store::unique_fd;

namespace {

sockaddr_in at_port(std::uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return at;
}

bool readable(const unique_fd& socket, int within_ms) {
  pollfd one{socket.get(), POLLIN, 0};
  return ::poll(&one, 1, within_ms) > 0;
}

/// Both ends of a connection through a proxy.
struct proxied_connection {
  unique_fd listener{::socket(AF_INET, SOCK_STREAM, 0)};
  std::unique_ptr<lab::link_proxy> proxy;
  unique_fd near{::socket(AF_INET, SOCK_STREAM, 0)};
  unique_fd far;

  proxied_connection() {
    auto at = at_port(0);
    socklen_t size = sizeof at;
    REQUIRE(::bind(listener.get(), reinterpret_cast<sockaddr*>(&at), size) == 0);
    REQUIRE(::listen(listener.get(), 1) == 0);
    REQUIRE(::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0);
    proxy = std::make_unique<lab::link_proxy>(ntohs(at.sin_port));
    REQUIRE(proxy->port() != 0);
    const auto there = at_port(proxy->port());
    REQUIRE(::connect(near.get(), reinterpret_cast<const sockaddr*>(&there), sizeof there) == 0);
    REQUIRE(readable(listener, 5'000));
    far = unique_fd{::accept(listener.get(), nullptr, nullptr)};
  }
};

} // namespace

TEST_CASE("lab link proxy: what is held back arrives afterwards, in order", "[system][lab]") {
  const proxied_connection on;
  REQUIRE(::send(on.near.get(), "a", 1, 0) == 1);
  REQUIRE(readable(on.far, 5'000));
  char got[8] = {};
  REQUIRE(::recv(on.far.get(), got, sizeof got, 0) == 1);
  on.proxy->set({.held = true});
  // What the proxy is reading at this moment may still pass.
  while (::send(on.near.get(), "b", 1, 0) == 1 && readable(on.far, 100))
    REQUIRE(::recv(on.far.get(), got, sizeof got, 0) > 0);
  REQUIRE(::send(on.near.get(), "c", 1, 0) == 1);
  on.proxy->set({});
  std::string all;
  while (!all.ends_with('c')) {
    REQUIRE(readable(on.far, 5'000));
    const auto count = ::recv(on.far.get(), got, sizeof got, 0);
    REQUIRE(count > 0);
    all.append(got, static_cast<std::size_t>(count));
  }
  REQUIRE(all == "bc");
}

TEST_CASE("lab link proxy: holds back one direction", "[system][lab]") {
  const proxied_connection on;
  on.proxy->set({.muted = true});
  char got = 0;
  for (int i = 0; i < 2; ++i) { // by the second time, the proxy has its orders
    REQUIRE(::send(on.far.get(), "a", 1, 0) == 1);
    REQUIRE(readable(on.near, 5'000));
    REQUIRE(::recv(on.near.get(), &got, 1, 0) == 1);
  }
  REQUIRE(::send(on.near.get(), "b", 1, 0) == 1);
  REQUIRE_FALSE(readable(on.far, 100));
  on.proxy->set({});
  REQUIRE(readable(on.far, 5'000));
}

TEST_CASE("lab link proxy: closes connections", "[system][lab]") {
  const proxied_connection on;
  on.proxy->close_connections();
  char got = 0;
  REQUIRE(readable(on.near, 5'000));
  REQUIRE(::recv(on.near.get(), &got, 1, 0) <= 0);
  REQUIRE(readable(on.far, 5'000));
  REQUIRE(::recv(on.far.get(), &got, 1, 0) <= 0);
}

TEST_CASE("lab database: its port stays taken during an outage", "[system][lab]") {
  postgres_process server;
  server.crash();
  const unique_fd other{::socket(AF_INET, SOCK_STREAM, 0)};
  const auto at = at_port(server.port());
  REQUIRE(::bind(other.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0);
  REQUIRE_NOTHROW(server.start());
}

TEST_CASE("lab run: worker processes refuse what they cannot play", "[system][lab]") {
  const lab_place place;
  place.write("failing.toml", failing_scenario);
  const auto got = place.lab({"run", "failing.toml", "--mode", "cluster"});
  INFO(got.output);
  REQUIRE(got.code == 2);
  REQUIRE_THAT(got.output, Contains("failing.toml: workers do not run the algorithm brb-1.0.10"));
  REQUIRE(place.results().empty());
}

TEST_CASE("lab run: worker processes leave a result folder like all others", "[system][lab]") {
  const lab_place place;
  place.write("sound.toml", sound_scenario);
  const auto got = place.lab({"run", "sound.toml", "--mode", "cluster"});
  INFO(got.output);
  REQUIRE(got.code == 0);
  for (const auto* check : {"nothing-lost", "equal-states", "runs-once", "liveness"})
    REQUIRE_THAT(got.output, Contains("  ok   " + std::string{check}));
  const auto folder = place.path() + "/" + place.results().front();
  for (const auto* file : {"results.json", "history.jsonl", "report.html"})
    REQUIRE(std::filesystem::exists(folder + "/" + file));
  const auto again = place.lab({"replay", folder});
  REQUIRE(again.code == 2);
  REQUIRE_THAT(again.output, Contains("--mode cluster --seed 1"));
}

} // namespace processes_test

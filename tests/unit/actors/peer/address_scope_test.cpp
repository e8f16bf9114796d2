// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/address_scope.hpp"

#include <catch2/catch.hpp>

namespace address_scope_test {

using namespace troupe;
using transport::ip_network;

namespace {

multiaddr at(const std::string& host) {
  return *multiaddr::parse((host.find(':') == std::string::npos ? "/ip4/" : "/ip6/") + host + "/tcp/1");
}

peer::address_scope machine_with(const char* subnet, std::vector<ip_network> local = {}) {
  return {std::move(local),
          [subnet] { return std::vector{*ip_network::parse(subnet), *ip_network::parse("127.0.0.1/8")}; }};
}

bool dials(const peer::address_scope& scope, const std::string& host) {
  return !scope.within({at(host)}).empty();
}

} // namespace

TEST_CASE("address scope: a server dials only the private networks that it is told of", "[unit][peer]") {
  const auto server = machine_with("203.0.113.2/24", {*ip_network::parse("10.8.0.0/16")});
  for (const auto* host :
       {"10.9.0.1", "172.31.0.1", "192.168.1.5", "100.64.0.1", "169.254.0.1", "fd00::1", "::ffff:10.9.0.1"})
    CHECK_FALSE(dials(server, host));
  for (const auto* host : {"10.8.3.1", "172.32.0.1", "198.51.100.7", "2001:db8::1"})
    CHECK(dials(server, host));
}

TEST_CASE("address scope: the peers that a node has met show which networks it is in", "[unit][peer]") {
  auto home = machine_with("192.168.1.5/24");
  CHECK(dials(home, "10.0.0.1"));
  home.met(at("203.0.113.2"));
  CHECK_FALSE(dials(home, "10.0.0.1"));
  CHECK_FALSE(dials(home, "192.168.2.5"));
  CHECK(dials(home, "192.168.1.6"));
  home.met(at("10.1.0.1"));
  CHECK(dials(home, "10.0.0.1"));
}

TEST_CASE("address scope: loopback is only for peers on this machine", "[unit][peer]") {
  const auto scope = machine_with("10.0.0.1/24");
  CHECK(scope.within({at("127.0.0.1")}, at("10.0.0.2")).empty());
  CHECK(scope.within({at("127.0.0.1")}, at("10.0.0.1")).size() == 1);
  CHECK(scope.within({at("10.0.0.2"), at("::1")}) == std::vector{at("10.0.0.2")});
  CHECK(scope.within({at("10.0.0.1"), at("::1")}).size() == 2);
}

TEST_CASE("address scope: networks are read in the usual spellings", "[unit][peer]") {
  CHECK(ip_network::parse("/ip4/10.0.0.0/ipcidr/8") == ip_network::parse("10.0.0.0/8").value());
  CHECK(ip_network::parse("fd00::1").value().prefix == 128);
  CHECK_FALSE(ip_network::parse("0.0.0.0/0")->contains(*transport::first_host(at("fd00::1"))));
  for (const auto* wrong :
       {"", "10.0.0.0/33", "10.0.0.0/", "10.0.0/8", "::/129", "example.org", "/ip4/10.0.0.0/tcp/8"})
    CHECK_FALSE(ip_network::parse(wrong));
}

} // namespace address_scope_test

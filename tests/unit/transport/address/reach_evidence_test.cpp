// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/peer_id_text.hpp"
#include "transport/address/reach_evidence.hpp"

#include <catch2/catch.hpp>

namespace reach_evidence_test {

using namespace troupe;
using namespace troupe::transport;
using state = reachability::state;

namespace {

multiaddr at(const std::string& host) {
  return *multiaddr::parse("/ip4/" + host + "/tcp/1");
}

struct home_node {
  reach_evidence evidence;
  link_id last;

  void link(direction dialled, const char* peer, const char* seen_at) {
    last = last.next();
    evidence.observed(last, dialled, at(peer), at(seen_at), {*ip_network::parse("192.168.1.5/24")});
  }
  state judged(const char* announced = "192.168.1.5", duration after = {}) const {
    return evidence.judge({at(announced)}, {}, time_point{} + after).is;
  }
};

} // namespace

TEST_CASE_METHOD(home_node, "reachability: only a peer from outside shows that a router lets others in",
                 "[unit][relay]") {
  CHECK(judged() == state::unknown);
  link(direction::outbound, "203.0.113.1", "198.51.100.7");
  link(direction::inbound, "192.168.1.6", "192.168.1.5");
  link(direction::inbound, "10.0.0.2", "10.0.0.1");
  CHECK(judged() == state::unreachable);
  CHECK(judged("198.51.100.7") == state::unknown);
  CHECK_FALSE(evidence.is_open_to_all({}));
  link(direction::inbound, "203.0.113.2", "198.51.100.7");
  evidence.link_down(last, {});
  CHECK(judged() == state::direct);
  CHECK(judged("192.168.1.5", reach_evidence::memory) == state::unreachable);
}

TEST_CASE_METHOD(home_node, "reachability: a few partners do not show that all can dial", "[unit][relay]") {
  const auto call_from = [&](std::size_t network, std::size_t host) {
    const auto peer = "203.0." + std::to_string(network) + '.' + std::to_string(host);
    link(direction::inbound, peer.c_str(), "198.51.100.7");
  };
  for (std::size_t host = 1; host < 20; ++host)
    call_from(0, host);
  for (std::size_t network = 1; network < 3 * reach_evidence::networks_min; ++network) {
    CHECK(evidence.is_open_to_all({}) == (network >= reach_evidence::networks_min));
    call_from(network, 1);
    evidence.link_down(last, {});
  }
  CHECK_FALSE(evidence.is_open_to_all(time_point{} + reach_evidence::memory));

  const auto relay = *parse_peer_id("12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA");
  last = last.next();
  evidence.observed(last, direction::inbound, at("203.0.113.1").with_peer(relay).with_circuit(), {}, {});
  CHECK_FALSE(evidence.is_open_to_all({}));
  evidence.link_down(last, {});
  CHECK_FALSE(evidence.is_open_to_all({}));
}

TEST_CASE_METHOD(home_node, "reachability: loopback is enough until a peer is elsewhere", "[unit][relay]") {
  link(direction::outbound, "127.0.0.1", "127.0.0.1");
  CHECK(judged("127.0.0.1") == state::unknown);
  link(direction::outbound, "192.168.1.6", "192.168.1.5");
  CHECK(judged("127.0.0.1") == state::unreachable);
  CHECK(judged() == state::unknown);
}

} // namespace reach_evidence_test

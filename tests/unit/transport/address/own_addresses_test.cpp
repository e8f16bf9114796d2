// SPDX-License-Identifier: BSD-3-Clause
#include "transport/address/own_addresses.hpp"

#include "messages/codec/overlay_codec.hpp"
#include "messages/codec/peer_record.hpp"
#include "transport/identify/observed_addresses.hpp"

#include <catch2/catch.hpp>

namespace own_addresses_test {

using namespace troupe;
using namespace troupe::transport;

namespace {

std::vector<ip_endpoint> bridges(bool v6) {
  std::vector<ip_endpoint> all;
  for (std::uint8_t number = 1; number <= 40; ++number)
    all.push_back({v6, {172, 16, number, 1}, 0, {}});
  return all;
}

} // namespace

TEST_CASE("own addresses: an interface that has carried a link comes first", "[unit][address]") {
  own_addresses own{false};
  auto interfaces = bridges(false);
  interfaces.push_back({false, {127, 0, 0, 1}, 0, {}});
  own.set_interfaces(interfaces);
  own.add_listener(*multiaddr::parse("/ip4/0.0.0.0/udp/9/quic-v1"));
  CHECK_FALSE(own.used({false, {127, 0, 0, 1}, 5, {}}));
  CHECK(own.used({false, {172, 16, 40, 1}, 5, {}}));
  CHECK_FALSE(own.used({false, {172, 16, 40, 1}, 6, {}}));
  CHECK(own.all().front().text() == "/ip4/172.16.40.1/udp/9/quic-v1");
  interfaces.erase(interfaces.end() - 2);
  CHECK(own.set_interfaces(interfaces));
  CHECK(own.all().front().text() == "/ip4/172.16.1.1/udp/9/quic-v1");
}

TEST_CASE("own addresses: those of any host fit into a record of the overlay", "[unit][address]") {
  own_addresses own{false};
  own.set_interfaces(bridges(true));
  for (const auto* listener : {"/ip6/::/udp/1/quic-v1", "/ip6/::/udp/2/quic-v1"})
    own.add_listener(*multiaddr::parse(listener));
  auto announced = own.all();
  CHECK(announced.size() == own_addresses::expanded_total_max);
  announced.insert(announced.end(), observed_limits{}.confirmed_max, own.all().front());
  CHECK(make_signed_peer_record(key_pair::generate(), ~std::uint64_t{0}, announced).size() <=
        overlay::record_size_max);
}

} // namespace own_addresses_test

// SPDX-License-Identifier: BSD-3-Clause
#include "transport/net/dials.hpp"
#include "transport/net/notice_filter.hpp"

#include <catch2/catch.hpp>

namespace dials_test {

using namespace troupe;
using namespace troupe::transport;

namespace {

multiaddr at(std::size_t port) {
  return *multiaddr::parse("/ip4/1.2.3.4/tcp/" + std::to_string(port));
}

const auto wanted =
  *multiaddr::parse("/ip4/1.2.3.4/tcp/1/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA");
const auto other =
  *multiaddr::parse("/ip4/1.2.3.4/tcp/2/p2p/12D3KooWM6CgA9iBFZmcYAHA6A2qvbAxqfkmrYiRQuz3XEsk4Ksv");

} // namespace

TEST_CASE("dials: an address is tried once, and only if it can lead to the wanted peer", "[unit][tcp]") {
  dials all{1};
  auto* dial = all.add({dial_id{1}, wanted.peer(), {}});
  dial->add({at(1), other, *multiaddr::parse("/ip4/1.2.3.4/udp/1"), at(1), at(2)});
  dial->add({at(2), at(3)});
  REQUIRE(dial->addresses.size() == 3);
}

TEST_CASE("dials: names cannot give more than addresses_max addresses", "[unit][tcp]") {
  dials all{1};
  auto* dial = all.add({dial_id{1}, std::nullopt, {}});
  for (std::size_t port = 1; port <= dial_in_progress::addresses_max + 1; ++port)
    dial->add({at(port)});
  REQUIRE(dial->addresses.size() == dial_in_progress::addresses_max);
  REQUIRE_FALSE(all.add({dial_id{2}, std::nullopt, {}}));
}

TEST_CASE("dials: the error of a peer that answered is kept", "[unit][tcp]") {
  dial_in_progress dial;
  const auto after = [&](transport_errc why) {
    dial.failed({why, {}});
    return dial.last.code;
  };
  REQUIRE(after(transport_errc::self_dial) == transport_errc::self_dial);
  REQUIRE(after(transport_errc::dial_timeout) == transport_errc::dial_timeout);
  REQUIRE(after(transport_errc::dial_failed) == transport_errc::dial_failed);
  REQUIRE(after(transport_errc::wrong_peer) == transport_errc::wrong_peer);
  REQUIRE(after(transport_errc::dial_timeout) == transport_errc::wrong_peer);
}

TEST_CASE("dials: an attempt is found by its connection and has its own time limit", "[unit][tcp]") {
  dials all{2};
  const time_point now{std::chrono::hours{1}};
  all.add({dial_id{1}, std::nullopt, {}})->trying = {{link_id{1}, transport_kind::tcp, now},
                                                     {link_id{2}, transport_kind::tcp, now + std::chrono::seconds{1}}};
  all.add({dial_id{2}, std::nullopt, {}});
  REQUIRE(all.tried_by(link_id{2})->request.id == dial_id{1});
  REQUIRE(all.overdue(now) == std::vector{link_id{1}});
  REQUIRE(all.take(dial_id{1})->trying.size() == 2);
  REQUIRE_FALSE(all.tried_by(link_id{2}));
  REQUIRE(all.ids() == std::vector{dial_id{2}});
}

TEST_CASE("dials: silent QUIC addresses delay those of TCP by one step, however many they are",
          "[unit][tcp]") {
  dial_in_progress dial;
  for (std::size_t port = 1; port <= 8; ++port)
    dial.add({*multiaddr::parse("/ip4/1.2.3.4/udp/" + std::to_string(port) + "/quic-v1")});
  dial.add({at(1), at(2), at(3)});
  std::vector<duration> tcp_starts;
  std::uint64_t attempts = 0;
  for (time_point now{}; attempts < dial.addresses.size(); now += std::chrono::milliseconds{10})
    while (auto* next = dial.next(now)) {
      dial.began(*next, link_id{++attempts}, now, std::chrono::seconds{6});
      if (next->at.kind == transport_kind::tcp)
        tcp_starts.push_back(now - time_point{});
      else if (attempts == 2)
        dial.progressed(link_id{1}, now);
    }
  constexpr auto step = dial_in_progress::silence;
  CHECK(tcp_starts == std::vector{step, 2 * step, 3 * step});
}

TEST_CASE("dials: relays and dying addresses wait until the others have had their chance", "[unit][tcp]") {
  const auto last = GENERATE(at(1), other.with_circuit());
  dials all{1};
  auto* dial = all.add({dial_id{1}, wanted.peer(), {}, {at(1)}});
  dial->add({last, at(3)});
  const time_point now{std::chrono::hours{1}};
  REQUIRE(dial->next(now)->at.port == 3);
  dial->began(*dial->next(now), link_id{1}, now, std::chrono::seconds{5});
  CHECK_FALSE(dial->next(now + dial_in_progress::silence));
  CHECK(dial->next(now + dial_in_progress::last_resort_after));
  dial->progressed(link_id{1}, now);
  CHECK_FALSE(dial->next(now + dial_in_progress::last_resort_after));
}

TEST_CASE("dials: strangers cannot fill the log with refusals", "[unit][tcp]") {
  notice_filter filter;
  for (std::size_t line = 0; line < notice_filter::lines_max; ++line) {
    REQUIRE(filter.admits(std::to_string(line), {}));
    REQUIRE_FALSE(filter.admits(std::to_string(line), {}));
  }
  CHECK_FALSE(filter.admits("another", {}));
  CHECK(filter.admits("0", time_point{} + notice_filter::period));
}

} // namespace dials_test

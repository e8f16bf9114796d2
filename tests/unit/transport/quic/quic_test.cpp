// SPDX-License-Identifier: BSD-3-Clause
#include "messages/types/random_stream.hpp"
#include "tests/support/link_probe.hpp"
#include "tests/support/quic_pair.hpp"

#include <catch2/catch.hpp>

namespace quic_test {

using namespace troupe;
using namespace troupe::transport;
using namespace std::chrono_literals;
using test::quic_pair;

namespace {

struct two_nodes {
  test::quic_node a{1}, b{2};
};

transport_errc error_of(const test::quic_end& end) {
  return end.session.error() ? end.session.error()->code : transport_errc::none;
}

bool has_given_up(quic_pair& pair) {
  pair.dialler.session.watch_peer(8s, pair.now);
  return pair.dialler.session.error().has_value();
}

/// The next datagram of the dialler, which is not delivered.
bytes intercept(quic_pair& pair) {
  pair.dialler.session.send(pair.now);
  return std::exchange(pair.dialler.outbox, {}).at(0);
}

bytes answer_of(const test::quic_node& listener, byte_view datagram, const socket_address& from,
                time_point now) {
  return std::get<bytes>(listener.context.greetings.greet(datagram, from, now));
}

} // namespace

TEST_CASE_METHOD(two_nodes, "quic: both sides learn who the other is", "[unit][quic]") {
  quic_pair pair{a, b, b.tls.key.id()};
  REQUIRE(pair.connect());
  CHECK(pair.dialler.remote == b.tls.key.id());
  CHECK(pair.listener.remote == a.tls.key.id());
}

TEST_CASE_METHOD(two_nodes, "quic: a dialler that the listener refuses never thinks it is connected",
                 "[unit][quic]") {
  quic_pair pair{a, b};
  auto expected = transport_errc::connection_lost;
  SECTION("it is not allowed") {
    pair.listener.refuses = true;
  }
  SECTION("its certificate has expired") {
    *b.tls.wall_ms = 300'000'000'000'000; // after the year 9999
    expected = transport_errc::tls_failed;
  }
  REQUIRE(pair.run_until([&] { return pair.dialler.is_closed; }));
  CHECK(error_of(pair.dialler) == expected);
  CHECK_FALSE(pair.dialler.events.has_heard);
  CHECK_FALSE(pair.listener.events.has_heard);
}

TEST_CASE_METHOD(two_nodes, "quic: a token only works from its address, and for a short time",
                 "[unit][quic]") {
  quic_pair pair{a, b};
  const auto first = intercept(pair);
  const auto retry = answer_of(b, first, a.address, pair.now);
  CHECK(retry.size() < first.size());
  pair.to_dialler(retry);
  const auto second = intercept(pair);
  const auto accepts = [&](const socket_address& from, duration later) {
    return std::holds_alternative<quic::proven_initial>(
      b.context.greetings.greet(second, from, pair.now + later));
  };
  CHECK(accepts(a.address, 1s));
  CHECK_FALSE(accepts(b.address, 1s));
  CHECK_FALSE(accepts(a.address, quic::greeter::token_lifetime + 1s));
  pair.to_dialler(answer_of(b, second, b.address, pair.now));
  CHECK(pair.dialler.session.error()); // at once, and not after a time limit
}

TEST_CASE_METHOD(two_nodes, "quic: the answer to a stranger is shorter than its datagram", "[unit][quic]") {
  random_stream rng{1};
  for (std::size_t size = 0; size < 1300; ++size) {
    bytes datagram(size);
    std::ranges::generate(datagram, [&] { return static_cast<std::uint8_t>(rng.below(256)); });
    const auto answer = answer_of(b, datagram, a.address, {});
    REQUIRE((answer.empty() || answer.size() < size));
  }
}

TEST_CASE_METHOD(two_nodes, "quic: a dialler of another version is told which one is spoken",
                 "[unit][quic]") {
  quic_pair pair{a, b};
  auto first = intercept(pair);
  first[1] = 0x0a;
  pair.to_dialler(answer_of(b, first, a.address, pair.now));
  const auto answer = answer_of(b, first, a.address, pair.now);
  REQUIRE(answer.size() > 9);
  CHECK(bytes(answer.begin() + 1, answer.begin() + 5) == bytes{0, 0, 0, 0});
  CHECK(bytes(answer.end() - 4, answer.end()) == bytes{0, 0, 0, 1});
  CHECK(error_of(pair.dialler) == transport_errc::none); // it has offered that version
}

TEST_CASE_METHOD(two_nodes, "quic: only a restart of the same node can reset a connection", "[unit][quic]") {
  quic_pair pair{a, b};
  REQUIRE(pair.connect());
  pair.run_until([] { return false; }, 200);
  pair.dialler.session.streams().write(pair.dialler.session.streams().open(), chunk::copy_of(bytes(100)));
  const auto datagram = intercept(pair);
  pair.to_dialler(answer_of(test::quic_node{3}, datagram, a.address, pair.now));
  CHECK(error_of(pair.dialler) == transport_errc::none);
  pair.to_dialler(answer_of(test::quic_node{2}, datagram, a.address, pair.now));
  CHECK(error_of(pair.dialler) == transport_errc::connection_lost);
}

TEST_CASE_METHOD(two_nodes, "quic: streams arrive whole although packets are lost and damaged",
                 "[unit][quic]") {
  random_stream rng{GENERATE(1u, 2u, 3u)};
  quic_pair pair{a, b};
  pair.network = [&](bytes& datagram) {
    if (!datagram.empty() && pair.dialler.events.has_heard && rng.below(20) == 0)
      datagram[rng.below(datagram.size())] ^= 1;
    return rng.below(10) > 0;
  };
  REQUIRE(pair.connect());
  auto& ours = pair.dialler.session.streams();
  const auto data = test::pattern(0, 3 * initial_window);
  const std::array ids{ours.open(), ours.open(), ours.open()};
  for (const auto id : ids) {
    for (byte_view rest = data; !rest.empty();) {
      const auto piece =
        rest.first(std::min<std::size_t>(rest.size(), 1 + rng.below(id == ids[0] ? 200 : 70'000)));
      REQUIRE(ours.write(id, chunk::copy_of(piece)));
      rest = rest.subspan(piece.size());
    }
    ours.finish(id);
  }
  REQUIRE(pair.run_until(
    [&] {
      for (const auto id : ids)
        pair.listener.session.streams().grant(id, SIZE_MAX, pair.now);
      return !pair.dialler.session.has_unacknowledged();
    },
    100'000));
  for (const auto id : ids) {
    CHECK(pair.listener.events.streams[id].received == data);
    CHECK(pair.listener.events.streams[id].finished);
    CHECK(pair.dialler.events.streams[id].sent == data.size());
  }
  CHECK(pair.dialler.sends.used() == 0);
}

TEST_CASE_METHOD(two_nodes, "quic: streams are limited, and those that end make room", "[unit][quic]") {
  quic_pair pair{a, b, {}, {.streams = {2, 3, 2}}};
  REQUIRE(pair.connect());
  auto& ours = pair.dialler.session.streams();
  for (int round = 0; round < 10; ++round) {
    const std::array ids{ours.open(), ours.open()};
    REQUIRE(ids[1] != 0);
    CHECK(ours.open() == 0);
    for (const auto id : ids)
      ours.write(id, chunk::copy_of(bytes(100'000)));
    REQUIRE(pair.run_until([&] { return pair.listener.events.streams.contains(ids[1]); }));
    ours.reset(ids[0]);
    pair.listener.session.streams().reset(ids[1]);
    pair.run_until([] { return false; }, 100);
    CHECK(pair.listener.events.streams[ids[0]].ended == transport_errc::lane_reset);
    CHECK(pair.dialler.events.streams[ids[1]].ended == transport_errc::lane_reset);
  }
  CHECK(pair.dialler.sends.used() + pair.dialler.windows.used() + pair.listener.windows.used() == 0);
}

TEST_CASE_METHOD(two_nodes, "quic: budgets limit windows and unacknowledged data", "[unit][quic]") {
  quic_pair pair{a, b, {}, {}, initial_window};
  REQUIRE(pair.connect());
  auto& ours = pair.dialler.session.streams();
  const auto id = ours.open();
  CHECK(ours.open() == 0);
  REQUIRE(pair.listener.session.streams().open() != 0); // which leaves no room for ours
  CHECK(ours.write(id, chunk::copy_of(bytes(initial_window))));
  CHECK_FALSE(ours.write(id, chunk::copy_of(bytes(1))));
  REQUIRE(pair.run_until([&] { return pair.dialler.events.streams[id].ended.has_value(); }));
  CHECK(pair.listener.events.refused == 1);
}

TEST_CASE_METHOD(two_nodes, "quic: an idle connection stays, and one that is cut ends", "[unit][quic]") {
  quic_pair pair{a, b};
  REQUIRE(pair.connect());
  const auto is_over = [&] { return has_given_up(pair); };
  pair.dialler.session.streams().probe(1s, pair.now);
  REQUIRE_FALSE(pair.run_until(is_over, 70'000));
  pair.network = [](bytes&) { return false; };
  const auto cut = pair.now;
  duration limit = 1s;
  SECTION("at a probe") {
    pair.dialler.session.streams().probe(limit, pair.now);
  }
  SECTION("with data") {
    pair.dialler.session.streams().write(pair.dialler.session.streams().open(), chunk::copy_of(bytes(1)));
    limit = 8s;
  }
  REQUIRE(pair.run_until(is_over));
  CHECK(error_of(pair.dialler) == transport_errc::keepalive_timeout);
  CHECK(pair.now - cut == limit);
}

TEST_CASE_METHOD(two_nodes, "quic: a lost ping is repeated", "[unit][quic]") {
  quic_pair pair{a, b};
  REQUIRE(pair.connect());
  pair.run_until([] { return false; }, 2'000);
  pair.dialler.session.streams().probe(2s, pair.now);
  intercept(pair);
  CHECK_FALSE(pair.run_until([&] { return has_given_up(pair); }, 10'000));
}

TEST_CASE_METHOD(two_nodes, "quic: a connection ends if its path no longer carries full packets",
                 "[unit][quic]") {
  quic_pair pair{a, b};
  REQUIRE(pair.connect());
  pair.run_until([] { return false; }, 2'000);
  pair.network = [](bytes& datagram) { return datagram.size() <= 1'250; };
  pair.dialler.session.streams().write(pair.dialler.session.streams().open(), chunk::copy_of(bytes(100'000)));
  CHECK(pair.run_until(
    [&] {
      pair.listener.session.streams().probe(1min, pair.now); // small packets keep coming
      return has_given_up(pair);
    },
    9'000));
}

TEST_CASE_METHOD(two_nodes, "quic: a stream that is reset before the peer knows it frees its memory",
                 "[unit][quic]") {
  quic_pair pair{a, b};
  REQUIRE(pair.connect());
  pair.run_until([] { return false; }, 2'000);
  auto& ours = pair.dialler.session.streams();
  const auto id = ours.open();
  ours.write(id, chunk::copy_of(bytes(100)));
  intercept(pair);
  ours.reset(id);
  CHECK(pair.run_until([&] { return pair.dialler.sends.used() == 0; }, 2'000));
}

TEST_CASE_METHOD(two_nodes, "quic: a listener follows its peer to another port, but to no other host",
                 "[unit][quic]") {
  quic_pair pair{a, b};
  REQUIRE(pair.connect());
  const auto ping_of_dialler = [&] {
    pair.run_until([] { return false; }, 2'000);
    pair.dialler.session.streams().probe(1s, pair.now);
    return intercept(pair);
  };
  const auto bytes_to_port = [&](std::uint8_t host, std::uint16_t port, byte_view datagram) {
    pair.listener.sent_by_port.clear();
    pair.listener.session.receive({b.address, socket_address{ip_endpoint{false, {10, 0, 0, host}, port, {}}}},
                                  datagram, pair.now);
    for (int turn = 0; turn < 10; ++turn) {
      pair.listener.session.streams().probe(9s, pair.now += 200ms);
      pair.listener.session.send(pair.now);
    }
    pair.listener.outbox.clear();
    return pair.listener.sent_by_port[port];
  };
  auto datagram = ping_of_dialler();
  SECTION("a port that has not answered gets only challenges") {
    CHECK(bytes_to_port(3, 5000, datagram) == 0);
    datagram.back() ^= 1;
    CHECK(bytes_to_port(1, 5000, datagram) == 0);
    datagram.back() ^= 1;
    const auto challenges = bytes_to_port(1, 5000, datagram);
    CHECK(challenges > 0);
    CHECK(challenges <= 3 * datagram.size());
    CHECK(pair.listener.sent_to == a.address);
  }
  SECTION("a port that answers gets all, and a late packet does not undo that") {
    for (std::uint16_t port = 5000; port < 5003; ++port) {
      pair.map_port(port);
      pair.to_listener(ping_of_dialler());
      pair.run_until([] { return false; }, 500);
      CHECK(bytes_to_port(1, 4001, datagram) == 0);
      CHECK(pair.listener.sent_to.endpoint(transport_kind::quic).port == port);
    }
  }
}

TEST_CASE("quic: withdrawn connection ids are hidden from ngtcp2", "[unit][quic]") {
  const bytes others{0x03, 9, 0, 1, 0, 0, 0, 1, 1, 1, 0x0e, 0, 0x40, 0x18, 2, 0x18, 0x18}; // ACK and STREAM
  const auto packet_with = [&](bytes last_frame) {
    last_frame.resize(28);
    last_frame.insert(last_frame.begin(), others.begin(), others.end());
    return last_frame;
  };
  quic::frame_filter filter;
  auto withdrawal = packet_with({0x18, 20, 20, 8});
  CHECK_FALSE(filter.admit(withdrawal));
  filter.handshake_ended();
  CHECK(filter.admit(withdrawal));
  CHECK(withdrawal == packet_with({0x18, 20, 20, 8}));
  auto late = packet_with({0x18, 19, 0, 8});
  CHECK(filter.admit(late));
  CHECK(late == packet_with({0x01}));
}

} // namespace quic_test

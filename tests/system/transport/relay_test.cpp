// SPDX-License-Identifier: BSD-3-Clause
// Circuit relay between three real networks.
#include "messages/codec/uvarint.hpp"
#include "tests/system/support/tcp_nodes.hpp"
#include "transport/relay/relay_stream.hpp"

#include <catch2/catch.hpp>

#include <thread>

namespace relay_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::transport;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t relay = 0, listener = 1, dialler = 2;

/// The listener has a place at the relay, and `addresses` has its address there.
struct scene {
  explicit scene(
    const std::function<void(network_options&)>& adjust = [](auto&) {},
    transport_kind kind = transport_kind::tcp)
    : nodes{[&, index = std::size_t{0}](network_options& options) mutable {
              options.relay.serves = index == relay;
              options.relay.relays_wanted = index++ == listener ? 1 : 0;
              adjust(options);
            },
            kind} {
    at_relay = all.connect(listener, relay).dialler;
    REQUIRE(wait_for([&] { return !places().empty(); }));
    all.addresses[listener] = places().front();
    to_relay = all.connect(dialler, relay).dialler;
  }

  std::vector<multiaddr> places() { return nodes.node(listener).reachable().relayed_addresses; }
  network_counters counters() { return nodes.tcp(relay).counters(); }

  /// Sends one message of the protocol hop, and leaves the stream open.
  relay_status answer_to(const bytes& message) {
    const auto log = make_lane_log();
    bytes frame;
    append_length_prefixed(frame, message);
    all.open(to_relay, {hop_protocol_id}, log)->write(chunk::copy_of(frame));
    REQUIRE(all.wait_received(log, 5));
    const auto answer = log->with([](const lane_record& record) { return record.received; });
    const auto length = read_uvarint(answer).value();
    return decode_relay_message(relay_protocol::hop, byte_view{answer}.subspan(length.size, length.value))
      .value()
      .status;
  }
  relay_status answer_to(relay_message::type kind, std::size_t target = listener) {
    return answer_to(
      encode_relay_message(relay_protocol::hop, {.is = kind, .peer = nodes.node(target).self()}));
  }

  /// Returns the log of the listener's end.
  lane_log send(const link_ptr& on, std::size_t size) {
    nodes.node(listener).mount(server.offer({"/sink"}));
    const auto lane = all.open(on, {"/sink"}, make_lane_log());
    REQUIRE(wait_for([&] { return server.count() == 1; }));
    lane->write(chunk::copy_of(pattern(0, size)));
    return server.at(0);
  }

  lane_server server;
  tcp_nodes nodes;
  started_nodes all{nodes};
  link_ptr at_relay, to_relay;
};

} // namespace

TEST_CASE("relay: a circuit carries a link over each transport, and ends in order",
          "[system][transport][relay]") {
  const auto variant = GENERATE(0, 1, 2);
  scene with{[&](network_options& options) {
               if (variant == 1) {
                 options.security = {security_protocol::noise};
                 options.muxers = {muxer_protocol::mplex};
               }
             },
             variant == 2 ? transport_kind::quic : transport_kind::tcp};
  const auto ends = with.all.connect(dialler, listener);
  CHECK(ends.listener->is_relayed());
  CHECK(ends.listener->remote() == with.nodes.node(dialler).self());
  constexpr std::size_t size = 3'000'000;
  const auto log = with.send(ends.dialler, size);
  REQUIRE(with.all.wait_received(log, size));
  CHECK(log->with([](const lane_record& record) { return record.received == pattern(0, size); }));
  CHECK(with.counters().bytes_relayed > size);
  ends.dialler->close(transport_errc::closed_locally);
  CHECK(with.all.wait_down(listener, ends.listener->id()) == transport_errc::closed_remotely);
  CHECK(wait_for([&] { return with.counters().circuits == 0; }));
}

TEST_CASE("relay: a reservation and its circuits end with the link to the relay",
          "[system][transport][relay]") {
  scene with;
  const auto ends = with.all.connect(dialler, listener);
  with.at_relay->close(transport_errc::connection_lost);
  CHECK(with.all.wait_down(dialler, ends.dialler->id()));
  CHECK(with.all.wait_down(listener, ends.listener->id()));
  CHECK(wait_for(
    [&] { return with.places().empty() && with.counters().reservations + with.counters().circuits == 0; }));
  CHECK(with.answer_to(relay_message::type::connect) == relay_status::no_reservation);
  with.all.addresses[listener] = with.nodes.node(listener).listen_addresses().front();
  with.all.connect(relay, listener);
  CHECK(wait_for([&] { return !with.places().empty(); }));
}

TEST_CASE("relay: a reservation is renewed and keeps its idle link, and a forgotten one expires",
          "[system][transport][relay]") {
  scene with{[](network_options& options) {
    options.relay.reservation_lasts = 4s;
    options.idle_inbound = options.idle_outbound = 3s;
  }};
  REQUIRE(with.answer_to(relay_message::type::reserve) == relay_status::ok);
  CHECK(with.counters().reservations == 2);
  CHECK(with.answer_to(relay_message::type::connect, dialler) == relay_status::connection_failed);
  std::this_thread::sleep_for(5s);
  CHECK(wait_for([&] { return with.counters().reservations == 1; }));
  CHECK(with.all.connect(dialler, listener).dialler->is_relayed());
}

TEST_CASE("relay: a place whose renewal is refused stays until its end", "[system][transport][relay]") {
  scene with{[](network_options& options) { options.relay.reservation_lasts = 4s; }};
  const auto refuse = [](lane& asked, byte_view) {
    bytes frame;
    append_length_prefixed(
      frame, encode_relay_message(relay_protocol::hop, {.status = relay_status::reservation_refused}));
    asked.write(chunk::copy_of(frame));
  };
  with.nodes.node(relay).post([&] {
    with.nodes.node(relay).unmount(hop_protocol_id);
    with.nodes.node(relay).mount(with.server.offer({hop_protocol_id}, {}, {.on_bytes = refuse}));
  });
  REQUIRE(wait_for([&] { return with.server.count() == 2; })); // The node asks again after a refusal.
  CHECK_FALSE(with.places().empty());
  CHECK(wait_for([&] { return with.places().empty(); }));
}

TEST_CASE("relay: reservations and circuits have limits", "[system][transport][relay]") {
  const bool in_total = GENERATE(true, false);
  scene with{[&](network_options& options) {
    (in_total ? options.relay.reservations_max : options.relay.reservations_per_host) = 1;
    (in_total ? options.relay.circuits_max : options.relay.circuits_per_peer) = 2;
  }};
  CHECK(with.answer_to(relay_message::type::reserve) == relay_status::reservation_refused);
  const auto first = with.all.connect(dialler, listener);
  CHECK(with.answer_to(relay_message::type::connect) == relay_status::ok);
  CHECK(with.answer_to(relay_message::type::connect) == relay_status::resource_limit_exceeded);
  first.dialler->close(transport_errc::closed_locally);
  REQUIRE(wait_for([&] { return with.counters().circuits < 2; }));
  CHECK(with.answer_to(relay_message::type::connect) == relay_status::ok);
}

TEST_CASE("relay: a circuit ends at its limit of bytes or of time", "[system][transport][relay]") {
  const bool by_bytes = GENERATE(true, false);
  scene with{[&](network_options& options) {
    options.relay.circuit_bytes = by_bytes ? 100'000 : 0;
    options.relay.circuit_seconds = by_bytes ? 0 : 3;
  }};
  const auto ends = with.all.connect(dialler, listener);
  const auto log = with.send(ends.dialler, 200'000);
  CHECK(with.all.wait_down(dialler, ends.dialler->id()));
  CHECK(log->with([](const lane_record& record) { return record.received.size() < 100'000; }) == by_bytes);
}

TEST_CASE("relay: wrong messages get an answer, and silent streams are limited and ended",
          "[system][transport][relay]") {
  scene with;
  std::vector<lane_log> silent;
  do
    silent.push_back(make_lane_log());
  while (silent.size() < 2 * relay_streams_max &&
         with.all.open(with.to_relay, {hop_protocol_id}, silent.back()));
  CHECK(silent.size() == relay_streams_max + 1);
  CHECK(with.all.wait_closed(silent[relay_streams_max - 1]));
  CHECK(with.answer_to(bytes{0xff}) == relay_status::malformed_message);
  CHECK(with.answer_to(bytes(relay_message_max + 1)) == relay_status::malformed_message);
  CHECK(with.answer_to(relay_message::type::status) == relay_status::unexpected_message);
}

TEST_CASE("relay: a relayed link leads no further, and brings no circuits", "[system][transport][relay]") {
  scene with{[](network_options& options) { options.relay.serves = true; }};
  with.to_relay = with.all.connect(dialler, listener).dialler;
  CHECK(with.answer_to(relay_message::type::reserve) == relay_status::permission_denied);
  const auto accepted = with.nodes.tcp(listener).counters().accepted;
  const auto log = make_lane_log();
  with.all.open(with.to_relay, {stop_protocol_id}, log);
  CHECK(with.all.wait_closed(log));
  CHECK(with.nodes.tcp(listener).counters().accepted == accepted);
}

TEST_CASE("relay: a circuit outlives a ping that waits at the relay", "[system][transport][relay]") {
  scene with;
  const auto ends = with.all.connect(dialler, listener);
  with.nodes.node(relay).post([] { std::this_thread::sleep_for(1500ms); });
  std::this_thread::sleep_for(200ms);
  ends.dialler->probe(100ms);
  CHECK(with.all.wait_received(with.send(ends.dialler, 10), 10));
}

} // namespace relay_test

// SPDX-License-Identifier: BSD-3-Clause
// A dialling and a listening QUIC session in virtual time, without sockets. Used by tests and a fuzz target.
#pragma once

#include "tests/support/stream_recorder.hpp"
#include "tests/support/tls_pair.hpp"
#include "transport/quic/session.hpp"

#include <functional>

namespace troupe::test {

struct quic_node {
  explicit quic_node(std::uint8_t number)
    : tls(number), context(std::move(*transport::quic::credentials::make(*tls.context)), tls.key),
      address(transport::ip_endpoint{false, {10, 0, 0, number}, 4001, {}}) {}

  tls_node tls;
  transport::quic::session_context context;
  transport::socket_address address;
};

struct quic_end final : transport::quic::session_host {
  quic_end(quic_node& on, const transport::yamux::session_options& options, std::size_t budget)
    : windows(budget), sends(budget), session(on.context, *this, options, windows, sends) {}

  expected<transport::stream_events*, transport::transport_error> peer_proved(const peer_id& who) override {
    remote = who;
    if (refuses)
      return unexpected{transport::transport_error{transport::transport_errc::not_allowed, {}}};
    return &events;
  }
  void transmit(const transport::quic::udp_path& path, byte_view packets, std::size_t size) override {
    sent_to = path.remote;
    sent_by_port[path.remote.endpoint(transport::transport_kind::quic).port] += packets.size();
    for (; !packets.empty(); packets = packets.subspan(outbox.back().size()))
      outbox.push_back(to_bytes(packets.first(std::min(size, packets.size()))));
  }
  void add_route(byte_view) override {}
  void remove_route(byte_view) override {}

  bool refuses = false;
  bool is_closed = false;
  std::optional<peer_id> remote;
  stream_recorder events;
  std::vector<bytes> outbox;
  transport::socket_address sent_to;                 ///< the last packet
  std::map<std::uint16_t, std::size_t> sent_by_port; ///< bytes
  transport::byte_budget windows, sends;
  transport::quic::session session;
};

class quic_pair {
public:
  quic_pair(quic_node& dialling, quic_node& listening, std::optional<peer_id> wanted = {},
            transport::yamux::session_options limits = {}, std::size_t budget = 64u << 20)
    : options(limits), dialler(dialling, options, budget), listener(listening, options, budget),
      greetings_(listening.context.greetings), forth_{listening.address, dialling.address},
      back_{dialling.address, listening.address} {
    dialler.session.connect(back_, std::move(wanted), now);
  }

  /// Both sides send, and a millisecond later their packets arrive.
  void step() {
    send(dialler);
    send(listener);
    now += std::chrono::milliseconds{1};
    for (auto& datagram : std::exchange(dialler.outbox, {}))
      if (network(datagram))
        to_listener(datagram);
    for (auto& datagram : std::exchange(listener.outbox, {}))
      if (network(datagram))
        to_dialler(datagram);
  }
  bool run_until(const std::function<bool()>& holds, int steps = 20'000) {
    for (; steps > 0 && !holds(); --steps)
      step();
    return holds();
  }
  bool connect() {
    return run_until([this] { return dialler.events.has_heard && listener.events.has_heard; });
  }

  /// A router gives the dialler this port.
  void map_port(std::uint16_t port) {
    auto outside = back_.local.endpoint(transport::transport_kind::quic);
    outside.port = port;
    forth_.remote = transport::socket_address{outside};
  }

  void to_dialler(byte_view datagram) { dialler.session.receive(back_, datagram, now); }
  void to_listener(byte_view datagram) {
    if (!has_accepted) {
      auto greeting = greetings_.greet(datagram, forth_.remote, now);
      if (auto* answer = std::get_if<bytes>(&greeting))
        return listener.outbox.push_back(std::move(*answer));
      has_accepted = true;
      listener.session.accept(forth_, std::get<transport::quic::proven_initial>(greeting), now);
    }
    listener.session.receive(forth_, datagram, now);
  }

  transport::yamux::session_options options;
  time_point now{std::chrono::hours{1}};
  quic_end dialler, listener;
  bool has_accepted = false;
  /// May change a datagram. It is lost if this returns false.
  std::function<bool(bytes&)> network = [](bytes&) { return true; };

private:
  void send(quic_end& from) const {
    if (from.is_closed || (&from == &listener && !has_accepted))
      return;
    while (from.session.send(now)) {
    }
    from.is_closed = from.session.error().has_value();
    if (from.is_closed)
      from.session.close(from.session.error()->code, now);
  }

  const transport::quic::greeter& greetings_;
  transport::quic::udp_path forth_, back_; ///< as the listener and the dialler see the path
};

} // namespace troupe::test

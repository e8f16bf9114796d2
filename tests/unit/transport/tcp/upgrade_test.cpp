// SPDX-License-Identifier: BSD-3-Clause
// Two upgrades connected directly, without sockets: the output of one is the input of the other.
#include "transport/tcp/upgrade.hpp"

#include "tests/support/tls_pair.hpp"
#include "transport/multistream/message.hpp"

#include <catch2/catch.hpp>

#include <deque>
#include <utility>

namespace upgrade_test {

using namespace troupe;
using namespace troupe::transport;
using test::tls_node;

namespace {

struct side {
  side(tls_node& node, direction way, std::optional<peer_id> wanted = {}, bool early = true,
       std::vector<security_protocol> security = {security_protocol::tls},
       std::vector<muxer_protocol> muxers = {muxer_protocol::yamux})
    : static_key(node.key), machine({node.context.get(), &out, way, std::move(wanted), early, &static_key,
                                     std::move(security), std::move(muxers)}) {
    machine.start();
  }

  bytes said() { return std::exchange(out.outgoing, {}); }
  upgrade_phase hear(bytes data) {
    kept.push_back(std::move(data)); // the engine reads from it later
    return machine.feed(kept.back());
  }
  upgrade_phase hear(std::string_view text) {
    return hear(bytes(as_bytes(text).begin(), as_bytes(text).end()));
  }

  tls::io_buffers out;
  noise::identity static_key;
  upgrade machine;
  std::deque<bytes> kept;
};

struct fixture {
  tls_node ours{1};
  tls_node theirs{2};
};

bool alive(const side& one) {
  return one.machine.phase() != upgrade_phase::done && one.machine.phase() != upgrade_phase::failed;
}

void carry(side& from, side& to, std::size_t slice) {
  const auto said = from.said();
  for (std::size_t at = 0; at < said.size() && alive(to); at += slice)
    to.hear(bytes(said.begin() + static_cast<std::ptrdiff_t>(at),
                  said.begin() + static_cast<std::ptrdiff_t>(std::min(at + slice, said.size()))));
}

void run(side& dialer, side& listener, std::size_t slice = SIZE_MAX / 2) {
  for (int round = 0; round < 20 && (alive(dialer) || alive(listener)); ++round) {
    carry(dialer, listener, slice);
    carry(listener, dialer, slice);
  }
}

std::string message(std::string_view text) {
  return std::string(1, static_cast<char>(text.size() + 1)) + std::string{text} + '\n';
}

const std::string header = message("/multistream/1.0.0");

} // namespace

TEST_CASE("upgrade: both sides agree on yamux and authenticate each other", "[unit][tcp]") {
  for (const bool dialer_early : {true, false})
    for (const bool listener_early : {true, false})
      for (const std::size_t slice : {std::size_t{1}, std::size_t{100'000}}) {
        fixture f;
        side dialer{f.ours, direction::outbound, f.theirs.key.id(), dialer_early};
        side listener{f.theirs, direction::inbound, {}, listener_early};
        run(dialer, listener, slice);
        INFO(dialer_early << listener_early << slice);
        REQUIRE(dialer.machine.phase() == upgrade_phase::done);
        REQUIRE(listener.machine.phase() == upgrade_phase::done);
        const auto engine = listener.machine.take_engine();
        REQUIRE(engine->remote() == f.ours.key.id());
        REQUIRE((engine->negotiated() == yamux_protocol) == (dialer_early && listener_early));
        REQUIRE(dialer.machine.take_engine()->remote() == f.theirs.key.id());
      }
}

TEST_CASE("upgrade: a hello that was made ahead is sent only if TLS is agreed", "[unit][tcp]") {
  const auto spoken = GENERATE(security_protocol::tls, security_protocol::noise);
  fixture f;
  side dialer{f.ours, direction::outbound, {}, true, {security_protocol::tls, security_protocol::noise}};
  side listener{f.theirs, direction::inbound, {}, true, {spoken}};
  listener.hear(dialer.said());
  dialer.machine.work_ahead();
  REQUIRE(dialer.said().empty());
  run(dialer, listener);
  REQUIRE(dialer.machine.phase() == upgrade_phase::done);
  REQUIRE(listener.machine.phase() == upgrade_phase::done);
}

TEST_CASE("upgrade: the dialer refuses another peer than the wanted one", "[unit][tcp]") {
  fixture f;
  side dialer{f.ours, direction::outbound, test::tls_host(9).id()};
  side listener{f.theirs, direction::inbound};
  run(dialer, listener);
  REQUIRE(dialer.machine.phase() == upgrade_phase::failed);
  REQUIRE(dialer.machine.error().code == transport_errc::wrong_peer);
  REQUIRE(listener.machine.phase() == upgrade_phase::failed);
}

TEST_CASE("upgrade: a peer without our security protocol is distinguished from an invalid one",
          "[unit][tcp]") {
  fixture f;
  side refused{f.ours, direction::outbound};
  REQUIRE(refused.hear(header + message("na")) == upgrade_phase::failed);
  REQUIRE(refused.machine.error().code == transport_errc::negotiation_failed);
  REQUIRE(refused.machine.error().detail.find("/tls/1.0.0") != std::string::npos);
  side babble{f.ours, direction::inbound};
  REQUIRE(babble.hear(message("GET / HTTP/1.1")) == upgrade_phase::failed);
  REQUIRE(babble.machine.error().code == transport_errc::negotiation_malformed);
}

TEST_CASE("upgrade: a listener sends its header first, and continues after an unknown proposal",
          "[unit][tcp]") {
  fixture f;
  side listener{f.theirs, direction::inbound};
  REQUIRE(as_text(listener.said()) == header);
  REQUIRE(listener.hear(header + message("/noise")) == upgrade_phase::security);
  REQUIRE(as_text(listener.said()) == message("na"));
  REQUIRE(listener.hear(message("/tls/1.0.0")) == upgrade_phase::handshake);
}

TEST_CASE("upgrade: invalid TLS data ends it", "[unit][tcp]") {
  fixture f;
  side listener{f.theirs, direction::inbound};
  REQUIRE(listener.hear(header + message("/tls/1.0.0") + std::string(64, 'x')) == upgrade_phase::failed);
  REQUIRE(listener.machine.error().code == transport_errc::tls_failed);
}

TEST_CASE("upgrade: data inside TLS before a muxer is agreed is checked", "[unit][tcp]") {
  fixture f;
  side listener{f.theirs, direction::inbound};
  tls::io_buffers out;
  tls::engine client{*f.ours.context, tls::engine::role::client, {}, {}, out};
  listener.hear(header + message("/tls/1.0.0"));
  listener.said();
  std::deque<bytes> kept;
  for (int round = 0; round < 4 && client.handshake() != tls::handshake_state::done; ++round) {
    listener.hear(std::exchange(out.outgoing, {}));
    client.feed(kept.emplace_back(listener.said()));
  }
  listener.hear(std::exchange(out.outgoing, {}));
  REQUIRE(listener.machine.phase() == upgrade_phase::muxer);
  SECTION("the listener greets first") {
    bytes heard(header.size());
    client.feed(kept.emplace_back(listener.said()));
    REQUIRE(client.read(heard) == heard.size());
    REQUIRE(as_text(heard) == header);
  }
  SECTION("no multistream") {
    client.write(bytes(40, 0xff));
    REQUIRE(listener.hear(std::exchange(out.outgoing, {})) == upgrade_phase::failed);
    REQUIRE(listener.machine.error().code == transport_errc::negotiation_malformed);
  }
  SECTION("nothing, as it leaves") {
    client.shutdown();
    REQUIRE(listener.hear(std::exchange(out.outgoing, {})) == upgrade_phase::failed);
    REQUIRE(listener.machine.error().code == transport_errc::closed_remotely);
  }
}

TEST_CASE("upgrade: the dialler's order decides, and the error says what is not in common", "[unit][tcp]") {
  using enum security_protocol;
  using enum muxer_protocol;
  fixture f;
  const auto both = [&](std::vector<security_protocol> security, std::vector<muxer_protocol> muxers) {
    side dialer{f.ours, direction::outbound, {}, true, {tls, noise}, {mplex, yamux}};
    side listener{f.theirs, direction::inbound, {}, true, std::move(security), std::move(muxers)};
    run(dialer, listener);
    REQUIRE(listener.machine.phase() == upgrade_phase::done);
    REQUIRE(dialer.machine.muxer() == listener.machine.muxer());
    return std::pair{dynamic_cast<transport::tls::engine*>(dialer.machine.take_engine().get()) ? tls : noise,
                     dialer.machine.muxer()};
  };
  CHECK(both({noise, tls}, {yamux, mplex}) == std::pair{tls, mplex});
  CHECK(both({noise}, {yamux}) == std::pair{noise, yamux});

  side dialer{f.ours, direction::outbound, {}, true, {noise}, {yamux}};
  side listener{f.theirs, direction::inbound, {}, true, {noise}, {mplex}};
  run(dialer, listener);
  CHECK(dialer.machine.error().code == transport_errc::negotiation_failed);
  CHECK(dialer.machine.error().detail == "no muxer in common: the peer does not speak /yamux/1.0.0");
}

} // namespace upgrade_test

// SPDX-License-Identifier: BSD-3-Clause
// Runs the link contract over every kind of connection.
#include "tests/system/support/tcp_nodes.hpp"

#include <catch2/catch.hpp>

namespace socket_contract_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::transport;

namespace {

void run_contract(transport_kind kind, const std::function<void(network_options&)>& adjust) {
  for (const auto& one : link_contract()) {
    DYNAMIC_SECTION(one.name) {
      tcp_nodes nodes{[&](network_options& options) {
                        options.identify.push_delay = std::chrono::milliseconds{20};
                        adjust(options);
                      },
                      kind};
      one.run(nodes);
    }
  }
}

void run_over_tcp(security_protocol security, muxer_protocol muxer) {
  const bool early_muxers = GENERATE(true, false);
  CAPTURE(early_muxers);
  run_contract(transport_kind::tcp, [&](network_options& options) {
    options.security = {security};
    options.muxers = {muxer};
    options.early_muxers = early_muxers;
  });
}

} // namespace

TEST_CASE("link contract: TLS and yamux", "[system][transport][contract]") {
  run_over_tcp(security_protocol::tls, muxer_protocol::yamux);
}

TEST_CASE("link contract: TLS and mplex", "[system][transport][contract]") {
  run_over_tcp(security_protocol::tls, muxer_protocol::mplex);
}

TEST_CASE("link contract: Noise and yamux", "[system][transport][contract]") {
  run_over_tcp(security_protocol::noise, muxer_protocol::yamux);
}

TEST_CASE("link contract: Noise and mplex", "[system][transport][contract]") {
  run_over_tcp(security_protocol::noise, muxer_protocol::mplex);
}

TEST_CASE("link contract: QUIC", "[system][transport][contract]") {
  const bool udp_offload = GENERATE(true, false);
  CAPTURE(udp_offload);
  run_contract(transport_kind::quic, [&](network_options& options) { options.udp_offload = udp_offload; });
}

} // namespace socket_contract_test

// SPDX-License-Identifier: BSD-3-Clause
// Who may connect, over each kind of connection.
#include "tests/system/support/tcp_nodes.hpp"

#include <catch2/catch.hpp>

namespace access_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::transport;

TEST_CASE("access: a refused peer gets no link in either direction, and loses the one it has",
          "[system][transport]") {
  const auto [kind, security] =
    GENERATE(table<transport_kind, security_protocol>({{transport_kind::tcp, security_protocol::tls},
                                                       {transport_kind::tcp, security_protocol::noise},
                                                       {transport_kind::quic, security_protocol::tls}}));
  test::guarded<std::optional<peer_id>> refused;
  tcp_nodes nodes{[&refused, security = security](network_options& options) {
                    options.security = {security};
                    options.may_connect = [&refused](const peer_id& who, const multiaddr&) {
                      return refused.with([&](const auto& one) { return one != who; });
                    };
                  },
                  kind};
  started_nodes started{nodes};
  const auto unwanted = started.connect(0, 1).listener;
  started.connect(2, 1);
  refused.with([&](auto& one) { one = nodes.node(0).self(); });
  nodes.tcp(1).check_links();
  CHECK(started.wait_down(1, unwanted->id()) == transport_errc::not_allowed);

  CHECK(started.wait_failure(0, started.dial(0, {}, {started.addresses[1]})).has_value());
  CHECK(started.wait_failure(1, started.dial(1, {}, {started.addresses[0]})) == transport_errc::not_allowed);
  CHECK(started.wait_failure(1, started.dial(1, nodes.node(0).self(), {started.addresses[0]})) ==
        transport_errc::not_allowed);
  const auto counters = nodes.tcp(1).counters();
  CHECK(counters.dialled == 1); // a peer that is known to be refused is not even dialled
  CHECK(counters.links == 2);
  CHECK(counters.links_open == 1);
}

} // namespace access_test

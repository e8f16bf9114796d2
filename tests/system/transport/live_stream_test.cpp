// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/pause.hpp"
#include "transport/http/http_server.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <catch2/catch.hpp>

namespace live_stream_test {

using namespace troupe;
using namespace std::chrono_literals;
using boost::asio::ip::tcp;

TEST_CASE("http: a slow reader of a live stream stays until it stops reading", "[system][http]") {
  const auto counters = std::make_shared<transport::http_counters>();
  const auto serve = [](const http_request&, const http_reply& reply) {
    reply({.content_type = "text/event-stream",
           .stream = whole_body(std::string(8U << 20U, 'x')),
           .is_live = true});
  };
  const auto server =
    transport::http_server::listen("127.0.0.1", 0, serve, {.event_reader_time = 3s}, counters).value();
  boost::asio::io_context io;
  tcp::socket reader{io, tcp::v4()};
  reader.set_option(tcp::socket::receive_buffer_size{1'024});
  reader.connect({boost::asio::ip::address_v4::loopback(), server->port()});
  reader.send(boost::asio::buffer(std::string_view{"GET / HTTP/1.0\r\n\r\n"}));
  std::array<char, 256> piece{};
  for (int reads = 0; reads < 45; ++reads, pause(100ms))
    reader.receive(boost::asio::buffer(piece));
  CHECK(counters->slow_readers == 0);
  for (int looks = 0; looks < 600 && counters->slow_readers == 0; ++looks)
    pause(100ms);
  CHECK(counters->slow_readers == 1);
}

} // namespace live_stream_test

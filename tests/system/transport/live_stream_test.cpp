// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/pause.hpp"
#include "transport/http/http_server.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <catch2/catch.hpp>

#include <linux/filter.h>

namespace live_stream_test {

using namespace troupe;
using namespace std::chrono_literals;
using boost::asio::ip::tcp;

/// A stream that sends one piece, and then stays open without sending anything more.
class one_piece final : public http_body {
public:
  explicit one_piece(std::size_t size) : size_(size) {}
  void next(taker take) override {
    if (size_ > 0)
      take(std::string(std::exchange(size_, 0), 'x'));
  }

private:
  std::size_t size_;
};

/// A server that sends `size` bytes in a live stream, and a connected client with a small receive buffer.
struct live_stream {
  live_stream(bool is_web_socket, std::size_t size, const transport::http_limits& limits) {
    const auto serve = [=](const http_request&, const http_reply& reply) {
      http_response answer{
        .content_type = "text/event-stream", .stream = std::make_shared<one_piece>(size), .is_live = true};
      if (is_web_socket)
        answer.receive = [](std::string_view) { return true; };
      reply(std::move(answer));
    };
    server = transport::http_server::listen("127.0.0.1", 0, serve, limits, counters).value();
    client.set_option(tcp::socket::receive_buffer_size{1'024});
    client.connect({boost::asio::ip::address_v4::loopback(), server->port()});
    const std::string_view request =
      is_web_socket ? "GET / HTTP/1.1\r\nHost: here\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
                    : "GET / HTTP/1.0\r\n\r\n";
    client.send(boost::asio::buffer(request));
    REQUIRE_THAT(read(), Catch::StartsWith(is_web_socket ? "HTTP/1.1 101" : "HTTP/1.1 200"));
  }

  std::string read() {
    std::array<char, 256> piece{};
    return {piece.data(), client.receive(boost::asio::buffer(piece))};
  }

  void require_open() const {
    REQUIRE(counters->connections_open == 1);
    REQUIRE(counters->slow_readers == 0);
  }

  void await_disconnection() const {
    for (int looks = 0; looks < 600 && counters->connections_open > 0; ++looks)
      pause(100ms);
    CHECK(counters->connections_open == 0);
    CHECK(counters->slow_readers == 1);
  }

  std::shared_ptr<transport::http_counters> counters = std::make_shared<transport::http_counters>();
  std::unique_ptr<transport::http_server> server;
  boost::asio::io_context io;
  tcp::socket client{io, tcp::v4()};
};

TEST_CASE("http: a slow reader of a live stream stays until it stops reading", "[system][http]") {
  const bool is_web_socket = GENERATE(false, true);
  CAPTURE(is_web_socket);
  live_stream stream{is_web_socket, 8U << 20U, {.event_reader_time = 3s}};
  for (int reads = 0; reads < 80; ++reads, pause(100ms)) // This takes more than twice the limit.
    stream.read();
  stream.require_open();
  stream.await_disconnection();
}

TEST_CASE("http: a live stream ends if its client leaves a few bytes unread", "[system][http]") {
  const bool is_web_socket = GENERATE(false, true);
  CAPTURE(is_web_socket);
  // All 8,000 bytes fit into the send buffer, so the server's write cannot time out.
  live_stream{is_web_socket, 8'000, {.event_reader_time = 1s}}.await_disconnection();
}

TEST_CASE("http: an idle live stream stays until its client vanishes", "[system][http]") {
  const bool is_web_socket = GENERATE(false, true);
  CAPTURE(is_web_socket);
  live_stream stream{is_web_socket, 0, {.event_reader_time = 1s, .comment_time = 3s}};
  pause(2'500ms);
  stream.require_open();
  sock_filter drop_packet{BPF_RET | BPF_K, 0, 0, 0};
  const sock_fprog filter{1, &drop_packet};
  REQUIRE(::setsockopt(stream.client.native_handle(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) ==
          0);
  stream.await_disconnection();
}

} // namespace live_stream_test

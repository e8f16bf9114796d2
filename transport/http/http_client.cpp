// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_client.hpp"

#include "transport/http/http_socket_asio.hpp"
#include "transport/http/request_target.hpp"
#include "transport/tcp/acceptor_asio.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http.hpp>

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <future>

namespace troupe::transport {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;

namespace {

constexpr std::size_t fetched_at_once = 1u << 20; // of an answer's body
constexpr std::size_t received_at_once = 64u << 10;
constexpr std::chrono::milliseconds cancel_looked_for_every{100};

/// One request over a connection of its own.
class fetching {
public:
  fetching(const http_address& at, std::chrono::milliseconds within, std::function<bool()> cancelled)
    : at_(at), within_(within), left_(within), cancelled_(std::move(cancelled)) {}

  expected<http_response, explained> run(const http_request& asked, const http_sink& take) {
    is_long_ = asked.body || take;
    error_code failed;
    const auto found = tcp::resolver{io_}.resolve(at_.host, std::to_string(at_.port), failed);
    if (failed)
      return unexpected(
        explained{fmt::format("{} is unknown: {} (check the name)", at_.host, failed.message())});
    for (const auto& each : found) {
      socket_.close(failed);
      failed = open_socket(socket_, each.endpoint().protocol());
      if (!failed)
        failed = await([&](auto done) { socket_.async_connect(each.endpoint(), done); });
      if (!failed || failed == asio::error::timed_out)
        break;
    }
    if (failed)
      return unexpected(why(failed));
    if (at_.is_tls) {
      const auto context = https_client_context(at_.authorities_file);
      if (!context)
        return unexpected(context.error());
      socket_.use_tls(*context, at_.host);
    }
    may_have_happened_ = asked.method != "GET" && asked.method != "HEAD";
    if (const auto sent = send(asked); !sent)
      return unexpected(sent.error());
    return receive(asked, take);
  }

private:
  using error_code = boost::system::error_code;

  /// Starts an operation and waits for its end, or for the end of the time.
  template <class Start>
  error_code await(Start start) {
    std::optional<error_code> result;
    const auto begun = std::chrono::steady_clock::now();
    start([&result](error_code ended) { result = ended; });
    io_.restart();
    const auto deadline = begun + left_;
    do
      io_.run_until(cancelled_
                      ? std::min(deadline, std::chrono::steady_clock::now() + cancel_looked_for_every)
                      : deadline);
    while (!result && cancelled_ && !cancelled_() && std::chrono::steady_clock::now() < deadline);
    if (!result) {
      error_code ignored;
      socket_.close(ignored);
      io_.restart();
      io_.run(); // the operation uses local variables, so it has to end
      return asio::error::timed_out;
    }
    if (!is_long_)
      left_ -= std::min(left_, std::chrono::steady_clock::now() - begun);
    return *result;
  }

  template <class Buffers>
  error_code write(const Buffers& what) {
    return await([&](auto done) {
      asio::async_write(socket_, what, [done](error_code result, std::size_t) { done(result); });
    });
  }

  /// A server may answer early and close. So what cannot be sent is no error: the answer tells more.
  expected<void, explained> send(const http_request& asked) {
    const bool bodiless = !asked.body && (asked.method == "GET" || asked.method == "HEAD");
    auto head =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n", asked.method, target_of(asked),
                  at_.is_tls && at_.port == 443 ? at_.text().substr(0, at_.text().rfind(':')) : at_.text());
    if (!at_.token.empty())
      head += fmt::format("Authorization: Bearer {}\r\n", at_.token);
    for (const auto& [name, value] : asked.headers)
      head += fmt::format("{}: {}\r\n", name, value);
    if (!bodiless)
      head += asked.body ? "Transfer-Encoding: chunked\r\n" : "Content-Length: 0\r\n";
    head += "\r\n";
    auto failed = write(asio::buffer(head));
    while (asked.body && !failed) {
      std::promise<expected<std::string, explained>> read;
      asked.body->next([&read](expected<std::string, explained> piece) { read.set_value(std::move(piece)); });
      const auto piece = read.get_future().get();
      if (!piece)
        return unexpected(piece.error());
      const auto size = fmt::format("{:x}\r\n", piece->size());
      failed = write(std::array{asio::buffer(size), asio::buffer(*piece), asio::buffer("\r\n", 2)});
      if (piece->empty())
        break;
    }
    if (failed == asio::error::timed_out) // This has closed the socket, so no answer can come.
      return unexpected(why(failed));
    return {};
  }

  expected<http_response, explained> receive(const http_request& asked, const http_sink& take) {
    http::response_parser<http::buffer_body> parser;
    parser.header_limit(received_at_once);
    parser.body_limit(boost::none);
    parser.skip(asked.method == "HEAD");
    boost::beast::flat_buffer buffer;
    buffer.reserve(received_at_once); // otherwise Beast reads 512 bytes at a time
    auto failed = await([&](auto done) {
      http::async_read_header(socket_, buffer, parser,
                              [done](error_code result, std::size_t) { done(result); });
    });
    if (failed)
      return unexpected(why(failed));
    auto answer = head_of(parser.get());
    const bool passes = take && (answer.status == 200 || answer.status == 206);
    std::string piece;
    while (!parser.is_done()) {
      piece.resize(fetched_at_once);
      auto& body = parser.get().body();
      body = {piece.data(), piece.size(), true};
      failed = await([&](auto done) {
        http::async_read_some(socket_, buffer, parser,
                              [done](error_code result, std::size_t) { done(result); });
      });
      const auto got = std::string_view{piece}.substr(0, piece.size() - body.size);
      if (passes && !got.empty())
        if (const auto taken = take(answer, got); !taken)
          return unexpected(taken.error());
      if (failed && failed != http::error::need_buffer)
        return unexpected(why(failed));
      if (!passes) {
        if (answer.body.size() + got.size() > fetched_bytes_max)
          return unexpected(why(http::error::body_limit));
        answer.body += got;
      }
    }
    return answer;
  }

  explained why(error_code failed) const {
    const auto at = at_.text();
    if (!socket_.handshake_error().empty())
      return {fmt::format("TLS with {} has failed: {}", at, socket_.handshake_error())};
    if (failed == asio::error::connection_refused)
      return {
        fmt::format("nothing listens on {}: start a node with `troupe node`, or give the address that it "
                    "printed with --api",
                    at)};
    // Whoever repeats a request that has had its effect may get that effect twice.
    const auto advice = [this](const char* usual) {
      return may_have_happened_ ? " (the request may have happened)" : usual;
    };
    if (failed == asio::error::timed_out)
      return {fmt::format("{} has not answered within {} ms: check that it is a troupe node{}", at,
                          within_.count(), advice(", or try again"))};
    if (failed == http::error::body_limit)
      return {
        fmt::format("the answer of {} has more than {} MiB: ask for less", at, fetched_bytes_max >> 20)};
    if (failed == http::error::end_of_stream || failed == http::error::partial_message ||
        failed == asio::error::connection_reset || failed == asio::error::broken_pipe)
      return {fmt::format("{} has ended the connection: check that the node still runs{}", at,
                          advice(", and try again"))};
    return {fmt::format("no valid answer from {}: {} (check that it is the API of a troupe node){}", at,
                        failed.message(), advice(""))};
  }

  static http_response head_of(const http::response<http::buffer_body>& from) {
    http_response answer;
    answer.status = from.result_int();
    answer.content_type = std::string{from[http::field::content_type]};
    for (const auto& field : from) {
      std::string name{field.name_string()};
      for (char& each : name)
        each = each >= 'A' && each <= 'Z' ? static_cast<char>(each + ('a' - 'A')) : each;
      answer.headers.emplace_back(std::move(name), std::string{field.value()});
    }
    return answer;
  }

  const http_address& at_;
  const std::chrono::milliseconds within_;
  std::chrono::steady_clock::duration left_;
  const std::function<bool()> cancelled_;
  bool is_long_ = false; ///< the time limit is for each step
  bool may_have_happened_ = false; ///< a request that changes something is on its way
  asio::io_context io_{1};
  http_socket socket_{tcp::socket{io_}};
};

} // namespace

std::string http_address::text() const {
  return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port)
                                             : fmt::format("[{}]:{}", host, port);
}

bool http_address::loopback() const {
  const bool ip4 = host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || host == "::1" || (ip4 && host.starts_with("127."));
}

expected<http_address, explained> parse_http_address(std::string_view text) {
  const auto complaint = [&](std::string_view why) {
    return unexpected(
      explained{fmt::format("'{}' {}: write host:port, for example 127.0.0.1:4080", text, why)});
  };
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0)
    return complaint("has no port");
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return complaint("has several colons");
  const auto digits = text.substr(colon + 1);
  std::uint16_t port = 0;
  const auto [end, failed] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  if (digits.empty() || failed != std::errc{} || end != digits.data() + digits.size())
    return complaint("has a port that is not between 0 and 65535");
  return http_address{std::string{host}, port};
}

expected<http_response, explained> http_fetch(const http_address& at, const http_request& request,
                                              std::chrono::milliseconds within, const http_sink& take,
                                              const std::function<bool()>& cancelled) {
  return fetching{at, within, cancelled}.run(request, take);
}

} // namespace troupe::transport

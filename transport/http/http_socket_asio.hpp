// SPDX-License-Identifier: BSD-3-Clause
// A TCP socket that may speak TLS, as a stream for Beast. OpenSSL works directly on the descriptor, because
// Asio's own ssl::stream keeps about 70 KB of buffers for each connection. The first read or write makes the
// handshake. One thread uses a socket.
#pragma once

#include "transport/http/https_context.hpp"

#include <boost/asio/compose.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/buffers_range.hpp>

#include <optional>

struct ssl_st;

namespace troupe::transport {

/// The functions here hide those of the base class, whose other ways to read and write bypass TLS.
class http_socket : public boost::asio::ip::tcp::socket {
public:
  using plain = boost::asio::ip::tcp::socket;
  using error_code = boost::system::error_code;

  explicit http_socket(plain socket) : plain(std::move(socket)) {}
  http_socket(const http_socket&) = delete;
  http_socket& operator=(const http_socket&) = delete;

  void use_tls(const https_context& context);
  bool is_tls() const { return tls_ != nullptr; }

  std::size_t available(error_code& failed) const { return tls_ ? 0 : plain::available(failed); }
  /// Tells the peer that nothing more is sent.
  void end_sending();
  /// Returns the number of written bytes that the peer has not acknowledged yet.
  int backlog();
  /// Returns the stream offset of the first unacknowledged byte, or nullopt if all bytes are acknowledged.
  std::optional<std::uint64_t> start_of_backlog();

  /// After `would_block`, the next write must begin with the same bytes.
  template <class Buffers>
  std::size_t write_some(const Buffers& from, error_code& failed) {
    if (!tls_)
      return plain::write_some(from, failed);
    std::array<char, 16U << 10U> record; // NOLINT(*-member-init): only the copied part is read
    return write_tls({record.data(), boost::asio::buffer_copy(boost::asio::buffer(record), from)}, failed);
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& from, Handler&& handler) {
    if (!tls_)
      return plain::async_write_some(from, std::forward<Handler>(handler));
    keep_trying([this, from](error_code& failed) { return write_some(from, failed); }, handler);
  }

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& to, Handler&& handler) {
    if (!tls_)
      return plain::async_read_some(to, std::forward<Handler>(handler));
    boost::asio::mutable_buffer first;
    for (const boost::asio::mutable_buffer each : boost::beast::buffers_range_ref(to))
      first = first.size() == 0 ? each : first;
    keep_trying(
      [this, first, has_waited = false](error_code& failed) mutable {
        return read_tls(first, std::exchange(has_waited, true), failed);
      },
      handler);
  }

private:
  template <class Attempt>
  struct tls_operation {
    http_socket* socket;
    Attempt attempt;
    bool has_waited = false;

    void operator()(auto& self, error_code failed = {}) {
      const auto size = failed ? 0 : attempt(failed);
      const bool may_complete =
        std::exchange(has_waited, true); // A handler must not run within its own start.
      auto& own = *socket;
      if (failed == boost::asio::error::would_block)
        own.async_wait(own.waits_for_, std::move(self));
      else if (may_complete)
        self.complete(failed, size);
      else
        boost::asio::post(own.get_executor(), [later = std::move(self), failed, size]() mutable {
          later.complete(failed, size);
        });
    }
  };

  template <class Attempt, class Handler>
  void keep_trying(Attempt attempt, Handler& handler) {
    boost::asio::async_compose<Handler, void(error_code, std::size_t)>(
      tls_operation<Attempt>{this, std::move(attempt)}, handler, *this);
  }

  std::size_t read_tls(boost::asio::mutable_buffer to, bool has_waited, error_code& failed);
  std::size_t write_tls(boost::asio::const_buffer from, error_code& failed);
  error_code error_of(int result);

  std::unique_ptr<ssl_st, void (*)(ssl_st*)> tls_{nullptr, nullptr};
  wait_type waits_for_ = wait_read; // Set with each `would_block`.
};

} // namespace troupe::transport

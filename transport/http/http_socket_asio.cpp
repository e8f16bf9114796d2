// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_socket_asio.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

namespace troupe::transport {
namespace {

/// The descriptor is looked up each time, as its number may belong to another file once the socket is closed.
int descriptor_behind(BIO* bio) {
  return static_cast<http_socket*>(BIO_get_data(bio))->native_handle();
}

int with_retry_flags(BIO* bio, ssize_t result, int direction) {
  BIO_clear_retry_flags(bio);
  if (result < 0 && (errno == EAGAIN || errno == EINTR))
    BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
  if (result == 0)
    BIO_set_flags(bio, BIO_FLAGS_IN_EOF);
  return static_cast<int>(result);
}

/// OpenSSL's own BIO for sockets raises SIGPIPE, which would end a program that embeds a node.
const BIO_METHOD* quiet_socket_method() {
  static const auto* const method = [] {
    auto* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "http_socket");
    BIO_meth_set_read(made, [](BIO* bio, char* to, int size) {
      return with_retry_flags(
        bio, ::recv(descriptor_behind(bio), to, static_cast<std::size_t>(size), MSG_DONTWAIT),
        BIO_FLAGS_READ);
    });
    BIO_meth_set_write(made, [](BIO* bio, const char* from, int size) {
      return with_retry_flags(
        bio,
        ::send(descriptor_behind(bio), from, static_cast<std::size_t>(size), MSG_DONTWAIT | MSG_NOSIGNAL),
        BIO_FLAGS_WRITE);
    });
    BIO_meth_set_ctrl(made, [](BIO* bio, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ||
                 (command == BIO_CTRL_EOF && BIO_test_flags(bio, BIO_FLAGS_IN_EOF) != 0)
               ? 1
               : 0;
    });
    return made;
  }();
  return method;
}

} // namespace

void http_socket::use_tls(const https_context& context) {
  tls_ = {SSL_new(context.get()), SSL_free};
  auto* const bio = tls_ ? BIO_new(quiet_socket_method()) : nullptr;
  if (bio == nullptr)
    throw std::bad_alloc{};
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(tls_.get(), bio, bio);
  SSL_set_accept_state(tls_.get());
}

int http_socket::backlog() {
  int size = 0;
  return ::ioctl(native_handle(), SIOCOUTQ, &size) == 0 ? size : 0;
}

std::optional<std::uint64_t> http_socket::start_of_backlog() {
  // This struct has the layout of the kernel's tcp_info. The C library's version lacks tcpi_bytes_acked, and
  // <linux/tcp.h> cannot be included together with Asio.
  struct {
    std::array<char, 120> earlier_fields;
    std::uint64_t bytes_acked;
  } info{};
  socklen_t size = sizeof info;
  if (backlog() == 0 || ::getsockopt(native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 ||
      size != sizeof info)
    return std::nullopt;
  return info.bytes_acked;
}

void http_socket::end_sending() {
  if (tls_)
    SSL_shutdown(tls_.get());
  ::shutdown(native_handle(), SHUT_WR);
}

std::size_t http_socket::read_tls(boost::asio::mutable_buffer to, bool has_waited, error_code& failed) {
  std::size_t size = 0;
  // The next request is seldom there already, so reading before the wait would waste a system call.
  if (to.size() > 0 && !has_waited && SSL_has_pending(tls_.get()) == 0) {
    waits_for_ = wait_read;
    failed = boost::asio::error::would_block;
  } else if (to.size() > 0) {
    failed = error_of(SSL_read_ex(tls_.get(), to.data(), to.size(), &size));
  }
  return size;
}

std::size_t http_socket::write_tls(boost::asio::const_buffer from, error_code& failed) {
  std::size_t size = 0;
  failed =
    from.size() == 0 ? error_code{} : error_of(SSL_write_ex(tls_.get(), from.data(), from.size(), &size));
  return size;
}

/// SSL_get_error() is avoided, as it would blame this socket for an error that other code has left on this
/// thread.
http_socket::error_code http_socket::error_of(int result) {
  if (result == 1)
    return {};
  auto* const bio = SSL_get_rbio(tls_.get());
  const bool must_wait = SSL_want(tls_.get()) != SSL_NOTHING && BIO_should_retry(bio) != 0;
  BIO_clear_retry_flags(bio);
  waits_for_ = SSL_want_write(tls_.get()) ? wait_write : wait_read;
  if (must_wait)
    return boost::asio::error::would_block;
  const auto code = ERR_peek_last_error();
  ERR_clear_error();
  if (ERR_GET_REASON(code) == SSL_R_HTTP_REQUEST) {
    constexpr std::string_view hint =
      "HTTP/1.1 400 Bad Request\r\nContent-Length: 36\r\nConnection: close\r\n\r\n"
      R"({"error":"this port needs https://"})";
    ::send(native_handle(), hint.data(), hint.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  }
  if ((SSL_get_shutdown(tls_.get()) & SSL_RECEIVED_SHUTDOWN) != 0)
    return boost::asio::error::eof;
  SSL_set_quiet_shutdown(tls_.get(), 1); // No alert may follow a fatal error.
  return boost::asio::error::connection_reset;
}

} // namespace troupe::transport

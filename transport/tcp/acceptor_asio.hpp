// SPDX-License-Identifier: BSD-3-Clause
// A listening socket that accepts connections until it is closed. After an error it waits a moment and goes
// on, as most errors, such as too few descriptors, are temporary. Used by the peer network and the HTTP
// server, each on its own thread.
#pragma once

#include "messages/types/expected.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <functional>

namespace troupe::transport {

/// Opens a socket that programs which this process starts do not inherit. Asio's own sockets lack that flag,
/// and setting it afterwards could be too late if another thread starts a program.
boost::system::error_code open_socket(auto& socket, const boost::asio::ip::tcp& protocol) {
  const int made = ::socket(protocol.family(), SOCK_STREAM | SOCK_CLOEXEC, protocol.protocol());
  if (made < 0)
    return {errno, boost::system::system_category()};
  boost::system::error_code failed;
  socket.assign(protocol, made, failed);
  if (failed)
    ::close(made);
  return failed;
}

class acceptor {
public:
  using tcp = boost::asio::ip::tcp;

  struct options {
    bool reuse_address = true; ///< bind even if recently closed connections still use the port
    bool v6_only = false;
    /// Connections that the kernel queues until they are accepted.
    int backlog = tcp::acceptor::max_listen_connections;
    bool reuse_port =
      false; ///< The kernel spreads connections over all sockets that listen with this option.
  };

  explicit acceptor(boost::asio::io_context& context) : socket_(context), pause_(context) {}

  /// Binds and listens. Returns the address with its real port, or an explained error.
  expected<tcp::endpoint, explained> open(const tcp::endpoint& at, const options& how);
  /// Calls `taken` for every connection. The acceptor must exist until the context has stopped.
  void start(std::function<void(tcp::socket)> taken);
  void close();

private:
  void next();
  bool accept_one();

  tcp::acceptor socket_;
  tcp protocol_ = tcp::v4();
  boost::asio::steady_timer pause_;
  std::function<void(tcp::socket)> taken_;
};

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// Runs a WebSocket (RFC 6455) on a connection of the HTTP server, for an answer that has
// http_response::receive. Lives on the server's thread.
#pragma once

#include "transport/http/http_core_asio.hpp"
#include "transport/http/http_socket_asio.hpp"

#include <boost/beast/http/message.hpp>

namespace troupe::transport {

class web_socket {
public:
  /// Answers the handshake. Calls `done` once when the WebSocket has ended, unless it is cancelled.
  static std::shared_ptr<web_socket> start(std::shared_ptr<http_socket> socket,
                                           std::shared_ptr<http_core> core,
                                           const boost::beast::http::request_header<>& request,
                                           http_response response, std::function<void()> done);
  virtual ~web_socket() = default;

  enum close_code : std::uint16_t { going_away = 1'001, policy_violation = 1'008, internal_error = 1'011 };
  /// Begins the closing handshake.
  virtual void close(close_code code, std::string_view why) = 0;
  /// The caller must close the socket afterwards.
  virtual void cancel() = 0;
};

} // namespace troupe::transport

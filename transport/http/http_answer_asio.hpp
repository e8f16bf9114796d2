// SPDX-License-Identifier: BSD-3-Clause
// Sends one answer of the HTTP server: a whole one, or a stream piece by piece. It asks the stream for the
// next piece when the client has taken the last one. Lives on the server's thread.
#pragma once

#include "transport/http/http_core_asio.hpp"
#include "transport/http/http_socket_asio.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/buffers_suffix.hpp>

#include <array>
#include <optional>

namespace troupe::transport {

class http_answer : public std::enable_shared_from_this<http_answer> {
public:
  using tcp = boost::asio::ip::tcp;

  /// What is to be done with the connection after the answer.
  enum class after : std::uint8_t {
    keep,
    close,
    abort ///< the client does not have the whole answer, and must notice that
  };
  struct options {
    bool chunks; ///< the client understands chunked streams
    bool bare;   ///< without the body, as for HEAD
    bool keep;   ///< the connection, if the answer allows it
    bool is_thread_safe; ///< see listener_options
  };

  http_answer(std::shared_ptr<http_socket> socket, std::shared_ptr<http_core> core)
    : socket_(std::move(socket)), core_(std::move(core)), timer_(core_->io) {}

  /// Calls `done` once, unless it is cancelled.
  void start(http_response what, options how, std::function<void(after)> done);
  void cancel();
  /// Ends a stream although it has more pieces.
  void end_stream();

private:
  using step = void (http_answer::*)();

  /// Calls `then` after that time, unless something else is waited for by then.
  void wait(std::chrono::milliseconds time, step then);
  void write(std::string head, std::string body, std::string_view tail, step then);
  void write_rest();
  void write_piece(std::string piece, step then);
  void ask();
  void await_piece();
  void await_fetched_piece();
  void take(expected<std::string, explained> piece);
  void pause();
  void comment();
  void commented();
  void watch_reader();
  void finish() { end(after_); }
  void abort() { end(after::abort); }
  void too_slow();
  void end(after outcome);

  const std::shared_ptr<http_socket> socket_;
  const std::shared_ptr<http_core> core_;
  boost::asio::steady_timer timer_;
  std::uint64_t waits_ = 0;
  std::function<void(after)> done_; ///< null once the answer has ended
  after after_ = after::close;
  options how_{};

  std::array<std::string, 2> out_;
  boost::beast::buffers_suffix<std::array<boost::asio::const_buffer, 3>> rest_; ///< not sent yet
  step written_ = nullptr;
  bool writing_ = false;
  int unacknowledged_ = 0; ///< The bytes in the socket's buffer when the wait for the client began.

  std::string head_; ///< of a file, until its first piece is there
  std::shared_ptr<http_body> stream_;
  std::optional<std::uint64_t> left_; ///< bytes of the stream, if its size is known
  bool chunked_ = false;
  bool is_live_ = false;
  bool events_ = false;                                  ///< the stream is of server-sent events
  std::optional<expected<std::string, explained>> next_; ///< came while a comment was being sent
};

} // namespace troupe::transport

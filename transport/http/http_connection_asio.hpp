// SPDX-License-Identifier: BSD-3-Clause
// One connection of the HTTP server. It handles one request at a time: it receives the header, calls the
// handler, receives the body when the handler asks for it, and has the answer sent. Lives on the server's
// thread.
#pragma once

#include "transport/http/http_answer_asio.hpp"
#include "transport/http/placed_body_asio.hpp"
#include "transport/http/web_socket_asio.hpp"

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>

namespace troupe::transport {

class http_connection : public std::enable_shared_from_this<http_connection> {
public:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;
  using take_piece = std::function<void(expected<std::string, explained>)>;

  enum class phase : std::uint8_t {
    idle,      ///< waits for a request
    lingering, ///< has answered, and lets the client finish before it closes
    receiving, ///< the header of a request, or what is left of a body
    sending,
    answering ///< the handler works on it
  };

  http_connection(tcp::socket socket, std::shared_ptr<http_core> core);

  /// http_shared::open must count the connection already. `tls` is null for plain HTTP.
  void start(const https_context& tls);
  void close();
  /// Closes because the server ends. A client whose request may have had an effect is told so first.
  void stop();
  phase doing() const { return phase_; }
  bool is_live() const { return is_live_; }
  /// The client has stopped sending the body of its request.
  bool is_stalled() const {
    return take_ && std::chrono::steady_clock::now() - asked_at_ >= core_->limits.stalled_time;
  }

  /// The handler wants the next piece of the body of request `number`.
  void read_piece(std::uint64_t number, take_piece take);
  /// The handler allows a body of this size, without a limit on the time.
  void allow_body(std::uint64_t number, std::uint64_t bytes_max);

private:
  /// A completion handler that keeps the connection alive and does nothing once it is closed.
  template <class Handler>
  auto done(Handler handler) {
    return [self = shared_from_this(), handler = std::move(handler)](error_code failed, std::size_t bytes) {
      if (self->socket_.is_open())
        handler(failed, bytes);
    };
  }
  /// Starts the next step, which may take `limit`.
  void step(phase next, std::chrono::steady_clock::duration limit);
  void watch_deadline();
  void late();
  /// Checks a live stream regularly, and ends it if the client stops acknowledging bytes. `start` is the
  /// client's position at the previous check, and `looks_in_vain` counts the checks without progress.
  void watch_backlog(std::optional<std::uint64_t> start, int looks_in_vain);
  /// Closes in a way that tells the client that its answer is not whole.
  void abort();

  std::string_view received() const;
  void next_request();
  void read_header();
  void header_read();
  void call_handler();
  std::shared_ptr<http_body> body_of_request();
  /// Keeps the first `filled` bytes of the piece.
  void read_some(std::size_t filled = 0);
  void piece_read(error_code failed);
  void receive_in_place();
  void give_piece(expected<std::string, explained> piece);

  /// Answers an invalid request, or closes if the client is gone.
  void complain(error_code failed);
  void refuse(unsigned status, const char* why) { respond(http_error(status, why), false); }
  /// The error for a request that its handler has got, but has not answered.
  http_response unanswered(unsigned status, const std::string& why) const;
  void take_reply(http_response response);
  void respond(http_response response, bool keep);
  void answered(http_answer::after then);
  bool rest_is_small() const;
  void linger();
  void drain();

  http_socket socket_;
  std::string peer_;
  bool is_own_user_ = false;
  boost::asio::steady_timer timer_;
  boost::asio::steady_timer backlog_timer_;
  const std::shared_ptr<http_core> core_;
  phase phase_ = phase::idle;
  std::list<std::shared_ptr<http_connection>>::iterator place_; ///< in http_core::open
  std::chrono::steady_clock::time_point deadline_; ///< of the step
  bool is_timer_set_ = false;
  bool is_live_ = false;
  bool is_thread_safe_ = false; ///< The route of the current request needs no lock.

  boost::beast::flat_buffer buffer_;
  std::optional<boost::beast::http::request_parser<placed_body>> parser_;
  std::uint64_t number_ = 0; ///< of the request; changes when it is answered, so that late calls do not count
  http_request asked_;
  bool head_ = false;    ///< the method is HEAD
  bool expects_ = false; ///< the client waits for "100 Continue" before it sends the body
  bool reading_ = false; ///< a piece of the body is being received into `piece_`
  std::string piece_;
  take_piece take_;                                      ///< waits for that piece
  std::chrono::steady_clock::time_point asked_at_;       ///< when it began to wait
  std::uint64_t body_left_ = 0;                          ///< bytes that the rest of the body may have
  std::chrono::steady_clock::duration body_time_left_{}; ///< for the client to send the rest of the body
  std::chrono::steady_clock::duration piece_time_{};     ///< for each piece, and for the answer after it
  std::shared_ptr<http_answer> answer_;                  ///< being sent
  std::shared_ptr<void> held_;                           ///< See http_response::held.
  std::shared_ptr<web_socket> web_socket_;
  std::unique_ptr<http_response> delayed_; ///< See http_limits::refusal_delay.
};

} // namespace troupe::transport

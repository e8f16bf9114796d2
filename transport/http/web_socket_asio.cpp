// SPDX-License-Identifier: BSD-3-Clause
// Beast does the framing, the pings and the closing handshake. Its templates take long to compile, so only
// this file sees them.
#include "transport/http/web_socket_asio.hpp"

#include <boost/beast/websocket/stream.hpp>

namespace troupe::transport {

namespace {

namespace websocket = boost::beast::websocket;

/// Ends a connection that sends far more framing than messages. Beast handles pings, pongs and empty
/// fragments by itself, so no limit on requests would stop a flood of those.
class metered_socket {
public:
  using executor_type = http_socket::executor_type;

  metered_socket(std::shared_ptr<http_socket> socket, const boost::beast::flat_buffer& message)
    : socket_(std::move(socket)), message_(message) {}

  executor_type get_executor() { return socket_->get_executor(); }
  void count_message() { credit_ += worth_of_message(); }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& from, Handler&& handler) {
    socket_->async_write_some(from, std::forward<Handler>(handler));
  }
  template <class Buffers, class Handler>
  void async_read_some(const Buffers& to, Handler handler) {
    socket_->async_read_some(
      to, [this, inner = std::move(handler)](http_socket::error_code failed, std::size_t size) mutable {
        const auto now =
          std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch())
            .count();
        credit_ = std::min(credit_max,
                           credit_ + now - std::exchange(credited_ms_, now)); // One byte for each ms is free.
        if (credit_ + worth_of_message() < 0)
          failed = boost::asio::error::connection_aborted;
        credit_ -= static_cast<std::int64_t>(size);
        inner(failed, size);
      });
  }

  // Beast finds these two by their arguments. Neither closes the descriptor, as http_connection has to do
  // that.
  template <class Handler>
  friend void async_teardown(boost::beast::role_type, metered_socket& own, Handler&& handler) {
    boost::asio::post(own.get_executor(), boost::beast::bind_front_handler(std::forward<Handler>(handler),
                                                                           http_socket::error_code{}));
  }
  friend void beast_close_socket(metered_socket& own) { ::shutdown(own.socket_->native_handle(), SHUT_RDWR); }

private:
  static constexpr std::int64_t credit_max = 16 << 10;

  std::int64_t worth_of_message() const {
    return static_cast<std::int64_t>(message_.size() + message_.size() / 8 + 32);
  }

  std::shared_ptr<http_socket> socket_;
  const boost::beast::flat_buffer& message_; // The part of the current message that has arrived.
  std::int64_t credit_ = credit_max;
  std::int64_t credited_ms_ = 0;
};

class beast_web_socket final : public web_socket, public std::enable_shared_from_this<beast_web_socket> {
public:
  beast_web_socket(std::shared_ptr<http_socket> socket, std::shared_ptr<http_core> core,
                   http_response response, std::function<void()> done)
    : core_(std::move(core)), stream_(std::move(socket), received_), pause_(core_->io), next_ping_(core_->io),
      outgoing_(std::move(response.stream)), receive_(std::move(response.receive)), done_(std::move(done)) {}

  void accept(const boost::beast::http::request_header<>& request) {
    stream_.set_option(
      websocket::stream_base::timeout{core_->limits.request_time, websocket::stream_base::none(), false});
    stream_.read_message_max(core_->limits.body_bytes);
    stream_.set_option(websocket::stream_base::decorator{
      [](websocket::response_type& answer) { answer.set("Server", "troupe"); }});
    stream_.auto_fragment(false);
    stream_.async_accept(websocket::request_type{request}, then(&beast_web_socket::written));
    ping_later();
  }

  void close(close_code code, std::string_view why) override {
    if (done_ && !stream_.is_open())
      return end();
    receive_ = nullptr;
    if (std::exchange(outgoing_, nullptr))
      stream_.async_close(
        {static_cast<websocket::close_code>(code), why.substr(0, websocket::reason_string{}.max_size())},
        then(&beast_web_socket::end));
  }

  void cancel() override {
    done_ = nullptr;
    receive_ = nullptr;
    outgoing_ = nullptr;
    pause_.cancel();
    next_ping_.cancel();
  }

private:
  struct continuation {
    std::shared_ptr<beast_web_socket> self;
    void (beast_web_socket::*next)();

    void operator()(http_socket::error_code failed, std::size_t = 0) const {
      if (self->done_)
        failed ? self->end() : (self.get()->*next)();
    }
  };
  continuation then(void (beast_web_socket::*next)()) { return {shared_from_this(), next}; }

  void end() {
    const auto self = shared_from_this();
    const auto done = done_;
    cancel();
    done();
  }

  /// A ping keeps proxies from closing the connection, and lets TCP notice a client that has vanished.
  /// Nothing waits for the pong, which on a slow link comes only after all earlier messages.
  void ping() {
    if (outgoing_)
      stream_.async_ping({}, then(&beast_web_socket::ping_later));
  }

  void ping_later() {
    next_ping_.expires_after(core_->limits.comment_time);
    next_ping_.async_wait(then(&beast_web_socket::ping));
  }

  /// No read begins during a write. Otherwise a client that never reads could pile up answers.
  void read() {
    if (receive_ && sent_.empty() && !std::exchange(is_reading_, true))
      stream_.async_read(received_, then(&beast_web_socket::take_message));
  }

  void take_message() try {
    if (!receive_)
      return;
    const bool is_welcome = receive_({static_cast<const char*>(received_.cdata().data()), received_.size()});
    stream_.next_layer().count_message();
    received_.clear();
    if (received_.capacity() > idle_buffer_bytes)
      received_.shrink_to_fit();
    if (is_welcome)
      return read_on();
    pause_.expires_after(core_->limits.refusal_delay);
    pause_.async_wait(then(&beast_web_socket::read_on));
  } catch (const std::exception&) {
    close(internal_error, "the request has failed");
  }

  void read_on() {
    is_reading_ = false;
    read();
  }

  void write(expected<std::string, explained> message) {
    if (!message)
      return close(policy_violation, message.error().text);
    sent_ = *std::move(message);
    unsent_ = sent_;
    write_part();
  }

  /// A browser only shows whole messages to a script. On a slow link, a large one would look like a dead
  /// connection.
  void write_part() {
    constexpr std::size_t part_max = 16U << 10U;
    if (unsent_.empty() || !outgoing_)
      return written();
    auto size = std::min(unsent_.size(), part_max);
    if (const auto line_end = unsent_.rfind('\n', size - 1); line_end != std::string_view::npos)
      size = line_end + 1;
    while (size > 1 && size < unsent_.size() && (static_cast<unsigned char>(unsent_[size]) & 0xc0U) == 0x80U)
      --size; // Each message must be valid UTF-8 by itself.
    stream_.async_write(boost::asio::buffer(unsent_.data(), size), then(&beast_web_socket::write_part));
    unsent_.remove_prefix(size);
  }

  void written() {
    std::string{}.swap(sent_);
    read();
    if (outgoing_)
      outgoing_->next([core = core_, weak = weak_from_this()](expected<std::string, explained> message) {
        core->post([weak, message = std::move(message)]() mutable {
          if (const auto self = weak.lock(); self && self->outgoing_)
            self->write(std::move(message));
        });
      });
  }

  const std::shared_ptr<http_core> core_;
  boost::beast::flat_buffer received_;
  websocket::stream<metered_socket, false> stream_;
  boost::asio::steady_timer pause_;
  boost::asio::steady_timer next_ping_;
  std::shared_ptr<http_body> outgoing_; // Null once the WebSocket closes, like receive_.
  std::function<bool(std::string_view)> receive_;
  std::function<void()> done_;
  std::string sent_; // The piece that is being written.
  std::string_view unsent_;
  bool is_reading_ = false;
};

} // namespace

std::shared_ptr<web_socket> web_socket::start(std::shared_ptr<http_socket> socket,
                                              std::shared_ptr<http_core> core,
                                              const boost::beast::http::request_header<>& request,
                                              http_response response, std::function<void()> done) {
  auto started = std::make_shared<beast_web_socket>(std::move(socket), std::move(core), std::move(response),
                                                    std::move(done));
  started->accept(request);
  return started;
}

} // namespace troupe::transport

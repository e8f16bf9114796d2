// SPDX-License-Identifier: BSD-3-Clause
// Beast does the framing, the pings and the closing handshake. Its templates take long to compile, so only
// this file sees them.
#include "transport/http/web_socket_asio.hpp"

#include <boost/beast/websocket/stream.hpp>

namespace troupe::transport {

// Beast finds these two by their arguments. Neither closes the descriptor, as http_connection has to do that.
template <class Handler>
void async_teardown(boost::beast::role_type, http_socket& socket, Handler&& handler) {
  boost::asio::post(socket.get_executor(), boost::beast::bind_front_handler(std::forward<Handler>(handler),
                                                                            http_socket::error_code{}));
}
inline void beast_close_socket(http_socket& socket) {
  ::shutdown(socket.native_handle(), SHUT_RDWR);
}

namespace {

namespace websocket = boost::beast::websocket;

class beast_web_socket final : public web_socket, public std::enable_shared_from_this<beast_web_socket> {
public:
  beast_web_socket(std::shared_ptr<http_socket> socket, std::shared_ptr<http_core> core,
                   http_response response, std::function<void()> done)
    : socket_(std::move(socket)), core_(std::move(core)), stream_(*socket_), pause_(core_->io),
      outgoing_(std::move(response.stream)), receive_(std::move(response.receive)), done_(std::move(done)) {}

  void accept(const boost::beast::http::request_header<>& request) {
    stream_.set_option(
      websocket::stream_base::timeout{core_->limits.request_time, 2 * core_->limits.event_reader_time, true});
    stream_.read_message_max(core_->limits.body_bytes);
    stream_.auto_fragment(false);
    stream_.async_accept(websocket::request_type{request}, then(&beast_web_socket::written));
  }

  void refuse(std::string_view why) override {
    if (!stream_.is_open())
      return end();
    receive_ = nullptr;
    if (std::exchange(outgoing_, nullptr))
      stream_.async_close(
        {websocket::close_code::policy_error, why.substr(0, websocket::reason_string{}.max_size())},
        then(&beast_web_socket::end));
  }

  void cancel() override {
    done_ = nullptr;
    receive_ = nullptr;
    outgoing_ = nullptr;
    pause_.cancel();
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

  /// No read begins during a write. Otherwise a client that never reads could pile up answers.
  void read() {
    if (receive_ && sent_.empty() && !std::exchange(is_reading_, true))
      stream_.async_read(received_, then(&beast_web_socket::take_message));
  }

  void take_message() {
    if (!receive_)
      return;
    const bool is_welcome = receive_({static_cast<const char*>(received_.cdata().data()), received_.size()});
    received_.clear();
    if (received_.capacity() > idle_buffer_bytes)
      received_.shrink_to_fit();
    if (is_welcome)
      return read_on();
    pause_.expires_after(core_->limits.refusal_delay);
    pause_.async_wait(then(&beast_web_socket::read_on));
  }

  void read_on() {
    is_reading_ = false;
    read();
  }

  void write(expected<std::string, explained> message) {
    if (!message)
      return refuse(message.error().text);
    sent_ = *std::move(message);
    stream_.async_write(boost::asio::buffer(sent_), then(&beast_web_socket::written));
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

  const std::shared_ptr<http_socket> socket_;
  const std::shared_ptr<http_core> core_;
  websocket::stream<http_socket&, false> stream_;
  boost::asio::steady_timer pause_;
  std::shared_ptr<http_body> outgoing_; // Null once the WebSocket closes, like receive_.
  std::function<bool(std::string_view)> receive_;
  std::function<void()> done_;
  boost::beast::flat_buffer received_;
  std::string sent_; // The message that is being written.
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

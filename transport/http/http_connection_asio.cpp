// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_connection_asio.hpp"

#include "messages/types/http_effect.hpp"
#include "transport/address/socket_address.hpp"
#include "transport/address/socket_owner.hpp"
#include "transport/http/request_target.hpp"
#include "transport/http/requested_part.hpp"

#include <boost/asio/write.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/read.hpp>

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace troupe::transport {

namespace beast = boost::beast;
namespace http = boost::beast::http;

namespace {

constexpr std::chrono::seconds linger_time{2};   // for a client to finish sending after it has its answer
constexpr std::chrono::hours any_time{24 * 365}; // for steps that something else limits
constexpr std::size_t piece_bytes = 65'536;      // of a body
constexpr std::uint64_t discarded_bytes_max = 65'536; // of a body that the handler did not want
constexpr int unsent_bytes_max = 131'072;             // in the socket's buffer
constexpr int looks_in_vain_max = 3; // A live stream ends within twice http_limits::event_reader_time.
// An upload gets what has arrived in larger pieces, as waking its actor costs more than storing a small one.
constexpr std::size_t upload_piece_bytes = 8 * piece_bytes;

std::string_view view(beast::string_view text) {
  return {text.data(), text.size()};
}

/// The body of a request, as the handler sees it.
class request_body final : public http_body {
public:
  request_body(std::shared_ptr<http_core> core, std::weak_ptr<http_connection> from, std::uint64_t number,
               const http_request& asked, bool is_thread_safe)
    : core_(std::move(core)), from_(std::move(from)), number_(number), is_thread_safe_(is_thread_safe) {
    // Clients that send a file in chunks can announce its size in the second one.
    for (const auto* field : {"content-length", "x-expected-entity-length"}) {
      const auto text = asked.header(field);
      if (std::uint64_t size = 0;
          !size_ && std::from_chars(text.data(), text.data() + text.size(), size).ec == std::errc{})
        size_ = size;
    }
  }

  std::optional<std::uint64_t> known_size() const override { return size_; }
  void next(http_connection::take_piece take) override {
    const auto gone = unexpected(explained{"the connection was closed"});
    const auto posted = core_->post([&server = *core_->server, from = from_, number = number_,
                                     is_safe = is_thread_safe_, take, gone]() mutable {
      const auto lock = server.lock_routes(is_safe);
      const auto connection = from.lock();
      connection ? connection->read_piece(number, take) : take(gone);
      take = nullptr; // It may own the state of its route.
    });
    if (!posted)
      take(gone);
  }
  void allow(std::uint64_t bytes_max) override {
    core_->post([from = from_, number = number_, bytes_max] {
      if (const auto connection = from.lock())
        connection->allow_body(number, bytes_max);
    });
  }

private:
  const std::shared_ptr<http_core> core_;
  const std::weak_ptr<http_connection> from_;
  const std::uint64_t number_;
  const bool is_thread_safe_;
  std::optional<std::uint64_t> size_;
};

} // namespace

http_connection::http_connection(tcp::socket socket, std::shared_ptr<http_core> core)
  : socket_(std::move(socket)), timer_(core->io), backlog_timer_(core->io), core_(std::move(core)),
    buffer_(core_->limits.header_bytes + piece_bytes) {}

void http_connection::start(const https_context& tls) {
  place_ = core_->open.insert(core_->open.end(), shared_from_this());
  ++core_->load;
  ++core_->counters->connections_open;
  error_code ignored;
  socket_.non_blocking(true, ignored);
  socket_.set_option(tcp::no_delay{true}, ignored);
  // Uploads have no time limit, so this ends those of machines that are gone.
  socket_.set_option(boost::asio::socket_base::keep_alive{true}, ignored);
  // Otherwise the buffer grows to megabytes, and takes more only when a third of that has been sent. A slow
  // reader would seem to take nothing for a long time.
  static_cast<void>(::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes_max,
                                 sizeof unsent_bytes_max));
  const auto remote = socket_.remote_endpoint(ignored);
  peer_ = remote.address().to_string();
  is_own_user_ =
    core_->server->listener.tells_users &&
    is_own_users_socket(socket_address{remote.data()}.endpoint(transport_kind::tcp),
                        socket_address{socket_.local_endpoint(ignored).data()}.endpoint(transport_kind::tcp));
  if (tls)
    socket_.use_tls(tls);
  next_request();
  if (socket_.is_tls()) // An unfinished handshake takes much memory.
    step(phase::idle, core_->limits.request_time);
}

void http_connection::close() {
  if (!socket_.is_open())
    return;
  const auto self = shared_from_this(); // `open` may have the last reference
  core_->open.erase(place_);
  --core_->load;
  --core_->server->open;
  core_->server->live_streams -= is_live_ ? 1U : 0U;
  --core_->counters->connections_open;
  error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
  backlog_timer_.cancel();
  if (const auto sending = std::exchange(answer_, nullptr))
    sending->cancel();
  if (const auto upgraded = std::exchange(web_socket_, nullptr))
    upgraded->cancel();
  ++number_;
  give_piece(unexpected(explained{"the connection was closed"}));
}

void http_connection::abort() {
  error_code ignored; // without this option, the client would see a regular end
  socket_.set_option(boost::asio::socket_base::linger{true, 0}, ignored);
  close();
}

void http_connection::stop() {
  // respond() writes a short answer at once, so it goes out although the connection does not wait for that.
  if (phase_ == phase::answering && asked_.method != "GET")
    respond(unanswered(503, "the server is stopping"), false);
  if (web_socket_)
    web_socket_->close(web_socket::going_away, "the server is stopping");
  close();
}

void http_connection::step(phase next, std::chrono::steady_clock::duration limit) {
  phase_ = next;
  if (!socket_.is_open())
    return;
  core_->open.splice(core_->open.end(), core_->open, place_);
  deadline_ = std::chrono::steady_clock::now() + limit;
  if (!is_timer_set_ || deadline_ < timer_.expiry())
    watch_deadline();
}

/// Most steps postpone the deadline. The timer then stays as it is, and is set again when it fires too early.
void http_connection::watch_deadline() {
  is_timer_set_ = true;
  timer_.expires_at(deadline_);
  timer_.async_wait([self = shared_from_this()](error_code cut_short) {
    if (cut_short || !self->socket_.is_open())
      return;
    self->is_timer_set_ = false;
    std::chrono::steady_clock::now() < self->deadline_ ? self->watch_deadline() : self->late();
  });
}

/// Without this watch, the stream of a client that has vanished would stay open for a quarter of an hour.
/// We avoid TCP_USER_TIMEOUT, because it also disconnects a slow reader that has a small receive buffer.
void http_connection::watch_backlog(std::optional<std::uint64_t> start, int looks_in_vain) {
  backlog_timer_.expires_after(core_->limits.event_reader_time / 2);
  backlog_timer_.async_wait([this, self = shared_from_this(), start, looks_in_vain](error_code cut_short) {
    if (cut_short || !socket_.is_open())
      return;
    if (const auto now = socket_.start_of_backlog(); !now || now != start)
      return watch_backlog(now, 0);
    if (looks_in_vain + 1 < looks_in_vain_max)
      return watch_backlog(start, looks_in_vain + 1);
    ++core_->counters->slow_readers;
    abort();
  });
}

void http_connection::late() {
  if (const auto refusal = std::move(delayed_))
    return respond(std::move(*refusal), true);
  if (phase_ == phase::sending) { // The time of http_response::ends_after is over.
    step(phase::lingering, linger_time);
    if (const auto events = answer_)
      return events->end_stream();
    return web_socket_->close(web_socket::policy_violation, "the token has expired");
  }
  if (phase_ != phase::answering)
    return close();
  if (take_)
    return refuse(408, "the body came too slowly");
  if (asked_.method != "GET") // it may still have its effect, so nothing may invite a repeat
    return respond(unanswered(503, "no answer in time"), false);
  auto busy = unanswered(503, "no answer in time; try again later");
  busy.headers.emplace_back("Retry-After", "1");
  respond(std::move(busy), false);
}

// ---- requests

std::string_view http_connection::received() const {
  const auto data = buffer_.cdata();
  return {static_cast<const char*>(data.data()), data.size()};
}

void http_connection::next_request() {
  // Some clients send an extra line break after a request.
  while (received().starts_with("\r\n"))
    buffer_.consume(2);
  if (!received().empty() && received() != "\r")
    return read_header();
  step(phase::idle, core_->limits.idle_time);
  if (buffer_.capacity() > idle_buffer_bytes)
    buffer_.shrink_to_fit();
  socket_.async_read_some(buffer_.prepare(4'096), done([this](error_code failed, std::size_t bytes) {
                            if (failed)
                              return close();
                            buffer_.commit(bytes);
                            next_request();
                          }));
}

void http_connection::read_header() {
  step(phase::receiving, core_->limits.request_time);
  parser_.emplace();
  parser_->header_limit(core_->limits.header_bytes);
  parser_->body_limit(boost::none); // see read_piece()
  parser_->on_chunk_header(parser_->get().body());
  asked_ = {};
  head_ = expects_ = false;
  // Most headers arrive whole, and need no further turn of the loop.
  error_code unparsed;
  buffer_.consume(parser_->put(buffer_.cdata(), unparsed));
  if (unparsed != http::error::need_more)
    return unparsed ? complain(unparsed) : header_read();
  http::async_read_header(socket_, buffer_, *parser_, done([this](error_code failed, std::size_t) {
                            failed ? complain(failed) : header_read();
                          }));
}

void http_connection::header_read() {
  ++core_->counters->requests;
  const auto& request = parser_->get();
  head_ = request.method() == http::verb::head;
  auto target = parse_target(view(request.target()));
  if (!target)
    return refuse(400, "malformed target");
  const auto hosts = request.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && request.version() == 11))
    return refuse(400, "one Host header is required");
  const auto coding = request[http::field::transfer_encoding];
  if (!coding.empty() && (request.version() == 10 || !beast::iequals(coding, "chunked")))
    return refuse(501, "chunked is the only transfer encoding that is understood here, and needs HTTP/1.1");
  asked_.method = head_ ? "GET" : view(request.method_string());
  asked_.path = std::move(target->path);
  asked_.query = std::move(target->query);
  asked_.peer = peer_;
  asked_.is_own_user = is_own_user_;
  asked_.name = std::move(target->name);
  asked_.raw_path = std::move(target->raw_path);
  asked_.raw_query = std::move(target->raw_query);
  asked_.headers.reserve(8);
  for (const auto& field : request) {
    std::string name{view(field.name_string())};
    std::ranges::transform(name, name.begin(), [](char each) {
      return each >= 'A' && each <= 'Z' ? static_cast<char>(each + ('a' - 'A')) : each;
    });
    const bool replaced = name == "host" && !target->authority.empty();
    asked_.headers.emplace_back(std::move(name),
                                replaced ? target->authority : std::string{view(field.value())});
  }
  expects_ = !parser_->is_done() && request.version() == 11 &&
             beast::iequals(request[http::field::expect], "100-continue");
  call_handler();
}

/// A small body that has come with its header is passed on whole, which saves its request three turns of the
/// loop.
std::shared_ptr<http_body> http_connection::body_of_request() {
  if (parser_->is_done())
    return nullptr;
  const auto size = parser_->content_length().value_or(UINT64_MAX);
  if (!is_thread_safe_ || expects_ || size > std::min<std::uint64_t>(buffer_.size(), body_left_))
    return std::make_shared<request_body>(core_, weak_from_this(), number_, asked_, is_thread_safe_);
  std::string text(size, '\0');
  parser_->get().body().room = boost::asio::buffer(text);
  error_code ignored; // The parser only copies these bytes.
  buffer_.consume(parser_->put(buffer_.cdata(), ignored));
  return whole_body(std::move(text));
}

void http_connection::call_handler() {
  step(phase::answering, core_->limits.request_time);
  body_time_left_ = core_->limits.body_time;
  auto& server = *core_->server;
  body_left_ =
    server.listener.body_bytes_of ? server.listener.body_bytes_of(asked_) : core_->limits.body_bytes;
  piece_time_ = core_->limits.request_time;
  const auto number = ++number_;
  is_thread_safe_ = server.listener.is_thread_safe && server.listener.is_thread_safe(asked_);
  asked_.body = body_of_request();
  auto reply = [core = core_, weak = weak_from_this(), number,
                is_safe = is_thread_safe_](http_response given) {
    core->post([&shared = *core->server, weak, number, is_safe, given = std::move(given)]() mutable {
      const auto lock = shared.lock_routes(is_safe);
      auto response = std::move(given); // An unused stream must be destroyed under the lock, too.
      // The answer is dropped if the time is up or the connection is closed.
      if (const auto self = weak.lock(); self && self->number_ == number)
        self->take_reply(std::move(response));
    });
  };
  try {
    const auto lock = server.lock_routes(is_thread_safe_);
    server.handler(asked_, std::move(reply));
  } catch (const std::exception& failed) {
    respond(unanswered(500, failed.what()), false);
  }
}

// ---- bodies of requests

void http_connection::allow_body(std::uint64_t number, std::uint64_t bytes_max) {
  if (number != number_)
    return;
  body_left_ = bytes_max;
  body_time_left_ = piece_time_ = any_time;
}

void http_connection::read_piece(std::uint64_t number, take_piece take) {
  if (number != number_ || take_)
    return take(unexpected(explained{"the request has been answered already"}));
  take_ = std::move(take);
  if (parser_->is_done())
    return give_piece({});
  if (parser_->content_length_remaining().value_or(0) > body_left_)
    return refuse(413, "the request's body is too large");
  if (std::exchange(expects_, false)) {
    static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    // Does not block, as nothing else waits in the socket's buffer.
    error_code failed;
    if (socket_.write_some(boost::asio::buffer(go_on), failed) != go_on.size())
      return close();
  }
  asked_at_ = std::chrono::steady_clock::now();
  step(phase::answering, std::min(piece_time_, body_time_left_));
  read_some();
}

void http_connection::read_some(std::size_t filled) {
  reading_ = true;
  const auto room =
    std::min<std::uint64_t>(piece_bytes, parser_->content_length_remaining().value_or(piece_bytes));
  piece_.resize(filled + room);
  buffer_.reserve(room); // otherwise Beast reads small pieces
  parser_->get().body().room = {piece_.data() + filled, room};
  http::async_read_some(socket_, buffer_, *parser_,
                        done([this](error_code failed, std::size_t) { piece_read(failed); }));
}

void http_connection::piece_read(error_code failed) {
  reading_ = false;
  if (phase_ == phase::lingering)
    return drain();
  if (failed == http::error::need_buffer)
    failed = {};
  if (phase_ == phase::receiving) { // the rest, which nobody wants
    if (failed)
      return close();
    return parser_->is_done() ? next_request() : read_some();
  }
  if (!take_)
    return; // the request was answered meanwhile
  if (failed)
    return complain(failed);
  piece_.resize(piece_.size() - parser_->get().body().room.size());
  if (piece_.empty() && !parser_->is_done())
    return read_some();
  if (piece_time_ == any_time && !parser_->is_done() && buffer_.size() == 0)
    receive_in_place();
  if (piece_.size() > body_left_)
    return refuse(413, "the request's body is too large");
  if (error_code ignored; piece_time_ == any_time && !parser_->is_done() &&
                          piece_.size() + piece_bytes <= upload_piece_bytes &&
                          socket_.available(ignored) >= piece_bytes / 4) {
    piece_.reserve(upload_piece_bytes);
    return read_some(piece_.size());
  }
  body_left_ -= piece_.size();
  body_time_left_ -= std::chrono::steady_clock::now() - asked_at_;
  step(phase::answering, piece_time_);
  give_piece(std::move(piece_));
}

/// Adds content that has arrived to the piece, without the copy through `buffer_`.
void http_connection::receive_in_place() {
  auto& body = parser_->get().body();
  const auto filled = piece_.size();
  error_code ignored; // the next read fails, too
  const auto size = std::min<std::uint64_t>({parser_->content_length_remaining().value_or(body.chunk_left),
                                             upload_piece_bytes - filled, socket_.available(ignored)});
  if (size == 0)
    return;
  piece_.reserve(upload_piece_bytes);
  piece_.resize(filled + size);
  piece_.resize(filled + socket_.read_some(boost::asio::buffer(piece_) + filled, ignored));
  body.room = boost::asio::buffer(piece_) + filled;
  if (body.room.size() > 0) // the parser only counts these bytes
    parser_->put(boost::asio::const_buffer{body.room}, ignored);
}

void http_connection::give_piece(expected<std::string, explained> piece) {
  if (!take_)
    return;
  const auto lock = core_->server->lock_routes(is_thread_safe_);
  const auto take = std::exchange(take_, nullptr);
  const auto number = number_;
  try {
    take(std::move(piece));
  } catch (const std::exception& failed) {
    if (number == number_ && phase_ == phase::answering && socket_.is_open())
      respond(unanswered(500, failed.what()), false);
  }
}

// ---- answers

void http_connection::complain(error_code failed) {
  if (failed == http::error::header_limit || failed == http::error::buffer_overflow)
    return refuse(431, "the request's header is too large");
  const auto line = received().substr(0, received().find('\r'));
  if (failed == http::error::bad_version && line.substr(line.rfind(' ') + 1).starts_with("HTTP/2"))
    return refuse(505, "only HTTP/1.0 and HTTP/1.1 are spoken here");
  const bool gone = failed == http::error::end_of_stream ||
                    failed.category() != error_code{http::error::bad_method}.category();
  gone ? close() : refuse(400, "malformed request");
}

http_response http_connection::unanswered(unsigned status, const std::string& why) const {
  const bool may_have_happened = asked_.method != "GET"; // HEAD counts as GET
  return with_effect(http_error(status, may_have_happened ? why + " (it may have happened)" : why),
                     may_have_happened);
}

void http_connection::take_reply(http_response response) {
  if (core_->limits.refusal_delay.count() == 0 || (response.status != 401 && response.status != 429))
    return respond(std::move(response), true);
  ++number_;
  delayed_ = std::make_unique<http_response>(std::move(response));
  // Refusals also leave one after the other, or a client could make up for the delay with more connections.
  const auto now = std::chrono::steady_clock::now();
  const auto least = core_->limits.refusal_delay;
  core_->last_refusal =
    std::clamp(core_->last_refusal + least / 100 * static_cast<int>(core_->server->listener.threads),
               now + least, now + 20 * least);
  step(phase::sending, core_->last_refusal - now);
}

void http_connection::respond(http_response response, bool keep) {
  ++number_;
  // The answer has time limits of its own.
  step(phase::sending, std::min<std::chrono::milliseconds>(response.ends_after.value_or(any_time), any_time));
  give_piece(unexpected(explained{"the request has been answered already"}));
  if (response.is_live && !is_live_ && ++core_->server->live_streams > core_->limits.live_streams) {
    --core_->server->live_streams;
    response = http_error(503, "this node has its limit of " + std::to_string(core_->limits.live_streams) +
                                 " open streams: try again later");
    response.headers.emplace_back("Retry-After", "1");
  }
  if (response.is_live && !std::exchange(is_live_, true))
    watch_backlog(std::nullopt, 0);
  held_ = std::move(response.held);
  if (keep)
    response = requested_part(asked_, std::move(response), !head_);
  if (const auto& amend = core_->server->listener.amend)
    amend(asked_, response);
  ++core_->counters->answers[std::min<std::size_t>(response.status, core_->counters->answers.size() - 1)];
  const auto& request = parser_->get();
  const bool keeps = keep && request.keep_alive() && rest_is_small() && !core_->server->is_finishing;
  // This pointer to the socket keeps the whole connection.
  std::shared_ptr<http_socket> socket{shared_from_this(), &socket_};
  if (response.receive) {
    buffer_.clear();
    buffer_.shrink_to_fit();
    web_socket_ = web_socket::start(std::move(socket), core_, request, std::move(response),
                                    [this] { answered(http_answer::after::close); });
    return;
  }
  answer_ = std::make_shared<http_answer>(std::move(socket), core_);
  answer_->start(std::move(response), {request.version() == 11, head_, keeps, is_thread_safe_},
                 [this](http_answer::after then) { answered(then); });
}

void http_connection::answered(http_answer::after then) {
  answer_ = nullptr;
  held_ = nullptr;
  if (then == http_answer::after::abort)
    return abort();
  if (then == http_answer::after::close)
    return linger();
  if (parser_->is_done())
    return next_request();
  step(phase::receiving, core_->limits.request_time);
  read_some();
}

/// Whether little or nothing of the request is still to come, so that the connection can be kept.
bool http_connection::rest_is_small() const {
  if (parser_->is_done())
    return true;
  const auto rest = parser_->content_length_remaining();
  return !reading_ && !expects_ && rest && *rest <= discarded_bytes_max;
}

/// Keeps reading for a while. If the socket were closed now, a client that is still sending would lose its
/// answer.
void http_connection::linger() {
  step(phase::lingering, linger_time);
  socket_.end_sending();
  if (!reading_)
    drain();
}

void http_connection::drain() {
  buffer_.clear();
  socket_.async_read_some(buffer_.prepare(4'096),
                          done([this](error_code failed, std::size_t) { failed ? close() : drain(); }));
}

} // namespace troupe::transport

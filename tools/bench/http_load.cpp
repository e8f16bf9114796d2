// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/http_load.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/codec/typed_text.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <memory>
#include <stdexcept>

namespace troupe::bench {

struct load_connection {
  store::unique_fd socket = {};
  std::unique_ptr<SSL, decltype(&SSL_free)> tls = {nullptr, SSL_free};
  bool is_used = false; ///< an answer has come on this socket
  std::string request = {};
  std::string received = {};
  std::vector<std::chrono::steady_clock::time_point> sent_at = {}; ///< One for each caller.
};

namespace {

constexpr int silence_max_ms = 60'000;
constexpr char whole_text_frame = '\x81';

void require_success(bool has_worked, const char* step) {
  if (!has_worked)
    throw std::runtime_error{std::string{"an HTTP caller cannot "} + step + ": " + store::error_text(errno)};
}

store::unique_fd connect_to_loopback(std::uint16_t port) {
  store::unique_fd socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  require_success(socket &&
                    ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
                  "connect");
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const timeval silence{silence_max_ms / 1'000, 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &silence, sizeof silence);
  return socket;
}

void start_tls(load_connection& on) {
  static const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()),
                                                                         SSL_CTX_free};
  on.tls.reset(SSL_new(context.get()));
  auto* const tls = on.tls.get();
  // Some systems prefer a slower group than browsers do, with which the handshakes would take minutes.
  require_success(tls != nullptr && SSL_set1_groups_list(tls, "X25519") == 1 &&
                    SSL_set_fd(tls, on.socket.get()) == 1 && SSL_connect(tls) == 1,
                  "start TLS");
  SSL_set_read_ahead(tls, 1);               // Each record would otherwise take two system calls.
  SSL_clear_mode(tls, SSL_MODE_AUTO_RETRY); // A session ticket would otherwise block all callers.
}

void send_request(const load_connection& on) {
  require_success(on.tls ? SSL_write(on.tls.get(), on.request.data(), static_cast<int>(on.request.size())) > 0
                         : store::write_all(on.socket.get(), as_bytes(on.request)) == 0,
                  "send");
}

/// Returns false if the connection has ended, or has been silent for too long.
bool receive_more(load_connection& on) {
  thread_local std::array<char, 4096> piece{};
  auto* const tls = on.tls.get();
  do {
    errno = 0;
    const auto size = tls != nullptr ? SSL_read(tls, piece.data(), piece.size())
                                     : ::recv(on.socket.get(), piece.data(), piece.size(), 0);
    if (size > 0)
      on.received.append(piece.data(), static_cast<std::size_t>(size));
    else if (tls == nullptr || errno == EAGAIN ||
             SSL_get_error(tls, static_cast<int>(size)) != SSL_ERROR_WANT_READ)
      return false;
  } while (tls != nullptr && SSL_has_pending(tls) == 1); // epoll does not see what OpenSSL has read ahead.
  return true;
}

void start_web_socket(load_connection& on, std::string_view token) {
  on.request = fmt::format("GET /api/v1/socket HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {}\r\n"
                           "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                           "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n",
                           token);
  send_request(on);
  while (on.received.find("\r\n\r\n") == std::string::npos)
    require_success(receive_more(on), "open a WebSocket");
  if (!on.received.starts_with("HTTP/1.1 101"))
    throw std::runtime_error{"a WebSocket was refused: " + on.received};
  on.received.clear();
}

bool is_expected_status(std::string_view status, post_style style) {
  return status.starts_with(style == post_style::async ? "202" : "200") ||
         (style == post_style::flood && status.starts_with("429"));
}

/// Removes the whole frames from `received`, and passes the caller and the body of each answer to `take`.
void take_socket_answers(std::string& received, post_style style, const auto& take) {
  constexpr char ping_frame = '\x89';
  const auto byte = [&](std::size_t at) -> std::size_t { return static_cast<unsigned char>(received[at]); };
  while (received.size() >= 4) {
    if ((received[0] != whole_text_frame && received[0] != ping_frame) || byte(1) > 126)
      throw std::runtime_error{"a WebSocket has got an unexpected frame: " + received.substr(4, 500)};
    const std::size_t head = byte(1) == 126 ? 4 : 2;
    const auto size = byte(1) == 126 ? 256 * byte(2) + byte(3) : byte(1);
    if (received.size() < head + size)
      return;
    auto lines = std::string_view{received}.substr(head, received[0] == ping_frame ? 0 : size);
    while (!lines.empty()) {
      const auto line = lines.substr(0, lines.find('\n'));
      lines.remove_prefix(std::min(lines.size(), line.size() + 1));
      const auto space = line.find(' ');
      const auto caller = typed::parse_number(line.substr(0, space));
      if (!caller || !is_expected_status(line.substr(space + 1), style))
        throw std::runtime_error{"a call has failed: " + std::string{line}};
      take(*caller, line.substr(space + 4));
    }
    received.erase(0, head + size);
  }
}

void receive_until(const store::unique_fd& socket, std::string_view text) {
  std::array<char, 512> piece{};
  for (std::string received; received.find(text) == std::string::npos;) {
    const auto size = ::recv(socket.get(), piece.data(), piece.size(), 0);
    if (size <= 0 || received.append(piece.data(), static_cast<std::size_t>(size)).starts_with("HTTP/1.1 5"))
      throw std::runtime_error{"a reader gets no events: " + received};
  }
}

/// Nothing until all of it is there.
std::optional<std::string_view> body_of(std::string_view answer, post_style style) {
  constexpr std::string_view field = "\r\ncontent-length:";
  const auto head_size = answer.find("\r\n\r\n");
  if (head_size == std::string_view::npos)
    return std::nullopt;
  const auto head = typed::lower_case(answer.substr(0, head_size + 2));
  const auto at = head.find(field);
  const auto value = std::string_view{head}.substr(at == std::string::npos ? head.size() : at + field.size());
  const auto size = typed::parse_number(value.substr(0, value.find('\r')));
  if (!size || !is_expected_status(answer.substr(answer.find(' ') + 1), style))
    throw std::runtime_error{"a call has failed: " + std::string{answer.substr(0, 500)}};
  const auto body = answer.substr(head_size + 4);
  return body.size() >= *size ? std::optional{body} : std::nullopt;
}

} // namespace

http_callers::http_callers(connection_plan plan) : plan_(std::move(plan)), all_(plan_.connections) {
  for (std::size_t i = 0; i < all_.size(); ++i)
    connect(i);
}

http_callers::~http_callers() = default;

void http_callers::connect(std::size_t index) {
  auto& on = all_[index];
  on.socket = connect_to_loopback(plan_.loopback_ports[index % plan_.loopback_ports.size()]);
  on.sent_at.resize(std::max<std::size_t>(plan_.socket_callers, 1));
  if (plan_.next_token)
    start_tls(on);
  if (plan_.socket_callers > 0)
    start_web_socket(on, plan_.next_token());
}

void http_callers::send(load_connection& on, std::size_t caller, const std::string& path) {
  if (plan_.socket_callers > 0) {
    const auto text = std::to_string(caller) + " POST " + path;
    if (text.size() >= 126)
      throw std::runtime_error{"a path is too long for a short frame: " + path};
    // A client must mask its frames. A mask of zeros leaves the text as it is.
    on.request.assign({whole_text_frame, static_cast<char>(0x80U | text.size()), 0, 0, 0, 0}).append(text);
  } else {
    on.request.assign("POST ").append(path).append(" HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n");
    if (plan_.next_token)
      on.request.append("Authorization: Bearer ").append(plan_.next_token()).append("\r\n");
    if (plan_.style == post_style::async)
      on.request += "Prefer: respond-async\r\n";
    if (plan_.style == post_style::idempotent)
      on.request += fmt::format("Idempotency-Key: {}-{}\r\n", run_, ++requests_);
    on.request += "\r\n";
  }
  on.sent_at[caller] = std::chrono::steady_clock::now();
  send_request(on);
}

void http_callers::post(const path_source& next_path, const answer_taker& answered) {
  const store::unique_fd poller{::epoll_create1(EPOLL_CLOEXEC)};
  const auto watch = [&](std::size_t index, int change) {
    epoll_event event{EPOLLIN, {.u64 = index}};
    require_success(::epoll_ctl(poller.get(), change, all_[index].socket.get(), &event) == 0, "wait");
  };
  std::size_t waiting = 0;
  bool is_flood_over = false;
  const auto call_next = [&](std::size_t index, std::size_t caller) {
    if (const auto path = next_path(); !path.empty()) {
      send(all_[index], caller, path);
      ++waiting;
    } else if (plan_.style == post_style::flood) {
      is_flood_over = true;
    } else if (plan_.socket_callers == 0) {
      // This connection has all its answers, so the run must not fail if the server closes it as idle.
      watch(index, EPOLL_CTL_DEL);
    }
  };
  for (std::size_t index = 0; index < all_.size(); ++index) {
    watch(index, EPOLL_CTL_ADD);
    for (std::size_t caller = 0; caller < all_[index].sent_at.size(); ++caller)
      call_next(index, caller);
  }
  std::vector<epoll_event> events(all_.size());
  while (waiting > 0 && !is_flood_over) {
    const int ready =
      ::epoll_wait(poller.get(), events.data(), static_cast<int>(events.size()), silence_max_ms);
    require_success(ready > 0 || (ready < 0 && errno == EINTR), "get an answer");
    for (int i = 0; i < ready; ++i) {
      const auto index = events[static_cast<std::size_t>(i)].data.u64;
      auto& on = all_[index];
      const auto take = [&](std::size_t caller, std::string_view body) {
        --waiting;
        on.is_used = true;
        answered(body, std::chrono::steady_clock::now() - on.sent_at.at(caller));
        call_next(index, caller);
      };
      if (!receive_more(on)) {
        if (!plan_.reconnects || !on.received.empty() || !std::exchange(on.is_used, false))
          throw std::runtime_error{"a server has closed a connection without an answer"};
        connect(index);
        watch(index, EPOLL_CTL_ADD);
        send_request(on);
      } else if (plan_.socket_callers > 0) {
        take_socket_answers(on.received, plan_.style, take);
      } else if (const auto body = body_of(on.received, plan_.style)) {
        take(0, *body);
        on.received.clear();
      }
    }
  }
}

void post_all(const std::vector<std::uint16_t>& loopback_ports, std::size_t callers,
              const path_source& next_path, const answer_taker& answered, bool reconnects, post_style style) {
  http_callers all{
    {.loopback_ports = loopback_ports, .connections = callers, .reconnects = reconnects, .style = style}};
  all.post(next_path, answered);
}

std::int64_t count_in(std::string_view body) {
  const auto at = body.find_first_of("0123456789");
  if (at == std::string_view::npos)
    throw std::runtime_error{"an answer has no number: " + std::string{body}};
  return std::stoll(std::string{body.substr(at)});
}

void event_readers::add(std::uint16_t loopback_port, const std::string& path) {
  load_connection reader{.socket = connect_to_loopback(loopback_port),
                         .request = "GET " + path +
                                    " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n"};
  send_request(reader);
  receive_until(sockets_.emplace_back(std::move(reader.socket)), "\r\n\r\n");
}

void event_readers::wait_for(std::string_view text) const {
  for (const auto& socket : sockets_)
    receive_until(socket, text);
}

} // namespace troupe::bench

// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/http_load.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/codec/typed_text.hpp"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <stdexcept>

namespace troupe::bench {
namespace {

constexpr int silence_max_ms = 60'000;

struct http_caller {
  store::unique_fd socket = {};
  bool is_used = false; ///< an answer has come on this socket
  std::string request = {};
  std::string received = {};
  std::chrono::steady_clock::time_point sent_at = {};
};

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
  return socket;
}

void send_request(const http_caller& caller) {
  require_success(store::write_all(caller.socket.get(), as_bytes(caller.request)) == 0, "send");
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
  if (!size || !head.starts_with(style == post_style::async ? "http/1.1 202" : "http/1.1 200"))
    throw std::runtime_error{"a call has failed: " + std::string{answer.substr(0, 500)}};
  const auto body = answer.substr(head_size + 4);
  return body.size() >= *size ? std::optional{body} : std::nullopt;
}

} // namespace

void post_all(const std::vector<std::uint16_t>& loopback_ports, std::size_t callers,
              const std::function<std::string()>& next_path,
              const std::function<void(std::string_view, std::chrono::nanoseconds)>& answered,
              bool reconnects, post_style style) {
  const auto run = std::chrono::system_clock::now().time_since_epoch().count();
  std::uint64_t requests = 0;
  const store::unique_fd poller{::epoll_create1(EPOLL_CLOEXEC)};
  std::vector<http_caller> all(callers);
  const auto connect = [&](std::size_t i) {
    all[i].socket = connect_to_loopback(loopback_ports[i % loopback_ports.size()]);
    epoll_event event{EPOLLIN, {.u64 = i}};
    require_success(::epoll_ctl(poller.get(), EPOLL_CTL_ADD, all[i].socket.get(), &event) == 0, "wait");
  };
  for (std::size_t i = 0; i < callers; ++i)
    connect(i);
  std::size_t waiting = 0;
  const auto call_next = [&](http_caller& caller) {
    const auto path = next_path();
    if (path.empty()) {
      caller.socket = {}; // The server may close it while other callers still wait, and that is no failure.
      return;
    }
    caller.request = "POST " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n";
    if (style == post_style::async)
      caller.request += "Prefer: respond-async\r\n";
    if (style == post_style::idempotent)
      caller.request += "Idempotency-Key: " + std::to_string(run) + '-' + std::to_string(++requests) + "\r\n";
    caller.request += "\r\n";
    caller.sent_at = std::chrono::steady_clock::now();
    send_request(caller);
    ++waiting;
  };
  for (auto& caller : all)
    call_next(caller);
  std::vector<epoll_event> events(callers);
  std::array<char, 4096> piece{};
  while (waiting > 0) {
    const int ready =
      ::epoll_wait(poller.get(), events.data(), static_cast<int>(events.size()), silence_max_ms);
    require_success(ready > 0 || (ready < 0 && errno == EINTR), "get an answer");
    for (int i = 0; i < ready; ++i) {
      const auto index = events[static_cast<std::size_t>(i)].data.u64;
      auto& caller = all[index];
      const auto size = ::recv(caller.socket.get(), piece.data(), piece.size(), 0);
      if (size <= 0 && reconnects && caller.received.empty() && std::exchange(caller.is_used, false)) {
        connect(index);
        send_request(caller);
        continue;
      }
      if (size == 0)
        throw std::runtime_error{"a server has closed a connection without an answer"};
      require_success(size > 0, "receive");
      caller.received.append(piece.data(), static_cast<std::size_t>(size));
      if (const auto body = body_of(caller.received, style)) {
        --waiting;
        caller.is_used = true;
        answered(*body, std::chrono::steady_clock::now() - caller.sent_at);
        caller.received.clear();
        call_next(caller);
      }
    }
  }
}

std::int64_t count_in(std::string_view body) {
  const auto at = body.find_first_of("0123456789");
  if (at == std::string_view::npos)
    throw std::runtime_error{"an answer has no number: " + std::string{body}};
  return std::stoll(std::string{body.substr(at)});
}

void event_readers::add(std::uint16_t loopback_port, const std::string& path) {
  http_caller reader{.socket = connect_to_loopback(loopback_port),
                     .request =
                       "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n"};
  const timeval silence{silence_max_ms / 1'000, 0};
  ::setsockopt(reader.socket.get(), SOL_SOCKET, SO_RCVTIMEO, &silence, sizeof silence);
  send_request(reader);
  receive_until(sockets_.emplace_back(std::move(reader.socket)), "\r\n\r\n");
}

void event_readers::wait_for(std::string_view text) const {
  for (const auto& socket : sockets_)
    receive_until(socket, text);
}

} // namespace troupe::bench

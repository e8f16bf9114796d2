// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/processes/link_proxy.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::lab {
namespace {

using std::chrono::steady_clock;
using store::unique_fd;

constexpr std::size_t piece_bytes_max = 16'384;
constexpr std::size_t pieces_max = 64; // of one direction; then the sender has to wait
constexpr std::size_t connections_max = 64;

struct piece {
  steady_clock::time_point due;
  std::string data;
};

/// One end of a connection, and what it has sent that the other end has not got yet.
struct connection_end {
  unique_fd socket;
  std::deque<piece> sent = {};
  bool closed = false;

  bool takes_more() const { return !closed && sent.size() < pieces_max; }
  bool has_due(steady_clock::time_point now) const { return !sent.empty() && sent.front().due <= now; }
};
using proxied = std::array<connection_end, 2>;

sockaddr_in on_loopback(std::uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return at;
}

void send_at_once(const unique_fd& socket) {
  const int yes = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
}

void receive(connection_end& from, std::chrono::milliseconds delay) {
  if (!from.takes_more())
    return;
  char buffer[piece_bytes_max];
  const auto count = ::recv(from.socket.get(), buffer, sizeof buffer, MSG_DONTWAIT);
  if (count > 0)
    from.sent.push_back({steady_clock::now() + delay, {buffer, static_cast<std::size_t>(count)}});
  else if (count == 0 || (errno != EAGAIN && errno != EINTR))
    from.closed = true;
}

/// Returns false if the connection is over: the receiver is gone, or has got all that a closed end has sent.
bool pass_on(connection_end& from, const connection_end& to) {
  while (from.has_due(steady_clock::now())) {
    auto& data = from.sent.front().data;
    const auto count = ::send(to.socket.get(), data.data(), data.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0)
      return errno == EAGAIN || errno == EINTR;
    data.erase(0, static_cast<std::size_t>(count));
    if (!data.empty())
      return true;
    from.sent.pop_front();
  }
  return !from.closed || !from.sent.empty();
}

std::optional<proxied> accept_one(int listener, std::uint16_t to) {
  unique_fd from{::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)};
  if (!from)
    return std::nullopt;
  unique_fd target{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const auto at = on_loopback(to);
  if (::connect(target.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0)
    return std::nullopt;
  send_at_once(from);
  send_at_once(target);
  return proxied{connection_end{std::move(from)}, connection_end{std::move(target)}};
}

/// Waits until something can be moved. What is held back is not even looked at: a closed socket would be
/// reported again and again.
void wait_for_news(int news, int listener, const std::list<proxied>& all, bool held, bool muted) {
  const auto now = steady_clock::now();
  std::vector<pollfd> wanted{{news, POLLIN, 0}};
  auto next = steady_clock::time_point::max();
  if (!held && all.size() < connections_max)
    wanted.push_back({listener, POLLIN, 0});
  for (const auto& ends : all)
    for (std::size_t i = 0; !held && i < ends.size(); ++i) {
      const auto& other = ends[1 - i];
      const bool gets = !(muted && i == 1) && other.has_due(now);
      const int events = (ends[i].takes_more() ? POLLIN : 0) | (gets ? POLLOUT : 0);
      if (events != 0)
        wanted.push_back({ends[i].socket.get(), static_cast<short>(events), 0});
      if (!other.sent.empty() && !other.has_due(now))
        next = std::min(next, other.sent.front().due);
    }
  int wait_ms = -1;
  if (next != steady_clock::time_point::max())
    wait_ms = static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(next - now).count());
  ::poll(wanted.data(), wanted.size(), wait_ms);
}

} // namespace

link_proxy::link_proxy(std::uint16_t to)
  : to_(to), listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)),
    news_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  auto at = on_loopback(0);
  socklen_t size = sizeof at;
  auto* const address = reinterpret_cast<sockaddr*>(&at);
  if (::bind(listener_.get(), address, size) != 0 || ::listen(listener_.get(), connections_max) != 0 ||
      ::getsockname(listener_.get(), address, &size) != 0)
    return;
  port_ = ntohs(at.sin_port);
  thread_ = std::jthread{[this](const std::stop_token& ended) { run(ended); }};
}

link_proxy::~link_proxy() {
  thread_.request_stop();
  wake();
}

void link_proxy::set(conditions now) {
  {
    const std::lock_guard hold{guard_};
    orders_.now = now;
  }
  wake();
}

void link_proxy::close_connections() {
  {
    const std::lock_guard hold{guard_};
    orders_.closes = true;
  }
  wake();
}

void link_proxy::reset_diallers() {
  {
    const std::lock_guard hold{guard_};
    orders_.resets = true;
  }
  wake();
}

void link_proxy::wake() const {
  ::eventfd_write(news_.get(), 1);
}

link_proxy::orders link_proxy::take_orders() {
  eventfd_t ignored = 0;
  ::eventfd_read(news_.get(), &ignored); // first: what is ordered from now on wakes the thread again
  const std::lock_guard hold{guard_};
  return {orders_.now, std::exchange(orders_.closes, false), std::exchange(orders_.resets, false)};
}

void link_proxy::run(const std::stop_token& ended) {
  std::list<proxied> all;
  std::list<proxied> half_open; // Those of the last reset.
  for (;;) {
    const auto [now, closes, resets] = take_orders();
    // This check has to follow take_orders(), which may consume the wake-up that the destructor has sent.
    // Otherwise the thread would wait below for a wake-up that never comes.
    if (ended.stop_requested())
      return;
    if (closes)
      all.clear();
    if (resets) {
      half_open = std::exchange(all, {});
      for (auto& ends : half_open)
        ends[0].socket = {};
    }
    if (!now.held) {
      if (all.size() < connections_max)
        if (auto made = accept_one(listener_.get(), to_))
          all.push_back(std::move(*made));
      std::erase_if(all, [delay = now.delay, muted = now.muted](proxied& ends) {
        for (auto& each : ends)
          receive(each, delay);
        const bool there = muted || pass_on(ends[0], ends[1]);
        return !pass_on(ends[1], ends[0]) || !there;
      });
    }
    wait_for_news(news_.get(), listener_.get(), all, now.held, now.muted);
  }
}

} // namespace troupe::lab

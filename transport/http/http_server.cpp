// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_server.hpp"

#include "transport/http/http_connection_asio.hpp"
#include "transport/tcp/acceptor_asio.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <thread>

namespace troupe::transport {

using boost::asio::ip::tcp;

struct http_server::impl {
  explicit impl(std::shared_ptr<http_core> shared) : core(std::move(shared)), door(core->io) {}

  using moment = std::chrono::steady_clock::time_point;

  void accepted(tcp::socket socket) const;
  void await_answers(moment earliest, moment latest, const std::shared_ptr<std::promise<void>>& done) const;

  std::shared_ptr<http_core> core;
  acceptor door;
  /// Keeps the thread running after finish() has closed the door.
  std::optional<boost::asio::executor_work_guard<boost::asio::io_context::executor_type>> keep_running;
  std::uint16_t port = 0;
  std::thread thread;
};

void http_server::impl::accepted(tcp::socket socket) const {
  ++core->counters->connections;
  if (boost::system::error_code ignored;
      core->listener.admits &&
      !core->listener.admits(socket.remote_endpoint(ignored).address().to_string())) {
    ++core->counters->displaced;
    return;
  }
  if (core->open.size() - core->live_streams >= core->limits.connections ||
      core->open.size() >= core->limits.descriptors) {
    ++core->counters->displaced;
    // Idle ones go first. One whose request is being worked on stays, unless its client is silent.
    using phase = http_connection::phase;
    const auto cost = [](const auto& one) {
      const auto doing = one.second->doing();
      if (one.second->is_live())
        return 2;
      return doing <= phase::lingering ? 0 : doing < phase::answering || one.second->is_stalled() ? 1 : 2;
    };
    auto cheapest = std::ranges::find(core->open, 0, cost); // This spares a look at all connections.
    if (cheapest == core->open.end())
      cheapest = std::ranges::min_element(core->open, {}, cost);
    if (cheapest == core->open.end() || cost(*cheapest) == 2)
      return; // this closes the new one
    cheapest->second->close();
  }
  std::make_shared<http_connection>(std::move(socket), core)->start();
}

void http_server::impl::await_answers(moment earliest, moment latest,
                                      const std::shared_ptr<std::promise<void>>& done) const {
  const auto is_busy = [](const auto& one) {
    const auto doing = one.second->doing();
    return doing == http_connection::phase::receiving || doing == http_connection::phase::answering;
  };
  const auto now = std::chrono::steady_clock::now();
  if (core->open.empty() || now >= latest || (now >= earliest && std::ranges::none_of(core->open, is_busy)))
    return done->set_value();
  const auto timer = std::make_shared<boost::asio::steady_timer>(core->io, std::chrono::milliseconds{20});
  timer->async_wait(
    [this, timer, earliest, latest, done](const auto&) { await_answers(earliest, latest, done); });
}

void http_server::finish(std::chrono::nanoseconds limit) {
  constexpr std::chrono::milliseconds grace{500};
  const auto done = std::make_shared<std::promise<void>>();
  impl_->core->post([this, done, limit, grace, now = std::chrono::steady_clock::now()] {
    impl_->core->is_finishing = true;
    impl_->keep_running.emplace(impl_->core->io.get_executor());
    impl_->door.close();
    impl_->await_answers(now + grace, now + limit, done);
  });
  done->get_future().wait();
}

http_server::http_server() = default;

expected<std::unique_ptr<http_server>, explained>
http_server::listen(const std::string& host, std::uint16_t port, http_handler handler, http_limits limits,
                    std::shared_ptr<http_counters> counters, listener_options how) {
  std::unique_ptr<http_server> server{new http_server};
  server->impl_ =
    std::make_unique<impl>(std::make_shared<http_core>(std::move(handler), limits, std::move(counters)));
  auto& made = *server->impl_;
  made.core->listener = std::move(how);
  boost::system::error_code failed;
  auto address = boost::asio::ip::make_address(host == "localhost" ? "127.0.0.1" : host, failed);
  if (failed) {
    const auto found = tcp::resolver{made.core->io}.resolve(host, "", failed);
    if (failed)
      return unexpected(explained{
        fmt::format("cannot listen on {}: {} (give an IP address of this machine)", host, failed.message())});
    address = found.begin()->endpoint().address();
  }
  const auto bound = made.door.open({address, port}, {.reuse_port = made.core->listener.shares_port});
  if (!bound)
    return unexpected(explained{fmt::format("cannot listen on {}:{}: {}", host, port, bound.error().text)});
  made.port = bound->port();
  made.door.start([raw = &made](tcp::socket socket) { raw->accepted(std::move(socket)); });
  made.thread = std::thread([core = made.core] { core->io.run(); });
  return server;
}

http_server::~http_server() {
  if (!impl_->thread.joinable())
    return;
  impl_->core->end([this] {
    impl_->keep_running.reset();
    impl_->door.close();
    for (const auto& [step, one] : std::exchange(impl_->core->open, {}))
      one->stop();
  });
  impl_->thread.join(); // ends when nothing is open any more
  impl_->core->handler = nullptr;
}

std::uint16_t http_server::port() const {
  return impl_->port;
}

} // namespace troupe::transport

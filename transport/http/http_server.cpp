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

namespace {

using moment = std::chrono::steady_clock::time_point;

/// Closes one connection of this thread if it can. Idle ones go first. One whose request is being worked on
/// stays, unless its client is silent.
bool make_room(http_core& core, bool only_idle) {
  using phase = http_connection::phase;
  const auto cost = [](const auto& one) {
    const auto doing = one->doing();
    if (one->is_live())
      return 2;
    return doing <= phase::lingering ? 0 : doing < phase::answering || one->is_stalled() ? 1 : 2;
  };
  auto cheapest = std::ranges::find(core.open, 0, cost); // This spares a look at all connections.
  if (cheapest == core.open.end() && !only_idle)
    cheapest = std::ranges::min_element(core.open, {}, cost);
  if (cheapest == core.open.end() || cost(*cheapest) == 2)
    return false;
  (*cheapest)->close();
  return true;
}

void await_answers(http_core& core, moment earliest, moment latest,
                   const std::shared_ptr<std::promise<void>>& done) {
  const auto is_busy = [](const auto& one) {
    const auto doing = one->doing();
    return doing == http_connection::phase::receiving || doing == http_connection::phase::answering;
  };
  const auto now = std::chrono::steady_clock::now();
  if (core.open.empty() || now >= latest || (now >= earliest && std::ranges::none_of(core.open, is_busy)))
    return done->set_value();
  const auto timer = std::make_shared<boost::asio::steady_timer>(core.io, std::chrono::milliseconds{20});
  timer->async_wait(
    [&core, timer, earliest, latest, done](const auto&) { await_answers(core, earliest, latest, done); });
}

} // namespace

struct http_server::impl {
  explicit impl(std::vector<std::shared_ptr<http_core>> all)
    : cores(std::move(all)), door(cores.front()->io) {}

  void accepted(tcp::socket socket) const;
  void hand_over(tcp::socket socket, https_context tls, std::size_t thread, std::size_t tries) const;
  void adopt(tcp::socket socket, https_context tls, std::size_t thread, std::size_t tries) const;

  const std::vector<std::shared_ptr<http_core>> cores;
  acceptor door;
  /// Keeps the threads running while they have no connection.
  std::vector<boost::asio::executor_work_guard<boost::asio::io_context::executor_type>> keep_running;
  tcp::endpoint address;
  std::vector<std::thread> threads;
};

/// Runs on the first thread, which is therefore the only one to use the certificate and `admits`.
void http_server::impl::accepted(tcp::socket socket) const {
  const auto& first = *cores.front();
  const auto& how = first.server->listener;
  ++first.counters->connections;
  if (boost::system::error_code ignored;
      how.admits && !how.admits(socket.remote_endpoint(ignored).address().to_string())) {
    ++first.counters->displaced;
    return;
  }
  auto tls = how.certificate ? how.certificate->current() : nullptr;
  const auto idlest = std::ranges::min_element(cores, {}, [](const auto& each) { return each->load.load(); });
  if (idlest == cores.begin())
    adopt(std::move(socket), std::move(tls), 0, 1);
  else
    hand_over(std::move(socket), std::move(tls), static_cast<std::size_t>(idlest - cores.begin()), 1);
}

void http_server::impl::hand_over(tcp::socket socket, https_context tls, std::size_t thread,
                                  std::size_t tries) const {
  auto& core = *cores[thread];
  boost::system::error_code failed;
  const int descriptor = socket.release(failed);
  tcp::socket moved{core.io};
  moved.assign(address.protocol(), descriptor, failed);
  if (failed) {
    ::close(descriptor);
    return;
  }
  ++core.load;
  core.post([this, moved = std::move(moved), tls = std::move(tls), thread, tries]() mutable {
    adopt(std::move(moved), std::move(tls), thread, tries);
    --cores[thread]->load;
  });
}

/// At the limit, a connection goes from thread to thread until one can make room for it. The first lap only
/// looks for an idle connection. After the second, the new one is closed.
void http_server::impl::adopt(tcp::socket socket, https_context tls, std::size_t thread,
                              std::size_t tries) const {
  auto& core = *cores[thread];
  const auto others = core.server->open++;
  const bool is_full =
    others >= core.limits.connections + core.server->live_streams || others >= core.limits.descriptors;
  core.counters->displaced += is_full && tries == 1 ? 1U : 0U;
  if (!is_full || make_room(core, cores.size() > 1 && tries <= cores.size()))
    return std::make_shared<http_connection>(std::move(socket), cores[thread])->start(tls);
  --core.server->open;
  if (cores.size() > 1 && tries < 2 * cores.size())
    hand_over(std::move(socket), std::move(tls), (thread + 1) % cores.size(), tries + 1);
}

void http_server::finish(std::chrono::nanoseconds limit) {
  constexpr std::chrono::milliseconds grace{500};
  const auto now = std::chrono::steady_clock::now();
  impl_->cores.front()->server->is_finishing = true;
  impl_->cores.front()->post([this] { impl_->door.close(); });
  for (const auto& core : impl_->cores) {
    const auto done = std::make_shared<std::promise<void>>();
    core->post([=] { await_answers(*core, now + grace, now + limit, done); });
    done->get_future().wait();
  }
}

http_server::http_server() = default;

expected<std::unique_ptr<http_server>, explained>
http_server::listen(const std::string& host, std::uint16_t port, http_handler handler, http_limits limits,
                    std::shared_ptr<http_counters> counters, listener_options how) {
  std::unique_ptr<http_server> server{new http_server};
  const std::shared_ptr<http_shared> shared{new http_shared{std::move(handler), std::move(how)}};
  std::vector<std::shared_ptr<http_core>> cores(std::max<std::size_t>(shared->listener.threads, 1));
  std::ranges::generate(cores, [&] { return std::make_shared<http_core>(shared, limits, counters); });
  server->impl_ = std::make_unique<impl>(std::move(cores));
  auto& made = *server->impl_;
  boost::system::error_code failed;
  auto address = boost::asio::ip::make_address(host == "localhost" ? "127.0.0.1" : host, failed);
  if (failed) {
    const auto found = tcp::resolver{made.cores.front()->io}.resolve(host, "", failed);
    if (failed)
      return unexpected(explained{
        fmt::format("cannot listen on {}: {} (give an IP address of this machine)", host, failed.message())});
    address = found.begin()->endpoint().address();
  }
  const auto bound = made.door.open({address, port}, {.reuse_port = shared->listener.shares_port});
  if (!bound)
    return unexpected(explained{fmt::format("cannot listen on {}:{}: {}", host, port, bound.error().text)});
  made.address = *bound;
  made.door.start([raw = &made](tcp::socket socket) { raw->accepted(std::move(socket)); });
  for (const auto& core : made.cores) {
    made.keep_running.emplace_back(core->io.get_executor());
    made.threads.emplace_back([core] {
      ::pthread_setname_np(::pthread_self(), "troupe-http");
      core->io.run();
    });
  }
  return server;
}

http_server::~http_server() {
  if (!impl_ || impl_->threads.empty())
    return;
  impl_->cores.front()->post([this] { impl_->door.close(); });
  for (const auto& core : impl_->cores)
    core->end([own = core.get()] {
      for (const auto& each : std::list{own->open})
        each->stop();
    });
  impl_->keep_running.clear();
  for (auto& each : impl_->threads)
    each.join(); // ends when nothing is open any more
  impl_->cores.front()->server->handler = nullptr;
}

std::uint16_t http_server::port() const {
  return impl_->address.port();
}

} // namespace troupe::transport

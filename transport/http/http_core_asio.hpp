// SPDX-License-Identifier: BSD-3-Clause
// What the connections on one thread of an HTTP server share. Handlers that answer late may keep it for
// longer than the server. Other threads may only use post() and `load`.
#pragma once

#include "transport/http/http_server.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <list>
#include <mutex>

namespace troupe::transport {

class http_connection;

/// A connection frees a larger buffer between two requests.
constexpr std::size_t idle_buffer_bytes = 4'096;

/// What all threads of a server share.
struct http_shared {
  http_handler handler;
  const listener_options listener;
  std::atomic<std::size_t> open = 0;         ///< The connections of all threads.
  std::atomic<std::size_t> live_streams = 0; ///< So many of those have had a live stream as their answer.
  std::atomic<bool> is_finishing = false;    ///< No connection is kept after its answer.
  std::recursive_mutex routes_guard = {};

  /// Hold the result while the code of a route runs. See listener_options::is_thread_safe.
  std::unique_lock<std::recursive_mutex> lock_routes(bool is_thread_safe) {
    return is_thread_safe ? std::unique_lock{routes_guard, std::defer_lock} : std::unique_lock{routes_guard};
  }
};

struct http_core {
  http_core(std::shared_ptr<http_shared> of, http_limits bounds, std::shared_ptr<http_counters> counts)
    : server(std::move(of)), limits(bounds), counters(std::move(counts)) {}

  /// Runs `what` on this core's thread. Returns false if the server has ended.
  bool post(auto what) {
    const std::lock_guard hold{guard_};
    if (!ended_)
      boost::asio::post(io, std::move(what));
    return !ended_;
  }
  /// Runs `last`. From then on, post() returns false.
  void end(std::function<void()> last) {
    const std::lock_guard hold{guard_};
    boost::asio::post(io, std::move(last));
    ended_ = true;
  }

  /// Without the hint that one thread runs it. With that, posts of other threads could overtake its own.
  boost::asio::io_context io;
  const std::shared_ptr<http_shared> server;
  const http_limits limits;
  const std::shared_ptr<http_counters> counters;
  /// The open connections. The one that has been quiet for longest comes first, and is the first to make
  /// room.
  std::list<std::shared_ptr<http_connection>> open;
  std::atomic<std::size_t> load = 0; ///< Those connections, and the ones on their way to this thread.
  std::chrono::steady_clock::time_point last_refusal; ///< When the latest delayed answer is due.

private:
  std::mutex guard_;
  bool ended_ = false;
};

} // namespace troupe::transport

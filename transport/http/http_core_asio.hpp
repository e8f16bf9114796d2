// SPDX-License-Identifier: BSD-3-Clause
// What the connections of one HTTP server share. Handlers that answer late may keep it for longer than the
// server. Only post() may be called from other threads than the server's.
#pragma once

#include "transport/http/http_server.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <map>
#include <mutex>

namespace troupe::transport {

class http_connection;

/// A connection frees a larger buffer between two requests.
constexpr std::size_t idle_buffer_bytes = 4'096;

struct http_core {
  http_core(http_handler handle, http_limits bounds, std::shared_ptr<http_counters> counts)
    : handler(std::move(handle)), limits(bounds), counters(std::move(counts)) {}

  /// Runs `what` on the server's thread. Returns false if the server has ended.
  bool post(std::function<void()> what) {
    const std::lock_guard hold{guard_};
    if (!ended_)
      boost::asio::post(io, std::move(what));
    return !ended_;
  }
  /// Runs `last`. From then on, post() returns false.
  void end(std::function<void()> last) {
    post(std::move(last));
    const std::lock_guard hold{guard_};
    ended_ = true;
  }

  /// Without the hint that one thread runs it. With that, posts of other threads could overtake its own.
  boost::asio::io_context io;
  http_handler handler;
  const http_limits limits;
  const std::shared_ptr<http_counters> counters;
  /// Open connections by their last step, the one without a step for longest first.
  std::map<std::uint64_t, std::shared_ptr<http_connection>> open;
  std::size_t live_streams = 0; ///< So many of those connections have had a live stream as their answer.
  std::uint64_t steps = 0;
  listener_options listener;
  std::chrono::steady_clock::time_point last_refusal; ///< When the latest delayed answer is due.
  bool is_finishing = false; ///< no connection is kept after its answer

private:
  std::mutex guard_;
  bool ended_ = false;
};

} // namespace troupe::transport

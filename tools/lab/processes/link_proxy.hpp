// SPDX-License-Identifier: BSD-3-Clause
// A TCP proxy on loopback between a worker and the controller. It can hold back, delay and close what passes.
// A thread of its own moves the data. Thread-safe.
#pragma once

#include "actors/store/posix_file.hpp"

#include <chrono>
#include <cstdint>
#include <mutex>
#include <thread>

namespace troupe::lab {

class link_proxy {
public:
  struct conditions {
    bool held = false;                 ///< nothing passes, and new connections wait; all goes on afterwards
    std::chrono::milliseconds delay{}; ///< of all data, in both directions
    bool muted = false;                ///< only what the worker sends is held back
  };

  /// Listens on a free port, and connects each connection to port `to` of loopback.
  explicit link_proxy(std::uint16_t to);
  ~link_proxy();
  link_proxy(const link_proxy&) = delete;
  link_proxy& operator=(const link_proxy&) = delete;

  std::uint16_t port() const { return port_; } ///< 0: it cannot listen
  void set(conditions now);
  void close_connections();
  /// Closes the connections only towards those who have dialled, as a firewall does that has forgotten them.
  /// The other ends stay open, and hear nothing more.
  void reset_diallers();

private:
  struct orders {
    conditions now;
    bool closes = false;
    bool resets = false;
  };

  void run(const std::stop_token& ended);
  orders take_orders();
  void wake() const;

  const std::uint16_t to_;
  std::uint16_t port_ = 0;
  store::unique_fd listener_;
  store::unique_fd news_; ///< readable when the thread should look again
  std::mutex guard_;
  orders orders_;
  std::jthread thread_; // last: it uses the others
};

} // namespace troupe::lab

// SPDX-License-Identifier: BSD-3-Clause
// The I/O thread of a network and what its connections share: the event loop, large buffers, and an inbox for
// calls from other threads (one wake-up per burst). After each burst of reads and after the inbox, a turn
// ends: hooks run, and connections with new output are flushed. No timer delays output.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/time.hpp"
#include "transport/secure_channel.hpp"

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace troupe::transport {

/// Something that has output for a socket at the end of a turn.
class flushable {
public:
  virtual ~flushable() = default;
  virtual void flush() = 0;
};

class io_loop {
public:
  io_loop();
  ~io_loop();
  io_loop(const io_loop&) = delete;
  io_loop& operator=(const io_loop&) = delete;

  /// Starts the thread. Tasks posted before run first.
  void start();
  /// Stops the thread after the queued tasks. Later tasks are dropped. Must not be
  /// called on the thread itself.
  void stop();

  // ---- any thread
  bool on_thread() const { return std::this_thread::get_id() == thread_id_.load(std::memory_order_relaxed); }
  void post(std::function<void()> task);
  static time_point now();

  // ---- the I/O thread
  boost::asio::io_context& context() { return *context_; }
  void at_turn_end(std::function<void()> hook) { hooks_.push_back(std::move(hook)); }
  void flush_later(std::shared_ptr<flushable> what) { dirty_.push_back(std::move(what)); }
  void end_turn();

  io_buffers cipher; ///< for encrypted output; must be empty before another connection uses it
  bytes received;    ///< for data read from sockets
  bytes staging;     ///< collects small frames for one record
  std::array<std::uint8_t, 4096> scratch{}; ///< for negotiations, and for payloads that are skipped

private:
  void serve();
  void wake();
  void drain();

  std::unique_ptr<boost::asio::io_context> context_;
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{};
  std::mutex mutex_;
  std::vector<std::function<void()>> inbox_;
  bool woken_ = false;
  bool stopped_ = false;
  std::vector<std::function<void()>> hooks_;
  std::vector<std::shared_ptr<flushable>> dirty_;
  std::vector<std::shared_ptr<flushable>> flushing_;
};

} // namespace troupe::transport

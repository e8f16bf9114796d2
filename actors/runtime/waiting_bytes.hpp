// SPDX-License-Identifier: BSD-3-Clause
// Limits the size of the messages that wait for an actor. Senders take a share before they send, and the
// actor gives it back. Thread-safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace troupe {

class waiting_bytes {
public:
  explicit waiting_bytes(std::size_t most) : most_(most) {}

  /// Returns false, and counts nothing, if too much is waiting.
  bool take(std::size_t size) {
    if (waiting_.load(std::memory_order_relaxed) + size > most_)
      return false;
    add(size);
    return true;
  }
  /// Counts a message that is sent whatever the limit is.
  void add(std::size_t size) { waiting_.fetch_add(size, std::memory_order_relaxed); }
  void give_back(std::size_t size) {
    auto now = waiting_.load(std::memory_order_relaxed);
    while (!waiting_.compare_exchange_weak(now, now - std::min(now, size), std::memory_order_relaxed))
      continue;
  }
  /// The receiver restarts, so what was waiting is lost.
  void reset() { waiting_.store(0, std::memory_order_relaxed); }
  std::size_t waiting() const { return waiting_.load(std::memory_order_relaxed); }

private:
  std::size_t most_;
  std::atomic<std::size_t> waiting_{0};
};

} // namespace troupe

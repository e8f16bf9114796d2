// SPDX-License-Identifier: BSD-3-Clause
// Writes the lines of a node to standard output, one at a time and in order, from any thread. Output never
// blocks or ends a node. Lines wait in a bounded queue, which drops the oldest when it is full. With a full
// disk or a reader that is gone, lines are lost. Repeated warnings are collapsed to a count. Answers to
// commands use the same queue, but are never collapsed and wait for room.
#pragma once

#include "actors/runtime/node_context.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

namespace troupe {

class console final : public log_sink {
public:
  static constexpr std::size_t queued_lines_max = 8192;

  /// Once `stopped` returns true, output that nobody reads is dropped after a second.
  explicit console(
    log_level least, std::function<bool()> stopped = [] { return false; });
  ~console() override; ///< calls flush()
  console(const console&) = delete;
  console& operator=(const console&) = delete;

  bool wants(log_level level) const override;
  void write(log_level level, std::string_view actor, time_point at, std::string_view line) override;
  /// Prints the answer to a command, which may have several lines.
  void say(std::string_view text);
  /// Waits until everything queued has been written. Returns false if nobody reads it and
  /// the process is about to end.
  bool flush();
  std::size_t dropped() const;
  /// True if a write has failed, as on a full disk. A reader that is gone does not count.
  bool has_failed() const;
  /// Takes effect at once. Callable on any thread.
  void set_level(log_level least) { least_ = least; }

private:
  struct queue;

  // Shared with the writer thread, which is abandoned if it is blocked in a write.
  std::shared_ptr<queue> queue_;
  std::thread writer_;
  std::function<bool()> stopped_;
  std::atomic<log_level> least_;
};

/// Converts "trace" ... "off". The configuration has checked the word.
log_level parse_log_level(std::string_view word);

} // namespace troupe

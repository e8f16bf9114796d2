// SPDX-License-Identifier: BSD-3-Clause
// Reads commands from a pipe, or from a terminal with history and completion (libedit). Reading stops at the
// end of input or when the process is told to stop.
#pragma once

#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::repl {

/// While it exists, turns SIGINT, SIGTERM and SIGHUP into a readable descriptor, and ignores signals
/// that would end or stop a node without need. Create it before other threads, as those would
/// receive the signals otherwise.
class stop_signal {
public:
  /// Without `hangup_ends`, SIGHUP is left to a signal_watch.
  explicit stop_signal(bool hangup_ends = true);
  ~stop_signal();
  stop_signal(const stop_signal&) = delete;
  stop_signal& operator=(const stop_signal&) = delete;

  int descriptor() const { return descriptor_; }
  void raise() const; ///< acts as if the process had been told to stop
  void wait() const;
  bool raised() const;

private:
  sigset_t ending_;
  int descriptor_;
};

class line_source {
public:
  /// Longer lines are cut to one byte more, so that the reader refuses them.
  static constexpr std::size_t line_size_max = 65'536;

  virtual ~line_source() = default;
  /// The next line without its newline. Nothing at the end of input or after a stop signal.
  virtual std::optional<std::string> next() = 0;
};

/// Reads lines from a pipe or file.
std::unique_ptr<line_source> piped_lines(int input, const stop_signal& stop);
/// Reads lines from the terminal with the prompt "> ". Completes `words` at the start of a line. In the
/// background of a shell, it waits until the terminal is returned. Use it only on the thread that made it.
std::unique_ptr<line_source> edited_lines(const stop_signal& stop, const std::vector<std::string>& words);

} // namespace troupe::repl

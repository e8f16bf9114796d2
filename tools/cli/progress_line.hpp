// SPDX-License-Identifier: BSD-3-Clause
// Shows the progress of a long transfer on standard error, if that is a terminal.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace troupe::cli {

/// "1.5 GiB"
std::string size_text(std::uint64_t bytes);

class progress_line {
public:
  /// `size` is 0 if it is not known. Nothing is shown without a title.
  progress_line(std::string title, std::uint64_t size);
  ~progress_line() { end(); }
  progress_line(const progress_line&) = delete;
  progress_line& operator=(const progress_line&) = delete;

  void add(std::uint64_t bytes);
  /// These bytes were there before.
  void skip(std::uint64_t bytes) { skipped_ += bytes; }
  /// Shows a text until the next progress.
  void say(const std::string& text);
  /// The same without the number of bytes.
  void show(const std::string& text);
  /// Removes the line.
  void end();

private:
  using clock = std::chrono::steady_clock;

  std::string title_;
  std::uint64_t size_;
  std::uint64_t skipped_ = 0;
  std::uint64_t done_ = 0; ///< without those
  clock::time_point begun_ = clock::now();
  clock::time_point shown_ = begun_;
  bool is_shown_ = false;
};

} // namespace troupe::cli

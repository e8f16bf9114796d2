// SPDX-License-Identifier: BSD-3-Clause
// An open file that closes itself, except for standard streams.
#pragma once

#include <cerrno>
#include <utility>

#include <unistd.h>

namespace troupe::cli {

class open_file {
public:
  open_file() = default;
  explicit open_file(int of) : of_(of) {}
  open_file(open_file&& other) noexcept : of_(std::exchange(other.of_, -1)) {}
  open_file& operator=(open_file&& other) noexcept {
    std::swap(of_, other.of_);
    return *this;
  }
  ~open_file() {
    const int error = errno; // `file = open_file{::open(...)}` closes the old file before errno is read
    if (of_ > STDERR_FILENO)
      ::close(of_);
    errno = error;
  }
  explicit operator bool() const { return of_ >= 0; }
  int get() const { return of_; }

private:
  int of_ = -1;
};

} // namespace troupe::cli

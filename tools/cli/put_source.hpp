// SPDX-License-Identifier: BSD-3-Clause
// The file or pipe that `troupe put` reads, piece by piece.
#pragma once

#include "messages/types/expected.hpp"
#include "tools/cli/open_file.hpp"

#include <cstdint>
#include <string>

#include <sys/stat.h>

namespace troupe::cli {

class put_source {
public:
  /// Without a name it is standard input.
  static expected<put_source, explained> open(const std::string& name);

  /// An empty piece is the end. Fails there if the file was changed meanwhile.
  expected<std::string, explained> next();
  /// Begins again. A pipe can do so only until its second piece is read.
  bool rewind();
  /// 0 if it is not known.
  std::uint64_t size() const;
  /// Bytes that next() has returned.
  std::uint64_t taken() const { return taken_; }

private:
  put_source() = default;
  expected<std::string, explained> read_piece();
  bool has_changed() const;

  open_file from_;
  struct stat known_{}; ///< before the first byte was read
  off_t start_ = 0;     ///< standard input may be in the middle of a file
  std::string first_;   ///< piece of a pipe
  std::uint64_t taken_ = 0;
  bool has_ended_ = false;
};

} // namespace troupe::cli

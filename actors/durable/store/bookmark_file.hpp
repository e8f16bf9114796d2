// SPDX-License-Identifier: BSD-3-Clause
// A file with the last bookmark that a process has left in its database, by which the next process notices
// that the database has lost commits meanwhile. PostgreSQL takes a damaged record in its log for the end of
// that log, so it can lose commits in a crash that also ends the processes which know of them.
//
// The file is not synced, so it may lag behind after a power cut. Any thread may use the object.
#pragma once

#include "actors/durable/store/bookmarks.hpp"
#include "actors/store/posix_file.hpp"

#include <optional>

namespace troupe::durable {

class bookmark_file {
public:
  struct content {
    bookmark mark;
    std::uint64_t written_s; ///< Since 1970.
  };
  /// Returns nullopt if the file is missing or damaged, or was written for another `origin`.
  static std::optional<content> read(const std::filesystem::path& file, std::string_view origin);

  /// If the file cannot be written, set() does nothing: a worker may run from a read-only folder.
  bookmark_file(const std::filesystem::path& file, std::string origin);
  void set(bookmark written) const;

private:
  expected<store::unique_fd, int> file_;
  const std::string origin_;
};

} // namespace troupe::durable

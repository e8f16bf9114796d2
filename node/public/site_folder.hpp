// SPDX-License-Identifier: BSD-3-Clause
// Serves the static files of the public port. Each request looks at the disk, so a deploy may replace the
// folder, or a link to it, at any time. Thread-safe.
#pragma once

#include "messages/types/http.hpp"

#include <array>
#include <filesystem>
#include <mutex>
#include <unordered_map>

namespace troupe {

/// Returns the path with its links resolved, if it then lies within the folder.
std::optional<std::filesystem::path> path_within(const std::filesystem::path& folder,
                                                 const std::filesystem::path& path);

class site_folder {
public:
  /// A file of this size is read without blocking for long.
  static constexpr std::size_t quick_bytes = 1U << 20U;

  explicit site_folder(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// The ETag is a hash of the content, so all workers agree on it. Without `may_block`, the result is
  /// nullopt if a large file has to be read for that hash.
  std::optional<http_response> response_to(const http_request& request, bool may_block);

private:
  std::string known_tag(const std::string& version);

  const std::filesystem::path folder_;
  std::array<std::mutex, 64> reading_; // Each large file has one of these, by the hash of its version.
  std::mutex guard_;
  std::unordered_map<std::string, std::string> tags_; // By the inode, the size and the times of each file.
};

} // namespace troupe

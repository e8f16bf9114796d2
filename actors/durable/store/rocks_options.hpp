// SPDX-License-Identifier: BSD-3-Clause
// How troupe sets RocksDB up (docs/decisions/0048-rocksdb-for-durable-actors.md). Any thread may call these
// functions.
#pragma once

#include <cstdint>
#include <filesystem>

namespace rocksdb {
struct Options;
}

namespace troupe::durable {

/// Returns about how large a log or a table file gets. Files are smaller on a small disk, as compacting them
/// would otherwise need more room than the disk can keep free.
std::uint64_t rocks_file_size(const std::filesystem::path& folder);
/// While compactions keep up, each writes at most so many files before it deletes those that they replace.
constexpr std::uint64_t compacted_files_max = 32;

rocksdb::Options rocks_options(const std::filesystem::path& folder);

} // namespace troupe::durable

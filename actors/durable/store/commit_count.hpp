// SPDX-License-Identifier: BSD-3-Clause
// Tells whether a RocksDB database has all commits that it once confirmed (docs/protocols/durable.md,
// "Damage"). RocksDB cannot tell that itself. It takes a log or a manifest that is cut short, or has a
// damaged length, for the trace of a crash, and opens without the records behind that place.
//
// To notice that, the table gives each commit a number, and keeps two checks:
// - Each commit adds 1 to a count in the database, and stores its number beside that count. If a commit in
//   the middle is lost, the count falls behind the number.
// - The file `commits` has a copy of the number. If the last commits are lost, the number in the database
//   falls behind that copy.
//
// A table of LMDB keeps such a file, too (see lmdb_table.hpp).
//
// The table owns these objects, and uses them on its thread.
#pragma once

#include "actors/durable/store/table.hpp"
#include "actors/store/posix_file.hpp"

namespace rocksdb {
class MergeOperator;
}

namespace troupe::durable {

struct commit_count {
  /// The key of the record. It sorts before all_keys, so no walk has to merge the record's many parts.
  static constexpr std::string_view key{"\0", 1};

  std::uint64_t counted = 0;
  std::uint64_t last = 0;

  /// A database must be opened with this operator, which adds the counts up.
  static std::shared_ptr<rocksdb::MergeOperator> merger();
  static std::optional<commit_count> decode(std::string_view value);
  std::string encoded() const;
};

/// The file with the number of the last confirmed commit. It is written after each commit, but not synced, as
/// that would double the time of a commit.
class commit_mark {
public:
  static constexpr auto file_name = "commits";

  /// Returns the number in the file.
  static table_result<std::uint64_t> read_alone(const std::filesystem::path& file);
  /// Returns the number of the last commit of RocksDB that is known to be confirmed. After a power cut, the
  /// file may be some seconds behind, so this function also searches the logs of RocksDB.
  static table_result<std::uint64_t> read(const std::filesystem::path& folder);
  /// Opens the file, or creates it, and durably sets it to `last`.
  static table_result<commit_mark> open(const std::filesystem::path& file, std::uint64_t last);

  /// The commit must be durable, or a power cut would look like damage. Returns a value of errno, or 0.
  int set(std::uint64_t last) const;
  /// Returns what any process has set last, or 0 if that cannot be read.
  std::uint64_t get() const;
  bool is_at(const std::filesystem::path& file) const { return is_file_at(file_, file); }

private:
  explicit commit_mark(store::unique_fd file) : file_(std::move(file)) {}

  store::unique_fd file_;
};

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// One open RocksDB database with the records of a store of format 2. Opening it proves that it has all
// commits (see commit_count.hpp), and each read checks the checksums of what it reads. All calls block, and
// only one thread at a time may make them.
//
// A table does not recover from an error of the disk. RocksDB's own recovery leaves some versions unable to
// write, so the owner opens the table again instead.
#pragma once

#include "actors/durable/store/table.hpp"

#include <filesystem>
#include <memory>

namespace troupe::durable {

class rocks_table {
public:
  enum class mode : std::uint8_t {
    /// Changes no file. No process may write meanwhile, as RocksDB does not define what happens then.
    reading,
    /// Changes no file, and shows the records of one moment, although another process may be writing.
    reading_beside_writer,
    writing,
    /// For a table with a damaged file. Each compaction of that file would fail, and stop all writes.
    writing_without_compactions,
  };

  /// Makes a table in a folder that has none, and fills it durably.
  static table_result<> create(const std::filesystem::path& folder, const table_walker& records);
  /// Opening a table for writing makes all that it shows durable, and needs some room on the disk for that.
  static table_result<std::unique_ptr<rocks_table>> open(const std::filesystem::path& folder, mode how);
  /// Returns whether a file with this name is part of a table.
  static bool has_file(const std::string& name);
  /// Returns whether another process has the table open for writing. This process must not have it open.
  static bool is_in_use(const std::filesystem::path& folder);

  virtual ~rocks_table() = default;

  virtual bool is_writable() const = 0;
  /// The number of the last commit.
  virtual std::uint64_t last_commit() const = 0;
  /// Whether the log ended with an incomplete commit when the table was opened. That commit is dropped.
  virtual bool had_unfinished_commit() const = 0;
  /// Estimates the bytes of all records. Erased and replaced ones count until a compaction drops them.
  virtual std::uint64_t size() const = 0;
  /// The bytes in level 0 and in the level below it, which RocksDB has to compact in one piece. They pile up
  /// while compactions lag behind the commits.
  virtual std::uint64_t compaction_backlog() const = 0;
  /// The first error of a thread of RocksDB, after which the table must not be written to.
  virtual std::optional<table_error> background_error() const = 0;

  /// The value is empty if the part of a file that may have this key is damaged.
  virtual actor_store::result<std::optional<std::string>> find(std::string_view key) = 0;
  virtual actor_store::result<> walk(walked_keys keys, const record_visitor& visit) = 0;
  /// Writes and syncs the changes as one commit. After an error, only opening the table again tells whether
  /// it has that commit.
  virtual table_result<> write(std::span<const shard_commit* const> commits) = 0;
  /// Takes a snapshot, which later commits do not change. Any thread may read the snapshot through the
  /// walker. Reading fails with `restarted` after the next freeze(), and once the table is closed.
  virtual table_walker freeze() = 0;
  /// The same for the latest records, until the next open_reader().
  virtual table_walker open_reader() = 0;

  /// Moves all records from the log to table files, whose damage cannot pass for a crash.
  virtual table_result<> flush() = 0;
  /// Begins to rewrite the files without their erased and replaced records, a few files at a time.
  virtual void compact() = 0;
  virtual bool is_compacting() const = 0;
};

} // namespace troupe::durable

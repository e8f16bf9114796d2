// SPDX-License-Identifier: BSD-3-Clause
// The file data.mdb of a store of format 1: records in the order of their keys, each with a checksum. Other
// processes may use the file at the same time. All calls block, and only one thread at a time may make them.
// A result of type `int` is 0 or an error code of LMDB.
//
// LMDB trusts its file. One wrong bit in a page hides a record or brings an older version back, and one in
// its head takes the file back by a commit. So each record has a witness with its checksum in another part of
// the file, and each walk compares the two. Each commit also stores its number in the seal, and then copies
// that number to the file data.commits. A transaction whose seal is behind that file has lost a commit
// (docs/protocols/durable.md, "Format 1").
#pragma once

#include "actors/durable/store/commit_count.hpp"

#include <filesystem>
#include <functional>
#include <memory>

struct MDB_env;
struct MDB_txn;

namespace troupe::durable {

class lmdb_table {
public:
  static constexpr auto file_name = "data.mdb";
  static constexpr auto mark_name = "data.commits";

  /// Makes the file, which must be missing, and fills it durably.
  static table_result<> create(const std::filesystem::path& folder, const table_walker& records);
  /// Reads and checks all pages and keys, as a damaged page could crash LMDB later. Other
  /// processes may write meanwhile. view() makes the same checks.
  static table_result<lmdb_table> open(const std::filesystem::path& folder);
  /// Opens the file only to read it, and returns a walker over the table as it is now. While that walker
  /// exists, other processes use no freed page again.
  static table_result<table_walker> view(const std::filesystem::path& folder);

  /// Call this before the first write(). As for write(), no other process may write meanwhile.
  table_result<> open_mark();
  actor_store::result<> walk(walked_keys keys, const record_visitor& visit);
  /// Applies the changes in one transaction, and syncs it. The error no_space means that nothing was written.
  /// After any other error, the whole transaction may have been committed.
  actor_store::result<> write(const record_changes& changes);
  /// Returns whether the table can take so many more bytes, in its free pages or behind the end of its file.
  /// The room behind the end is allocated, so that no other program can take it.
  bool reserve(std::size_t size);
  /// Begins a long read: returns a walker over the table as it is now, which any thread may call. While that
  /// walker exists, LMDB uses no freed page again, so the file grows. The walker fails with `restarted` after
  /// the map had to grow, after a failed write(), and after the next freeze().
  expected<table_walker, explained> freeze();

private:
  using environment = std::unique_ptr<MDB_env, void (*)(MDB_env*)>;
  struct long_read;

  lmdb_table(std::filesystem::path folder, environment opened)
    : folder_(std::move(folder)), environment_(std::move(opened)) {}

  int begin(unsigned flags, MDB_txn*& begun);
  int resize_map(std::size_t size);
  void end_long_read();
  int transact(unsigned flags, const std::function<int(MDB_txn*, unsigned table)>& work);
  std::optional<std::size_t> last_transaction();
  bool can_grow() const;

  std::filesystem::path folder_;
  environment environment_; ///< An error closes the environment, and the next transaction opens it again.
  std::optional<commit_mark> mark_; ///< Empty if a full disk has had no room for the file.
  std::shared_ptr<long_read> long_read_;
  std::size_t allocated_ = 0; ///< The offset up to which reserve() has allocated the file.
  bool was_full_ = false;
};

} // namespace troupe::durable

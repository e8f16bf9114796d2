// SPDX-License-Identifier: BSD-3-Clause
// What the ordered tables below the stores on this machine have in common: RocksDB, LMDB and a map in memory.
// A key in such a table is the shard in two bytes, big endian, and then the key of the record. These are
// plain values and functions, which any thread may use.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/store/posix_file.hpp"

#include <functional>

namespace troupe::durable {

/// A walk calls this function for each record, until it returns false. A damaged record has an empty value.
using record_visitor = std::function<bool(std::string_view key, std::string_view value)>;

struct walked_keys {
  std::string_view from;
  /// The visitor wants no record from this key on, but has to stop by itself. A table may use the key to
  /// avoid reading further, where it could meet damage or many erased records.
  std::string_view until;
  /// The walk descends from the last key before `until`, and the visitor stops by itself below `from`.
  bool is_backward = false;
};
constexpr walked_keys all_keys{{"\0\0", 2}, "\xff\xff\xff"};

/// Visits the records of a table, or of a view of one, in the order of their keys.
using table_walker = std::function<actor_store::result<>(walked_keys keys, const record_visitor& visit)>;

struct table_error {
  store::store_errc code;
  std::string text; ///< Completes the sentence "the durable actors in FOLDER ...".
};
template <class T = void>
using table_result = expected<T, table_error>;

std::string table_key(shard_id shard, std::string_view key);
/// Walks `table` as if `changes` had been made to it: a change hides the table's record with the same key.
actor_store::result<> walk_changed(const table_walker& table, const record_changes& changes, walked_keys keys,
                                   const record_visitor& visit);
/// Passes all records to `take`, a few MiB at a time, and stops at the first error.
table_result<> each_batch(const table_walker& table,
                          const std::function<table_result<>(const record_changes&)>& take);

/// Returns whether the path still leads to this open file or folder.
bool is_file_at(const store::unique_fd& file, const std::filesystem::path& path);
/// `what` says what has failed, as in "cannot be written". `code` is a value of errno.
unexpected<table_error> file_failure(std::string_view what, int code);
unexpected<table_error> found_damage(std::string_view what);

} // namespace troupe::durable

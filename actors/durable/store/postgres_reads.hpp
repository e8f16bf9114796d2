// SPDX-License-Identifier: BSD-3-Clause
// Reads records from PostgreSQL, and checks them (docs/decisions/0062-checksums-in-postgresql.md). The
// functions run on the thread that has the connection.
//
// A checksum shows that a record is as it was written. But a flipped bit in an index or in the header of a
// row, or a page of zeros, can hide a record, which would read as a new actor, or bring an older version
// back. So each record has a witness: a row with the same key and checksum in another table. Each read
// compares the two, and no damage to a single file changes both.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/durable/store/postgres_tables.hpp"

#include <mutex>
#include <set>

namespace troupe::durable {

/// Gives the same bytes as postgres_statements::checksum_term.
std::string record_checksum(shard_id shard, std::string_view key, std::string_view value);

/// Returns the index to which a row's first column, `place`, refers. SQL counts from 1.
inline std::size_t index_in(const std::vector<std::string>& row) {
  return static_cast<std::size_t>(sql_number(row.front()) - 1);
}

using sql_runner = std::function<actor_store::result<sql_rows>(const char*, std::span<const std::string>)>;

/// Implements actor_store::read() with one statement for all loads, and one for all scans. A damaged record
/// is loaded with an empty value. It fails a scan, as its key cannot be trusted.
std::vector<actor_store::result<read_records>>
read_checked(std::span<const shard_reads> reads, table_format format, const sql_runner& run,
             const std::function<void(shard_id)>& report_damage);

/// The witnesses that were written, but not read since. A read notes in the row that its transaction has
/// committed, as a hint bit. Then even the loss of a whole page of the server's folder pg_xact cannot undo a
/// record together with its witness. Thread-safe.
class unread_witnesses {
public:
  /// Returns whether so many have gathered that read() should not wait for the next renewal of a lease.
  bool add(std::span<const shard_commit> commits);
  /// A failure is ignored, as any later read or vacuum has the same effect.
  void read(postgres_connection& connection);

private:
  std::mutex guard_;
  std::set<std::pair<shard_id, std::string>> keys_;
};

} // namespace troupe::durable

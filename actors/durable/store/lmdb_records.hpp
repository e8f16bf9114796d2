// SPDX-License-Identifier: BSD-3-Clause
// Reads and writes the records of lmdb_table within one transaction of LMDB, with their checksums, their
// witnesses and the seal. The functions run on the thread that has the transaction. A result of type `int` is
// 0 or an error code of LMDB, and damage gives MDB_CORRUPTED.
#pragma once

#include "actors/durable/store/table.hpp"

#include <lmdb.h>

namespace troupe::durable::lmdb_records {

/// Returns the id of the last transaction that has kept the witnesses up to date, or 0 if none has.
expected<std::uint64_t, int> read_seal(MDB_txn* transaction, MDB_dbi table);

/// A record whose value is damaged is visited with an empty one. A record that is hidden or outdated, or has
/// a damaged key, fails the walk, but perhaps only after all visits.
int walk_in(MDB_txn* transaction, MDB_dbi table, walked_keys keys, const record_visitor& visit);

/// If the last commit has no seal, `may_seal` says whether this one gives all records their witnesses.
int put_all(MDB_txn* transaction, MDB_dbi table, const record_changes& changes, bool may_seal);

} // namespace troupe::durable::lmdb_records

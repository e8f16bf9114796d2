// SPDX-License-Identifier: BSD-3-Clause
// Keeps a copy of which transactions have committed, and compares the server with that copy
// (docs/decisions/0062-checksums-in-postgresql.md). The functions block, and run on the thread that has the
// connection.
//
// The server's own list is its folder pg_xact, which has two bits for each transaction and no checksum. A
// zeroed sector there undoes records together with their witnesses, and leaves the later commits in place. So
// neither a witness nor a bookmark would reveal the loss.
#pragma once

#include "actors/durable/store/postgres_connection.hpp"

namespace troupe::durable {

/// A sector of 512 bytes in pg_xact has the states of so many transactions.
constexpr std::int64_t ids_per_sector = 2'048;

/// Adds the latest transactions to the copy. After a failure, the next call covers them, too.
expected<void, sql_error> copy_transaction_states(postgres_connection& connection);
/// Does the same unless the copy has reached this sector. Until then, the copy of the sector before it was
/// written by a transaction of that very sector, and would be lost with it.
expected<void, sql_error> copy_up_to_sector(postgres_connection& connection, std::int64_t sector);
/// Fails if the server has forgotten a commit. Tables without a copy pass.
expected<void, sql_error> check_transaction_states(postgres_connection& connection);

} // namespace troupe::durable

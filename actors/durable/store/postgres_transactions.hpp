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

/// Adds the latest transactions to the copy. A failure is ignored, as the next call covers them, too.
void copy_transaction_states(postgres_connection& connection);
/// Fails if the server has forgotten a commit. Tables without a copy pass.
expected<void, sql_error> check_transaction_states(postgres_connection& connection);

} // namespace troupe::durable

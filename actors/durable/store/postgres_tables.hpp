// SPDX-License-Identifier: BSD-3-Clause
// Creates, migrates and checks the tables of the store in PostgreSQL (docs/protocols/durable.md,
// "PostgreSQL"). The functions block, and run on the thread that opens the store.
#pragma once

#include "actors/durable/store/postgres_connection.hpp"

namespace troupe::durable {

/// Checks the server's version, and creates or migrates the tables. Returns one row with a warning for each
/// setting that can lose commits. If `if_empty` has a text, missing tables are an error with that text.
expected<sql_rows, sql_error> prepare_database(postgres_connection& connection, std::string_view if_empty);
/// Fails unless the database has records that this program can scan. They are the same in both formats.
expected<void, sql_error> require_records(postgres_connection& connection);

/// Implements actor_store::raise_format().
expected<sql_rows, sql_error> raise_postgres_format(postgres_connection& connection);

} // namespace troupe::durable

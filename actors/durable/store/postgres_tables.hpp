// SPDX-License-Identifier: BSD-3-Clause
// Finds, creates, migrates and checks the tables of the store in PostgreSQL (docs/protocols/durable.md,
// "PostgreSQL"). The functions block, and run on the thread that opens the store.
#pragma once

#include "actors/durable/store/postgres_connection.hpp"

#include <functional>

namespace troupe::durable {

using line_logger = std::function<void(const std::string&)>;

/// The tables of an earlier format can be read with postgres_statements::earlier_format_steps, but must be
/// migrated before anything is written.
enum class table_format : std::uint8_t { earlier, current };

/// Finds the tables of the connection's role, or creates them, and ties the connection to their schema. Takes
/// all rights on them away from other roles. If `if_empty` has a text, missing tables are an error with that
/// text.
expected<table_format, sql_error> prepare_tables(postgres_connection& connection, std::string_view if_empty,
                                                 const line_logger& say);
/// Finds tables that the connection's role may read, and changes nothing in the database.
expected<table_format, sql_error> require_tables(postgres_connection& connection);

/// Follows prepare_tables(). Fails while a process of an earlier release renews its leases, and locks all
/// such processes out otherwise. The migration is one transaction, which has no time limit.
expected<void, sql_error> migrate_tables(postgres_connection& connection, const line_logger& say);

} // namespace troupe::durable

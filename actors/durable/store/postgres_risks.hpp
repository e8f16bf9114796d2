// SPDX-License-Identifier: BSD-3-Clause
// Finds the settings of a server of PostgreSQL by which it can lose a commit that it has confirmed
// (docs/guides/clusters.md, "A database that can lose commits"). The functions block, and run on the thread
// that opens the store.
#pragma once

#include "actors/durable/store/postgres_tables.hpp"

namespace troupe::durable {

/// Returns the text of an error about a risk, with the ways out. `remedy` says how to mend the server.
std::string refusal_of_risk(std::string_view risk, std::string_view remedy);
/// Returns that text for a server without fsync.
std::string refusal_of_no_fsync();

/// Fails if the server, or a standby that the URL names, can lose commits. Other standbys only give a
/// warning, as only an operator can move the workers to them.
expected<void, sql_error> refuse_risky_server(postgres_connection& connection, const line_logger& warn);
/// Fails if the tables of the connection's schema do not survive a crash of the server.
expected<void, sql_error> refuse_unlogged_tables(postgres_connection& connection);

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Checks the records that PostgreSQL returns (docs/decisions/0062-checksums-in-postgresql.md). The functions
// are pure, so any thread may use them.
//
// A checksum shows that a record is as it was written. But one flipped bit in an index or in the header of a
// row can hide a record, which would read as a new actor, or bring an older version back. So on a server that
// has no checksums on its pages, each record has a witness: a row with the same key and checksum in another
// table. Each read compares the two, and no damage to a single file changes both.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/durable/store/postgres_connection.hpp"

namespace troupe::durable {

/// Gives the same bytes as postgres_statements::checksum_term.
std::string record_checksum(shard_id shard, std::string_view key, std::string_view value);

/// Takes the value out of a row of postgres_statements::load_sql. That of a damaged record is empty.
std::optional<std::string> checked_value(shard_id shard, std::string_view key, std::vector<std::string>& row);

/// Takes the page out of the rows that postgres_statements::scan_sql has for one range. Any damage fails the
/// whole page, as the key of a damaged record cannot be trusted.
actor_store::result<record_page> checked_page(shard_id shard, const key_range& range,
                                              std::span<std::vector<std::string>> rows);

} // namespace troupe::durable

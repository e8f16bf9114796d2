// SPDX-License-Identifier: BSD-3-Clause
// The table troupe_transactions has one row for each sector of pg_xact. A row lists the committed ids of all
// programs on the server, and not only ours, as ids without gaps need few ranges.
//
// A row notes the transaction and the table that have stored it. If these are not its xmin and its tableoid,
// the row comes from a dump, and may describe another server.
#include "actors/durable/store/postgres_transactions.hpp"

#include "actors/durable/store/records.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

// The next three statements are one transaction. They do nothing while another process is at this work, so
// that no renewal waits for that one.

// Drops the rows of a dump, and those from before the oldest witness that is not frozen. A frozen row no
// longer depends on pg_xact.
constexpr auto drop_needless_sql = R"(
  DELETE FROM troupe_transactions WHERE sector < (
    SELECT CASE WHEN (SELECT xmin = noted_by AND tableoid = noted_in FROM troupe_transactions ORDER BY sector DESC LIMIT 1)
                THEN (pg_current_xact_id()::text::bigint - age(relfrozenxid)) / 2048 ELSE 9223372036854775807 END
    FROM pg_class WHERE oid = 'troupe_witnesses'::regclass
    AND pg_try_advisory_xact_lock(hashtext('troupe_transactions'), oid::int)))";

// Copies the states of the new transactions, and of those that were in progress during the previous copy. It
// also copies the newest known id again. So each row is last written by a transaction of a later sector, and
// survives damage to the sector that it describes. One copy takes at most the newest 64 sectors.
constexpr auto copy_sql = R"(
  WITH newest AS (SELECT upper(committed) - 1 AS last_id, in_progress FROM troupe_transactions ORDER BY sector DESC LIMIT 1),
  ids(id) AS (
    SELECT unnest(in_progress)::text::bigint FROM newest
    UNION ALL
    SELECT generate_series(greatest(3, next_id - 64 * 2048, coalesce((SELECT last_id FROM newest), next_id - 64)), next_id - 1)
    FROM CAST(pg_snapshot_xmax(pg_current_snapshot())::text AS bigint) next_id)
  INSERT INTO troupe_transactions AS known (sector, committed, in_progress, noted_by, noted_in)
  SELECT id / 2048, range_agg(int8range(id, id + 1)), ARRAY(SELECT pg_snapshot_xip(pg_current_snapshot())),
         pg_current_xact_id()::xid, 'troupe_transactions'::regclass
  FROM ids
  WHERE (SELECT pg_try_advisory_xact_lock(hashtext('troupe_transactions'), 'troupe_witnesses'::regclass::oid::int))
    AND pg_xact_status(id::text::xid8) = 'committed'
  GROUP BY 1
  ON CONFLICT (sector) DO UPDATE
  SET committed = known.committed + excluded.committed, in_progress = excluded.in_progress, noted_by = excluded.noted_by
  WHERE known.xmin = known.noted_by AND known.tableoid = known.noted_in)";

// Behind the newest 256 sectors, a row only keeps its last id, which reveals a sector that is zeroed or out
// of date. Checking all ids could delay a failover by a minute. The limit exceeds what one copy can add.
constexpr auto thin_out_sql = R"(
  UPDATE troupe_transactions
  SET committed = int8multirange(int8range(upper(committed) - 1, upper(committed))), in_progress = '{}',
      noted_by = pg_current_xact_id()::xid
  WHERE sector = ANY(ARRAY(SELECT sector FROM troupe_transactions ORDER BY sector DESC OFFSET 256 LIMIT 80))
    AND upper(committed) - lower(committed) > 1 AND xmin = noted_by AND tableoid = noted_in
    AND (SELECT pg_try_advisory_xact_lock(hashtext('troupe_transactions'), 'troupe_witnesses'::regclass::oid::int)))";

constexpr auto has_sector_sql =
  "SELECT FROM troupe_transactions WHERE sector = $1::bigint AND xmin = noted_by AND tableoid = noted_in";

constexpr auto first_forgotten_sql = R"(
  SELECT id FROM troupe_transactions, unnest(committed) ids, generate_series(lower(ids), upper(ids) - 1) id
  WHERE xmin = noted_by AND tableoid = noted_in AND pg_xact_status(id::text::xid8) <> 'committed' LIMIT 1)";

} // namespace

expected<void, sql_error> copy_transaction_states(postgres_connection& connection) {
  return connection.run_transaction({{drop_needless_sql}, {copy_sql}, {thin_out_sql}})
    .map([](const sql_rows&) {});
}

expected<void, sql_error> copy_up_to_sector(postgres_connection& connection, std::int64_t sector) {
  return connection.run(has_sector_sql, std::array{big_endian(static_cast<std::uint64_t>(sector))})
    .and_then([&](const sql_rows& found) {
      return found.empty() ? copy_transaction_states(connection) : expected<void, sql_error>{};
    });
}

expected<void, sql_error> check_transaction_states(postgres_connection& connection) {
  constexpr std::string_view no_such_table = "42P01";
  constexpr std::string_view internal_error = "XX000"; // A file of pg_xact is too short.
  constexpr std::string_view no_such_file = "58P01";
  const auto forgotten = connection.run(first_forgotten_sql);
  if (forgotten ? forgotten->empty() : forgotten.error().state == no_such_table)
    return {};
  if (!forgotten && forgotten.error().state != internal_error && forgotten.error().state != no_such_file)
    return unexpected(forgotten.error());
  const auto damage =
    forgotten ? fmt::format("it has undone the committed transaction {}", sql_number(forgotten->at(0).at(0)))
              : forgotten.error().text;
  return unexpected(
    sql_error{.text = fmt::format("its folder pg_xact is damaged: {} (restore a backup, or accept the loss "
                                  "with TRUNCATE troupe_transactions)",
                                  damage),
              .is_permanent = true});
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// The table troupe_transactions has a row for each sector of pg_xact, which is 512 bytes or 2,048 ids. The
// ids of other programs count, too, as that keeps the ranges of a row few.
//
// A row notes the transaction and the table that have stored it. If these are not its xmin and its tableoid,
// the row comes from a dump, and may describe another server.
#include "actors/durable/store/postgres_transactions.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

// Both statements do nothing while another process is at this work, so that no renewal waits for that one.

// Drops the rows of a dump, and those from before the oldest witness that is not frozen. A frozen row no
// longer depends on pg_xact.
constexpr auto drop_needless_sql = R"(
  DELETE FROM troupe_transactions WHERE sector < (
    SELECT CASE WHEN (SELECT xmin = noted_by AND tableoid = noted_in FROM troupe_transactions ORDER BY sector DESC LIMIT 1)
                THEN (pg_current_xact_id()::text::bigint - age(relfrozenxid)) / 2048 ELSE 9223372036854775807 END
    FROM pg_class WHERE oid = 'troupe_witnesses'::regclass
    AND pg_try_advisory_xact_lock('troupe_transactions'::regclass::bigint)))";

// Goes over the last 1,024 ids again, as some may have been in progress. That also makes a transaction of the
// next sector the last one to write each row, so the row outlives damage to its own sector. After a long
// pause, it skips all but the last 64 sectors.
constexpr auto copy_sql = R"(
  INSERT INTO troupe_transactions AS known (sector, committed, noted_by, noted_in)
  SELECT id / 2048, range_agg(int8range(id, id + 1)), pg_current_xact_id()::xid, 'troupe_transactions'::regclass
  FROM CAST(pg_snapshot_xmax(pg_current_snapshot())::text AS bigint) next_id,
       generate_series(greatest(3, next_id - 64 * 2048,
                                (SELECT upper(committed) - 1024 FROM troupe_transactions ORDER BY sector DESC LIMIT 1)),
                       next_id - 1) id
  WHERE (SELECT pg_try_advisory_xact_lock('troupe_transactions'::regclass::bigint))
    AND pg_xact_status(id::text::xid8) = 'committed'
  GROUP BY 1
  ON CONFLICT (sector) DO UPDATE SET committed = known.committed + excluded.committed, noted_by = excluded.noted_by
  WHERE known.xmin = known.noted_by AND known.tableoid = known.noted_in)";

// Checks each id of the last 256 sectors. Of an older sector, it checks the last id, which reveals a sector
// that is zeroed or out of date. Checking all ids could delay a failover by a minute.
constexpr auto first_forgotten_sql = R"(
  SELECT id FROM troupe_transactions,
    unnest(CASE WHEN sector > (SELECT max(sector) - 256 FROM troupe_transactions) THEN committed
                ELSE int8multirange(int8range(upper(committed) - 1, upper(committed))) END) ids,
    generate_series(lower(ids), upper(ids) - 1) id
  WHERE xmin = noted_by AND tableoid = noted_in AND pg_xact_status(id::text::xid8) <> 'committed' LIMIT 1)";

} // namespace

void copy_transaction_states(postgres_connection& connection) {
  static_cast<void>(connection.run_transaction({{drop_needless_sql}, {copy_sql}}));
}

expected<void, sql_error> check_transaction_states(postgres_connection& connection) {
  constexpr std::string_view no_such_table = "42P01";
  const auto forgotten = connection.run(first_forgotten_sql);
  if (forgotten ? forgotten->empty() : forgotten.error().state == no_such_table)
    return {};
  if (!forgotten)
    return unexpected(forgotten.error());
  return unexpected(sql_error{
    .text = fmt::format("its folder pg_xact is damaged, and has undone the committed transaction {} (restore "
                        "a backup, or accept the loss with TRUNCATE troupe_transactions)",
                        sql_number(forgotten->at(0).at(0))),
    .is_permanent = true});
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/postgres_tables.hpp"

#include "actors/durable/store/postgres_statements.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

using sql_step = expected<void, sql_error>;

constexpr std::int64_t postgres_format = 4;

// Looks along the search path, and prefers tables that the role owns, or on which it has the right $1. The
// tables of another program may lie on the path, too, most often in the schema `public`.
constexpr auto locate_sql = R"(
  SELECT current_setting('server_version_num')::bigint, quote_ident(current_schema()), found.* FROM (SELECT) always
  LEFT JOIN (
    SELECT quote_ident(nspname), quote_ident(pg_get_userbyid(relowner)), is_own::int, (is_own OR is_granted)::int
    FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace,
         pg_has_role(relowner, 'USAGE') is_own, has_table_privilege(pg_class.oid, $1::text) is_granted
    WHERE relname = 'troupe_format' AND nspname = ANY(current_schemas(false))
    ORDER BY is_own OR is_granted DESC, array_position(current_schemas(false), nspname) LIMIT 1) found ON true)";

constexpr auto read_format_sql = "SELECT coalesce(max(version), 0) FROM troupe_format";

// The advisory lock makes processes that start together take turns. Rewriting a large table takes longer than
// any other statement may.
constexpr auto begin_change_sql = R"(
  BEGIN;
  SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = 0; SET LOCAL enable_seqscan = on;
  SELECT pg_advisory_xact_lock(hashtext('troupe_format'));
  SET LOCAL lock_timeout = '2s')";

// A new database gets the tables of the format 1, and is then migrated like an old one. So both end up with
// the same columns. The fill factors leave room in each page, so that an update can stay in its page and need
// not touch the index.
constexpr auto create_tables_sql = R"(
  CREATE TABLE troupe_leases (
    name text COLLATE "C" PRIMARY KEY, owner text, epoch bigint NOT NULL, expires timestamptz NOT NULL,
    was_abandoned boolean NOT NULL) WITH (fillfactor = 30);
  CREATE TABLE troupe_records (
    shard int, key bytea, value bytea NOT NULL, PRIMARY KEY (shard, key)) WITH (fillfactor = 75);
  CREATE TABLE troupe_format (version bigint NOT NULL);
  INSERT INTO troupe_format VALUES (1))";

// Without the replica identity, a publication for all tables would forbid the update.
constexpr auto migrate_to_2_sql = R"(
  ALTER TABLE troupe_leases ADD COLUMN IF NOT EXISTS note bytea;
  ALTER TABLE troupe_format REPLICA IDENTITY FULL;
  UPDATE troupe_format SET version = 2)";

// The leases of a process that was killed just now have to run out first. A lease that ends later than any
// term allows was written by another clock, as in a restored dump, and says nothing.
constexpr auto outwait_leases_sql = R"(
  SELECT pg_sleep_until(max(expires)) FROM troupe_leases
  WHERE owner IS NOT NULL AND expires BETWEEN clock_timestamp() AND clock_timestamp() + interval '21 s';
  SELECT owner FROM troupe_leases
  WHERE owner IS NOT NULL AND expires BETWEEN clock_timestamp() AND clock_timestamp() + interval '21 s' LIMIT 1)";

// The format 3 has the tables of the format 2. A process of an earlier release may be frozen, and wake up
// later. The new epochs refuse its commits, and its claims fail as they name no claimant. The epochs of
// bookmarks count writes, so they stay. A change of the type fills the column without leaving dead rows.
constexpr auto migrate_to_4_sql = R"(
  ALTER TABLE troupe_leases ADD COLUMN claimant bigint NOT NULL DEFAULT 0;
  ALTER TABLE troupe_leases ALTER claimant DROP DEFAULT;
  UPDATE troupe_leases SET epoch = epoch + 1 WHERE owner IS NOT NULL;
  ALTER TABLE troupe_records ADD COLUMN checksum bytea;
  ALTER TABLE troupe_records ALTER checksum TYPE bytea USING {}, ALTER checksum SET NOT NULL;
  ALTER TABLE troupe_format REPLICA IDENTITY FULL;
  UPDATE troupe_format SET version = 4)";

constexpr auto has_table_sql =
  "SELECT FROM pg_tables WHERE schemaname = current_schema() AND tablename = $1::text";

// The restore of an earlier release's dump leaves the table behind. An administrator may run this, too, so
// the new table is given to the owner of the others.
constexpr auto make_witnesses_sql = R"(
  LOCK troupe_records;
  CREATE TABLE IF NOT EXISTS troupe_witnesses (
    shard int, key bytea, checksum bytea NOT NULL, PRIMARY KEY (shard, key)) WITH (fillfactor = 85);
  ALTER TABLE troupe_witnesses OWNER TO {};
  TRUNCATE troupe_witnesses;
  INSERT INTO troupe_witnesses (shard, key, checksum) SELECT shard, key, checksum FROM troupe_records)";

// postgres_transactions.cpp explains the columns.
constexpr auto make_transactions_sql = R"(
  CREATE TABLE IF NOT EXISTS troupe_transactions (
    sector bigint PRIMARY KEY, committed int8multirange NOT NULL, in_progress xid8[] NOT NULL,
    noted_by xid NOT NULL, noted_in oid NOT NULL) WITH (fillfactor = 85);
  ALTER TABLE troupe_transactions OWNER TO {})";

// Returns the tables, and the other roles that have rights on them or on their columns. Default privileges
// give such rights to each new table, also in a restore.
constexpr auto strangers_sql = R"(
  SELECT string_agg(DISTINCT relname::text, ', '),
         string_agg(DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(grantee)) END, ', ')
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace,
       LATERAL (SELECT relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = pg_class.oid) rights(list),
       aclexplode(list)
  WHERE nspname = current_schema() AND grantee <> relowner
    AND relname IN ('troupe_format', 'troupe_leases', 'troupe_records', 'troupe_transactions', 'troupe_witnesses')
  HAVING count(*) > 0)";

struct found_tables {
  std::string owner;   ///< As an identifier of SQL.
  std::int64_t format; ///< 0 if there are no tables.
};

enum class table_use : std::uint8_t { reading, writing };

expected<found_tables, sql_error> find_tables(postgres_connection& connection, table_use use) {
  constexpr std::int64_t oldest_server = 150'000;
  const auto rows =
    connection.run(locate_sql, std::array<std::string, 1>{use == table_use::reading ? "SELECT" : "INSERT"});
  if (!rows)
    return unexpected(rows.error());
  const auto& row = rows->at(0);
  const auto &first_schema = row.at(1), &schema = row.at(2), &owner = row.at(3);
  const bool is_own = sql_number(row.at(4)) != 0, is_usable = sql_number(row.at(5)) != 0;
  if (sql_number(row.at(0)) < oldest_server)
    return unexpected(sql_error{"it is older than version 15"});
  if (schema.empty() || (!is_usable && schema != first_schema))
    return found_tables{{}, 0};
  if (use == table_use::writing ? !is_own : !is_usable)
    return unexpected(sql_error{fmt::format(
      "the tables of troupe in the schema {0} belong to the role {1} (if they are this program's, connect as "
      "that role, or hand them over with ALTER TABLE .. OWNER TO; otherwise give this role a schema of its "
      "own with CREATE SCHEMA AUTHORIZATION, and no rights on the tables in {0})",
      schema, owner)});
  const auto format = connection.use_schema(schema).and_then([&] { return connection.run(read_format_sql); });
  if (!format)
    return unexpected(format.error());
  const auto number = sql_number(format->at(0).at(0));
  if (number < 1 || number > postgres_format)
    return unexpected(sql_error{number < 1 ? "its table troupe_format is empty or damaged (restore a backup)"
                                           : "its tables have a format that this program does not know (use "
                                             "the newer one)"});
  return found_tables{owner, number};
}

table_format format_of(const found_tables& tables) {
  return tables.format == postgres_format ? table_format::current : table_format::earlier;
}

/// Runs `change` in one transaction. It gets the tables as they are once no other process changes them.
sql_step change_tables(postgres_connection& connection,
                       const std::function<sql_step(const found_tables&)>& change) {
  connection.set_patient(true);
  auto done = connection.run_script(begin_change_sql)
                .and_then([&] { return find_tables(connection, table_use::writing); })
                .and_then(change)
                .and_then([&] { return connection.run_script("COMMIT"); });
  connection.set_patient(false);
  if (done)
    return done;
  connection.close(); // This undoes the transaction.
  constexpr std::string_view insufficient_privilege = "42501";
  constexpr std::string_view no_schema = "3F000";
  if (done.error().state == insufficient_privilege || done.error().state == no_schema)
    done.error().text += " (the role must be able to create tables; for a new store, give it a schema of its "
                         "own: CREATE SCHEMA AUTHORIZATION name_of_the_role)";
  return done;
}

sql_step make_witnesses(postgres_connection& connection, const found_tables& tables) {
  return connection.run_script(fmt::format(make_witnesses_sql, tables.owner).c_str());
}

sql_step make_transactions(postgres_connection& connection, const found_tables& tables) {
  return connection.run_script(fmt::format(make_transactions_sql, tables.owner).c_str());
}

sql_step revoke_rights(postgres_connection& connection, const line_logger& say) {
  return connection.run(strangers_sql).and_then([&](const sql_rows& rows) {
    if (rows.empty())
      return sql_step{};
    const auto &tables = rows[0].at(0), &roles = rows[0].at(1);
    say(fmt::format("takes the privileges on {} away from {} (a role for backups can have pg_read_all_data)",
                    tables, roles));
    return connection.run_script(fmt::format("REVOKE ALL ON {} FROM {} CASCADE", tables, roles).c_str());
  });
}

sql_step migrate_to_4(postgres_connection& connection, const found_tables& tables) {
  return connection.run_script(fmt::format(migrate_to_4_sql, postgres_statements::checksum_term).c_str())
    .and_then([&] { return make_witnesses(connection, tables); })
    .and_then([&] { return make_transactions(connection, tables); });
}

sql_step create_tables(postgres_connection& connection) {
  return connection.run_script(create_tables_sql)
    .and_then([&] { return find_tables(connection, table_use::writing); })
    .and_then([&](const found_tables& made) {
      return connection.run_script(migrate_to_2_sql).and_then([&] { return migrate_to_4(connection, made); });
    });
}

expected<bool, sql_error> lacks_table(postgres_connection& connection, std::string name) {
  return connection.run(has_table_sql, std::array{std::move(name)}).map(&sql_rows::empty);
}

/// Whether the tables need a change that locks no process out.
expected<bool, sql_error> needs_mending(postgres_connection& connection, const found_tables& tables) {
  if (tables.format != postgres_format)
    return tables.format < 2;
  return lacks_table(connection, "troupe_witnesses").and_then([&](bool is_lacking) {
    return is_lacking ? true : lacks_table(connection, "troupe_transactions");
  });
}

sql_step mend(postgres_connection& connection, const found_tables& tables) {
  if (tables.format != postgres_format)
    return tables.format == 0   ? create_tables(connection)
           : tables.format == 1 ? connection.run_script(migrate_to_2_sql)
                                : sql_step{};
  return lacks_table(connection, "troupe_witnesses")
    .and_then([&](bool is_lacking) { return is_lacking ? make_witnesses(connection, tables) : sql_step{}; })
    .and_then([&] { return make_transactions(connection, tables); });
}

} // namespace

expected<table_format, sql_error> prepare_tables(postgres_connection& connection, std::string_view if_empty,
                                                 const line_logger& say) {
  const auto tables = find_tables(connection, table_use::writing);
  if (!tables)
    return unexpected(tables.error());
  if (tables->format == 0 && !if_empty.empty())
    return unexpected(sql_error{std::string{if_empty}});
  const auto must_mend = needs_mending(connection, *tables);
  const auto strangers = must_mend ? connection.run(strangers_sql) : unexpected(must_mend.error());
  if (!strangers)
    return unexpected(strangers.error());
  if (!*must_mend && strangers->empty())
    return format_of(*tables);
  const auto change = [&](const found_tables& found) -> sql_step {
    if (found.format == 0 && !if_empty.empty())
      return unexpected(sql_error{std::string{if_empty}});
    return mend(connection, found).and_then([&] { return revoke_rights(connection, say); });
  };
  return change_tables(connection, change)
    .and_then([&] { return find_tables(connection, table_use::writing); })
    .map(format_of);
}

expected<table_format, sql_error> require_tables(postgres_connection& connection) {
  const auto tables = find_tables(connection, table_use::reading);
  if (tables && tables->format == 0)
    return unexpected(sql_error{"it has no tables of troupe"});
  return tables.map(format_of);
}

expected<void, sql_error> migrate_tables(postgres_connection& connection, const line_logger& say) {
  return change_tables(connection, [&](const found_tables& tables) -> sql_step {
    if (tables.format == postgres_format)
      return {};
    const auto users = connection.ask(outwait_leases_sql);
    if (!users)
      return unexpected(users.error());
    if (users->size() > 1) // The first row is that of the wait.
      return unexpected(sql_error{
        fmt::format("its tables have to be migrated, but {} of an earlier release still uses them (stop all "
                    "processes of that release first)",
                    users->back().front())});
    say("migrates its tables, which earlier releases then cannot use (if this takes longer than a worker may "
        "start, run `durable migrate`)");
    return migrate_to_4(connection, tables).and_then([&] { return revoke_rights(connection, say); });
  });
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/postgres_tables.hpp"

namespace troupe::durable {
namespace {

/// The format 3 has the tables of the format 2. It says that the records may have collections or indexes.
constexpr std::int64_t postgres_format = 3;
constexpr auto unknown_format_text =
  "its tables have a format that this program does not know (use the newer one)";

constexpr auto inspect_server_sql = R"(
  SELECT current_setting('server_version_num')::bigint, (to_regclass('troupe_format') IS NOT NULL)::int)";

// The advisory lock makes processes that start together take turns, as concurrent CREATE TABLE statements can
// fail in spite of IF NOT EXISTS. The fill factors leave room in each page, so that an update can stay in its
// page and need not touch the index.
constexpr auto create_tables_sql = R"(
  SELECT pg_advisory_xact_lock(hashtext('troupe_format'));
  CREATE TABLE IF NOT EXISTS troupe_leases (
    name text COLLATE "C" PRIMARY KEY, owner text, epoch bigint NOT NULL, expires timestamptz NOT NULL,
    was_abandoned boolean NOT NULL) WITH (fillfactor = 30);
  CREATE TABLE IF NOT EXISTS troupe_records (
    shard int, key bytea, value bytea NOT NULL, PRIMARY KEY (shard, key)) WITH (fillfactor = 70);
  CREATE TABLE IF NOT EXISTS troupe_format (version bigint NOT NULL);
  INSERT INTO troupe_format SELECT 1 WHERE NOT EXISTS (SELECT FROM troupe_format))";

// A new database gets the tables of version 1 above, and is then migrated like an old one. So both end up
// with the same tables. Without the replica identity, a publication for all tables would forbid the update.
constexpr auto migrate_to_2_sql = R"(
  SELECT pg_advisory_xact_lock(hashtext('troupe_format'));
  ALTER TABLE troupe_leases ADD COLUMN IF NOT EXISTS note bytea;
  ALTER TABLE troupe_format REPLICA IDENTITY FULL;
  UPDATE troupe_format SET version = 2 WHERE version = 1)";

constexpr auto read_format_sql = "SELECT coalesce(max(version), 0) FROM troupe_format";

constexpr auto risky_settings_sql = R"(
  SELECT name || ' is off, so a power failure can lose or damage commits' FROM pg_settings
  WHERE name IN ('fsync', 'full_page_writes') AND setting = 'off'
  UNION ALL
  SELECT 'its replicas are asynchronous, so promoting one loses commits (set synchronous_standby_names)'
  WHERE current_setting('synchronous_standby_names') = '' AND EXISTS (SELECT FROM pg_stat_replication))";

sql_error with_advice(sql_error error) {
  constexpr std::string_view insufficient_privilege = "42501";
  constexpr std::string_view no_schema = "3F000";
  if (error.state == insufficient_privilege || error.state == no_schema)
    error.text += " (give the role a schema of its own: CREATE SCHEMA AUTHORIZATION name_of_the_role)";
  return error;
}

} // namespace

expected<sql_rows, sql_error> prepare_database(postgres_connection& connection, std::string_view if_empty) {
  constexpr std::int64_t oldest_server = 150'000;
  const auto server = connection.run(inspect_server_sql);
  if (!server)
    return unexpected(server.error());
  if (sql_number(server->at(0).at(0)) < oldest_server)
    return unexpected(sql_error{"it is older than version 15"});
  if (sql_number(server->at(0).at(1)) == 0 && !if_empty.empty())
    return unexpected(sql_error{std::string{if_empty}});
  // Only create the tables if they are missing, so that a role without the right to create tables can use
  // existing ones.
  if (sql_number(server->at(0).at(1)) == 0)
    if (const auto created = connection.run_script(create_tables_sql); !created)
      return unexpected(with_advice(created.error()));
  auto format = connection.run(read_format_sql);
  if (format && sql_number(format->at(0).at(0)) == 1)
    format =
      connection.run_script(migrate_to_2_sql).and_then([&] { return connection.run(read_format_sql); });
  if (format && sql_number(format->at(0).at(0)) != 2 && sql_number(format->at(0).at(0)) != postgres_format)
    return unexpected(sql_error{unknown_format_text});
  return format ? connection.run(risky_settings_sql) : format;
}

expected<void, sql_error> require_records(postgres_connection& connection) {
  const auto server = connection.run(inspect_server_sql);
  if (server && sql_number(server->at(0).at(1)) == 0)
    return unexpected(sql_error{"it has no tables of troupe"});
  const auto format = server ? connection.run(read_format_sql) : server;
  if (format && sql_number(format->at(0).at(0)) > postgres_format)
    return unexpected(sql_error{unknown_format_text});
  return format.map([](const sql_rows&) {});
}

expected<sql_rows, sql_error> raise_postgres_format(postgres_connection& connection) {
  auto format = connection.run(read_format_sql);
  if (!format || sql_number(format->at(0).at(0)) != 2)
    return format;
  constexpr auto raise_sql = "UPDATE troupe_format SET version = 3 WHERE version = 2";
  if (auto raised = connection.run(raise_sql); raised || raised.error().state != "55000")
    return raised;
  // The release 0.3.0 has made the table without the replica identity, which a publication needs.
  return connection.run_script(migrate_to_2_sql).and_then([&] { return connection.run(raise_sql); });
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/postgres_risks.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

// The third column is the number of standbys that each commit waits for: 2 for `ANY 2 (a, b, c)`, and 1 for
// `a, b`.
constexpr auto risky_settings_sql = R"sql(
  SELECT current_setting('fsync')::bool::int, current_setting('full_page_writes')::bool::int,
         CASE names WHEN '' THEN 0 ELSE coalesce(substring(names FROM '(?i)^(?:first|any)?\s*(\d+)\s*\(')::int, 1) END
  FROM trim(current_setting('synchronous_standby_names')) names)sql";

// Returns what a `follower` has. An ordinary role cannot see more, as pg_stat_replication hides the addresses
// and states. Consumers of a logical slot and archivers can stand in for a standby, but cannot be promoted.
constexpr auto followers_sql = R"sql(
  SELECT application_name, coalesce(slot_name::text, ''), (ARRAY['*', lower(application_name)] && listed)::int,
         (slot_type IS DISTINCT FROM 'logical' AND application_name <> 'pg_receivewal')::int
  FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid AND NOT temporary, (
    SELECT ARRAY(SELECT lower(coalesce(name[1], name[2])) FROM regexp_matches(
      regexp_replace(current_setting('synchronous_standby_names'), '^[^"(]*\(', ''), '"([^"]*)"|([^\s,()]+)', 'g') name))
    names(listed)
  WHERE application_name <> 'pg_basebackup')sql";

struct follower {
  std::string name;
  std::string slot; ///< Empty if it uses none.
  bool is_listed;   ///< synchronous_standby_names has it.
  bool is_standby;
};

// Asks a host whether it is a standby, and for its slot and its name on the primary. Only a role with
// pg_read_all_stats gets the name.
constexpr auto host_sql = R"sql(
  SELECT current_setting('transaction_read_only'), current_setting('primary_slot_name'), (
    SELECT coalesce(substring(conninfo FROM '\mapplication_name=(\S+)'), substring(conninfo FROM '_application_name=(\S+)'))
    FROM pg_stat_wal_receiver))sql";

constexpr auto unlogged_tables_sql = R"(
  SELECT relname::text FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
  WHERE nspname = current_schema() AND relname LIKE 'troupe\_%' AND relkind = 'r' AND relpersistence = 'u')";

/// Fails unless each commit waits for each standby among the `hosts`, which are the answers to host_sql.
expected<void, sql_error> refuse_lagging_hosts(std::vector<sql_rows> hosts,
                                               std::span<const follower> followers, std::ptrdiff_t awaited) {
  // Several names may lead to the primary. A host that is down may come back as a standby.
  std::erase_if(hosts, [](const sql_rows& host) { return !host.empty() && host[0].at(0) == "off"; });
  const auto refusal = unexpected(sql_error{refusal_of_risk(
    "the URL names a standby that is not synchronous, so a failover can lose answered calls",
    "let each commit wait for all of them, as with synchronous_standby_names = 'FIRST 2 (a, b)', take it "
    "out of the URL")});
  // A standby that does not follow now needs a free place, or commits go on without it.
  auto places = awaited - std::ranges::count_if(followers, &follower::is_listed);
  for (const auto& host : hosts) {
    std::size_t listed = 0, others = 0;
    for (const auto& each : followers)
      if (!host.empty() && each.is_standby && each.slot == host[0].at(1) &&
          (host[0].at(2).empty() || each.name == host[0].at(2)))
        ++(each.is_listed ? listed : others);
    if (listed > 0 && others > 0)
      return unexpected(
        sql_error{refusal_of_risk("a standby in the URL cannot be told from one that is not synchronous",
                                  "give it a replication slot, give this role pg_read_all_stats")});
    places -= listed == 0 ? 1 : 0;
    if (others > 0 || places < 0 || std::ssize(hosts) > awaited)
      return refusal;
  }
  return {};
}

} // namespace

std::string refusal_of_risk(std::string_view risk, std::string_view remedy) {
  return fmt::format("{} ({}, or set durable.accept_loss, as with TROUPE_DURABLE_ACCEPT_LOSS=true)", risk,
                     remedy);
}

std::string refusal_of_no_fsync() {
  return refusal_of_risk("fsync is off, so a power failure can lose answered calls, unless the server's host "
                         "keeps commits in another way, as Neon does",
                         "turn it on");
}

expected<void, sql_error> refuse_risky_server(postgres_connection& connection, const line_logger& warn) {
  const auto settings = connection.run(risky_settings_sql);
  const auto connected = settings ? connection.run(followers_sql) : settings;
  if (!connected)
    return unexpected(connected.error());
  const auto& row = settings->at(0);
  if (sql_number(row.at(0)) == 0)
    return unexpected(sql_error{refusal_of_no_fsync()});
  if (sql_number(row.at(1)) == 0)
    return unexpected(sql_error{
      refusal_of_risk("full_page_writes is off, so a power failure can damage answered calls, unless the "
                      "server's storage writes whole pages, as ZFS and that of some hosts do",
                      "turn it on")});
  std::vector<follower> followers;
  for (const auto& each : *connected)
    followers.push_back({each.at(0), each.at(1), sql_number(each.at(2)) != 0, sql_number(each.at(3)) != 0});
  const auto awaited = sql_number(row.at(2));
  return refuse_lagging_hosts(connection.ask_each_host(host_sql), followers, awaited).map([&] {
    if (awaited == 0 && std::ranges::any_of(followers, &follower::is_standby))
      warn("it has an asynchronous standby, and promoting that would lose commits (set "
           "synchronous_standby_names)");
  });
}

expected<void, sql_error> refuse_unlogged_tables(postgres_connection& connection) {
  const auto tables = connection.run(unlogged_tables_sql);
  if (tables && !tables->empty())
    return unexpected(sql_error{refusal_of_risk(
      fmt::format("the table {} is unlogged, so a crash of the server empties it", tables->front().front()),
      "run ALTER TABLE .. SET LOGGED")});
  return tables.map([](const sql_rows&) {});
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// The SQL with which postgres_store changes and reads leases and records. A constant whose name ends in
// `_steps` is no whole statement: postgres_bookmarks::marking() completes it.
//
// Each change is one transaction and one round trip. The rows of a batch travel as arrays, which unnest()
// turns into a table. Leases expire by the server's clock, so the clocks of the workers need not agree. The
// comment on commit_steps explains the fencing.
#pragma once

#include "actors/durable/store/actor_store.hpp"

namespace troupe::durable::postgres_statements {

// ---- leases
//
// All statements lock leases in the order of their names. Otherwise two statements could each hold a lease
// that the other waits for. A lease with the term while_member has the end '-infinity'.
//
// The claimant is a random number of the process that has made the last claim, and must match as the epoch
// must. A lease whose row is damaged or lost could otherwise give the same epoch to two processes. The CASE
// keeps the planner from expecting a single lease, for which it would compare all leases with all given ones.

// Takes the leases $1 for the owner $2, for $3 milliseconds, and returns those that it has won. $4 is the
// claimant. The WHERE clause of the update decides, as it is evaluated under the row's lock. It also locks
// the lease that another one depends on, or that could be renewed meanwhile. The first NOT EXISTS only saves
// a write: ON CONFLICT would lock the row of a lease that somebody else holds, even without updating it.
constexpr auto claim_steps = R"(
  owned AS (
    INSERT INTO troupe_leases AS held (name, owner, epoch, expires, was_abandoned, claimant)
    SELECT name, $2::text, 1,
           CASE $3::bigint WHEN 0 THEN '-infinity' ELSE clock_timestamp() + $3 * interval '1 ms' END, false, $4::bigint
    FROM unnest($1::text[]) wanted(name)
    WHERE NOT EXISTS (
      SELECT FROM troupe_leases WHERE name = wanted.name COLLATE "C" AND owner <> $2
      AND (expires > clock_timestamp() OR expires = '-infinity' AND owner = ANY(ARRAY(
        SELECT owner FROM troupe_leases WHERE name >= 'worker/' AND name < 'worker0' AND expires > clock_timestamp()))))
    ORDER BY name COLLATE "C"
    ON CONFLICT (name) DO UPDATE
    SET owner = $2, epoch = held.epoch + 1, expires = excluded.expires, claimant = $4,
        was_abandoned = coalesce(held.owner <> $2, false)
    WHERE CASE WHEN held.owner IS NULL OR held.owner = $2 THEN true
               WHEN held.expires > '-infinity' THEN held.expires <= clock_timestamp()
               ELSE NOT EXISTS (
                 SELECT FROM (SELECT expires FROM troupe_leases WHERE name >= 'worker/' AND name < 'worker0'
                              AND owner = held.owner OFFSET 0 FOR SHARE) member
                 WHERE expires > clock_timestamp()) END
    RETURNING name, epoch, was_abandoned::int))";
static_assert(member_lease_prefix == "worker/");

constexpr auto renew_steps = R"(
  owned AS MATERIALIZED (
    SELECT place, name FROM troupe_leases
    JOIN unnest($1::text[], $2::bigint[]) WITH ORDINALITY given(name, epoch, place) USING (name, epoch)
    WHERE CASE claimant WHEN $4::bigint THEN owner END IS NOT NULL
    ORDER BY troupe_leases.name FOR UPDATE OF troupe_leases),
  renewed AS (
    UPDATE troupe_leases
    SET expires = CASE $3::bigint WHEN 0 THEN '-infinity' ELSE clock_timestamp() + $3 * interval '1 ms' END
    WHERE name = ANY(ARRAY(SELECT name FROM owned))))";

constexpr auto release_sql = R"(
  UPDATE troupe_leases SET owner = NULL WHERE name = ANY(ARRAY(
    SELECT name FROM troupe_leases WHERE name = ANY($1::text[]) AND owner = $2::text ORDER BY name FOR UPDATE)))";

constexpr auto annotate_steps = R"(
  owned AS (UPDATE troupe_leases SET note = $3::bytea WHERE name = $1::text AND owner = $2::text RETURNING name))";

// The names from 'c' on leave the bookmarks out. The second of slack covers a renewal that is under way.
constexpr auto limit_leases_sql = R"(
  UPDATE troupe_leases SET expires = clock_timestamp() + $2::bigint * interval '1 ms' WHERE name = ANY(ARRAY(
    SELECT name FROM troupe_leases WHERE name >= 'c' AND owner IS NOT NULL
    AND expires > clock_timestamp() + ($1::bigint + 1000) * interval '1 ms' FOR UPDATE SKIP LOCKED)))";

// $3 is the number of the lease_state.
constexpr auto notes_sql = R"(
  SELECT note FROM troupe_leases WHERE name >= $1::text AND name < $2::text
  AND note IS NOT NULL AND CASE $3::bigint WHEN 0 THEN owner IS NOT NULL AND expires > clock_timestamp() WHEN 1 THEN owner IS NULL
                           ELSE owner IS NOT NULL AND expires < clock_timestamp() - $4::bigint * interval '1 ms' END
  ORDER BY name)";

// Ends the connections of this role that have had leases locked for more than a second while the server waits
// for their client. A client that freezes just before the end of a statement keeps its locks, and no timeout
// of PostgreSQL 15 ends that. Without this statement, nobody could take over its shards.
constexpr auto evict_frozen_sql = R"(
  SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE datname = current_database() AND usename = current_user AND wait_event_type = 'Client'
    AND xact_start < clock_timestamp() - interval '1 s'
    AND pid = ANY(ARRAY(SELECT pid FROM pg_locks WHERE relation = 'troupe_leases'::regclass
                                                   AND mode IN ('RowShareLock', 'RowExclusiveLock'))))";

// Returns a row if at least a quarter of the connections are free: those of the server, the role and the
// database. A limit of -1 stands for none.
constexpr auto has_spare_connections_sql = R"(
  SELECT 1 FROM pg_roles, pg_database, (
    SELECT count(datname), count(*) FILTER (WHERE usename = session_user), count(*) FILTER (WHERE datname = current_database())
    FROM pg_stat_activity) used(of_server, of_role, of_database)
  WHERE rolname = session_user AND datname = current_database()
    AND of_server <= 0.75 * (current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int)
    AND (rolconnlimit < 0 OR of_role <= 0.75 * rolconnlimit) AND (datconnlimit < 0 OR of_database <= 0.75 * datconnlimit))";

// ---- records
//
// postgres_reads.hpp explains the checksums and the witnesses.

constexpr auto checksum_term =
  "substr(sha256(int4send(shard) || int4send(length(key)) || key || value), 1, 4)";

// In front of load_sql or scan_sql, these steps let the tables of the formats 1 to 3 pass for current ones.
// The placeholder is for checksum_term.
constexpr auto earlier_format_steps = R"(
  WITH troupe_records AS NOT MATERIALIZED (SELECT shard, key, value, {} AS checksum FROM troupe_records),
       troupe_witnesses AS NOT MATERIALIZED (TABLE troupe_records))";

// Writes the changes of each commit whose lease still has the given epoch, and returns the places of those
// commits.
//
// An old owner must never commit after the new owner has loaded the shard, or the new owner would work on
// outdated records. Reading the epoch is not enough, as a claim could come between that read and the end of
// this transaction. So `owned` locks the leases FOR SHARE, which conflicts with the update of a claim:
// - If this commit has the lock first, the claim waits, and the loads after the claim see this commit.
// - If the claim has the lock first, this commit waits, then finds another epoch, and writes nothing.
//
// $1 and $2 have the lease and the epoch of each commit, and `place` is a commit's index in these arrays. $3
// is the claimant. $4 to $8 have one element for each change, where an empty value erases the record. IS TRUE
// makes the planner run the IN as a hashed subplan instead of a join. The setting troupe.owned keeps the
// places until the end of the transaction, for write_witnesses_sql.
//
// ANY and BETWEEN mean `=` here, but leave the planner only one plan, which looks each key up. With `=`, it
// would read the whole table if that was small when the statement was prepared.
constexpr auto commit_steps = R"(
  owned AS MATERIALIZED (
    SELECT place FROM troupe_leases
    JOIN unnest($1::text[], $2::bigint[]) WITH ORDINALITY given(name, epoch, place) USING (name, epoch)
    WHERE CASE claimant WHEN $3::bigint THEN owner END IS NOT NULL
    ORDER BY troupe_leases.name FOR SHARE OF troupe_leases),
  changes AS MATERIALIZED (
    SELECT shard::int, key, checksum, value
    FROM unnest($4::bigint[], $5::bigint[], $6::bytea[], $7::bytea[], $8::bytea[]) change(place, shard, key, checksum, value)
    WHERE (place IN (SELECT unnest(
      set_config('troupe.owned', ARRAY(SELECT place FROM owned)::text, true)::bigint[]))) IS TRUE),
  written AS (
    INSERT INTO troupe_records (shard, key, checksum, value) SELECT * FROM changes WHERE value <> ''
    ON CONFLICT (shard, key) DO UPDATE SET value = excluded.value, checksum = excluded.checksum),
  erased AS (
    DELETE FROM troupe_records old USING changes
    WHERE changes.value = '' AND old.shard = ANY(ARRAY[changes.shard]) AND old.key BETWEEN changes.key AND changes.key))";

// Follows commit_steps in the same transaction, and takes its parameters $4 to $7. An empty checksum erases
// the witness.
//
// The savepoint gives the witnesses a transaction id of their own. Until a row is read, only two bits in the
// server's folder pg_xact say that its id has committed. With one id, a flipped bit there would undo a record
// together with its witness, and nobody would notice.
constexpr auto savepoint_sql = "SAVEPOINT witnesses";
constexpr auto write_witnesses_sql = R"(
  WITH changes AS MATERIALIZED (
    SELECT shard::int, key, checksum
    FROM unnest($1::bigint[], $2::bigint[], $3::bytea[], $4::bytea[]) change(place, shard, key, checksum)
    WHERE (place IN (SELECT unnest(current_setting('troupe.owned')::bigint[]))) IS TRUE),
  written AS (
    INSERT INTO troupe_witnesses (shard, key, checksum) SELECT * FROM changes WHERE checksum <> ''
    ON CONFLICT (shard, key) DO UPDATE SET checksum = excluded.checksum)
  DELETE FROM troupe_witnesses old USING changes
  WHERE changes.checksum = '' AND old.shard = ANY(ARRAY[changes.shard]) AND old.key BETWEEN changes.key AND changes.key)";
inline std::span<const std::string> witness_parameters(std::span<const std::string> of_commit) {
  return of_commit.subspan(3, 4);
}

// Reads the witnesses of the shards $1 and the keys $2, for unread_witnesses.
constexpr auto read_witnesses_sql = R"(
  SELECT count((SELECT checksum FROM troupe_witnesses WHERE shard = wanted.shard::int AND key = wanted.key LIMIT 1))
  FROM unnest($1::bigint[], $2::bytea[]) wanted(shard, key))";

// Checks the epochs of commits that have no changes. Such commits need no lock, as there is nothing that
// could be written too late. Locking a row is itself a write, so it would make each read wait for a sync.
// The second column says whether the lease has the term while_member.
constexpr auto check_epochs_sql = R"(
  SELECT place, (expires = '-infinity')::int FROM troupe_leases
  JOIN unnest($1::text[], $2::bigint[]) WITH ORDINALITY given(name, epoch, place) USING (name, epoch)
  WHERE CASE claimant WHEN $3::bigint THEN owner END IS NOT NULL
    AND NOT EXISTS ({}))";

// Returns one row for each key, in the order of the arrays: the value, its checksum, and that of its witness.
// A missing record gives NULL. The last column is 0 for a record that is left out, because the values before
// it in its shard have reached $3 bytes. LIMIT 1 keeps the planner from joining the whole table, and
// damage that shows two versions of a row from shifting the rows behind it.
constexpr auto load_sql = R"(
  SELECT CASE WHEN fits THEN value END, checksum, witness, fits::int FROM (
    SELECT place, value, checksum, coalesce(sum(octet_length(value)) OVER earlier, 0) < $3::bigint AS fits,
           (SELECT checksum FROM troupe_witnesses WHERE shard = wanted.shard::int AND key = wanted.key LIMIT 1) AS witness
    FROM unnest($1::bigint[], $2::bytea[]) WITH ORDINALITY wanted(shard, key, place)
    LEFT JOIN LATERAL (
      SELECT value, checksum FROM troupe_records WHERE shard = wanted.shard::int AND key = wanted.key LIMIT 1) found ON true
    WINDOW earlier AS (PARTITION BY shard ORDER BY place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)) sized
  ORDER BY place)";

// Returns one page for each range. A page has at most count_max records, and ends with the record that
// reaches bytes_max. The first record is always included, or a scan could never get past a large one. The
// last column says whether another record follows in the range, which takes reading one more. Only the parts
// with the range's direction run. The row with the number 0 has the checksums of the range's first witnesses.
constexpr std::size_t page_records_max = 1'000;
constexpr auto scan_sql = R"(
  SELECT place, number, key, value, checksum, is_followed::int
  FROM unnest($1::bigint[], $2::bytea[], $3::bytea[], $4::bigint[], $5::bigint[], $6::bigint[])
       WITH ORDINALITY wanted(shard, low, high, bytes_max, count_max, is_backward, place),
  LATERAL (
    SELECT key, value, checksum, sum(size) OVER by_key - size AS before, row_number() OVER by_key AS number,
           lead(key) OVER by_key IS NOT NULL AS is_followed
    FROM (SELECT key, value, checksum, octet_length(key) + octet_length(value) AS size FROM troupe_records
          WHERE is_backward = 0 AND shard = wanted.shard::int AND key >= low AND key < high
          ORDER BY key LIMIT count_max + 1) first
    WINDOW by_key AS (ORDER BY key ROWS UNBOUNDED PRECEDING)
    UNION ALL
    SELECT key, value, checksum, sum(size) OVER by_key - size, row_number() OVER by_key, lead(key) OVER by_key IS NOT NULL
    FROM (SELECT key, value, checksum, octet_length(key) + octet_length(value) AS size FROM troupe_records
          WHERE is_backward = 1 AND shard = wanted.shard::int AND key >= low AND key < high
          ORDER BY key DESC LIMIT count_max + 1) last
    WINDOW by_key AS (ORDER BY key DESC ROWS UNBOUNDED PRECEDING)
    UNION ALL
    SELECT NULL, NULL, CASE is_backward
      WHEN 0 THEN (SELECT string_agg(checksum, '' ORDER BY key) FROM (
        SELECT key, checksum FROM troupe_witnesses WHERE shard = wanted.shard::int AND key >= low AND key < high
        ORDER BY key LIMIT count_max + 1) first)
      ELSE (SELECT string_agg(checksum, '' ORDER BY key DESC) FROM (
        SELECT key, checksum FROM troupe_witnesses WHERE shard = wanted.shard::int AND key >= low AND key < high
        ORDER BY key DESC LIMIT count_max + 1) last) END, 0, 0, false) page
  WHERE number <= 1 OR (before < bytes_max AND number <= count_max) ORDER BY place, number)";

} // namespace troupe::durable::postgres_statements

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/postgres_bookmarks.hpp"

#include "actors/durable/store/records.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

/// A writer moves on to a new row after so many writes. While somebody has a long transaction open, the
/// server keeps all versions of a row, and each write to a single row would have to read through all earlier
/// ones.
constexpr std::uint64_t bookmarks_per_row = 64;

/// Returns how the names of a writer's rows begin.
std::string writer_name(std::uint64_t writer) {
  return fmt::format("bookmark/{:016x}/", writer);
}

// The names of a writer's rows lie between `low` and `high`, and `epoch` has the number of the last write.
// The search begins with the newest row, as the deleted ones may still be in the index.
constexpr auto lacking_sql = R"(
  SELECT low, high FROM unnest(${0}::text[], ${1}::text[], ${2}::bigint[]) required(low, high, number)
  WHERE (SELECT 1 FROM troupe_leases WHERE name >= low AND name < high AND epoch >= number ORDER BY name DESC LIMIT 1) IS NULL)";

// Plain SQL cannot raise an error. So a lacking bookmark is turned into a text that is no number, which
// undoes the whole statement. A server whose fsync has been turned off since the start divides by zero.
constexpr std::string_view division_by_zero_state = "22012";
constexpr std::string_view not_a_number_state = "22P02";
constexpr auto marking_sql = R"(
  WITH {steps},
  marked AS (
    INSERT INTO troupe_leases AS mark (name, epoch, expires, was_abandoned, claimant)
    SELECT ${0}::text, ${1}::bigint, clock_timestamp(), false, 0
    WHERE CASE WHEN 1 / (current_setting('fsync')::bool OR ${3}::bigint = 1)::int = 1
                AND (SELECT 'the store has gone back in time, and lacks ' || low FROM ({lacking}) gone LIMIT 1)::bigint IS NULL
               THEN EXISTS (SELECT FROM owned) END
    ON CONFLICT (name) DO UPDATE SET epoch = greatest(mark.epoch, excluded.epoch), expires = excluded.expires),
  moved_on AS (DELETE FROM troupe_leases WHERE name = ${2}::text AND EXISTS (SELECT FROM owned))
  SELECT *, (SELECT pg_current_xact_id()::text::bigint) FROM owned)";

// Returns the time of the last write that the store has of the writers whose bookmarks it lacks. For a writer
// without any row, it takes the last write of any process before this one began, which was $1 seconds ago.
constexpr auto last_write_sql = R"(
  SELECT to_char(min(coalesce(
    (SELECT max(expires) FROM troupe_leases WHERE name >= low AND name < high),
    (SELECT max(expires) FROM troupe_leases WHERE name >= 'bookmark/' AND name < 'bookmark0'
     AND expires < now() - $1::bigint * interval '1 s'))) AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS')
  FROM ({}) gone)";

// On a full disk, a new process could not insert its first bookmark, and so would claim no lease. It takes a
// spare row instead, as an update may use the room that the fill factor keeps free in each page.
constexpr auto add_spare_rows_sql = R"(
  INSERT INTO troupe_leases (name, epoch, expires, was_abandoned, claimant)
  SELECT 'bookmarks-spare/' || number, 0, now(), false, 0 FROM generate_series(1, 32) number
  ON CONFLICT DO NOTHING)";
constexpr auto take_spare_row_sql = R"(
  UPDATE troupe_leases SET name = $1::text, expires = clock_timestamp() WHERE name = (
    SELECT name FROM troupe_leases WHERE name >= 'bookmarks-spare/' AND name < 'bookmarks-spare0' LIMIT 1 FOR UPDATE SKIP LOCKED)
  RETURNING name)";

// Each process leaves its last bookmarks behind.
constexpr auto drop_old_bookmarks_sql = R"(
  DELETE FROM troupe_leases WHERE name >= 'bookmark/' AND name < 'bookmark0' AND expires < now() - interval '7 days')";
// $1 is the time of the bookmark by another clock, so a day is kept as a margin.
constexpr auto lost_bookmark_sql = "{} AND to_timestamp($1::bigint) > now() - interval '6 days'";

constexpr auto origin_sql =
  "SELECT system_identifier || ' ' || pg_relation_filepath('troupe_records') FROM pg_control_system()";

std::string row_name(bookmark written) {
  return fmt::format("{}{:016x}", writer_name(written.writer), written.number / bookmarks_per_row);
}

std::vector<std::string> with_bookmarks(std::vector<std::string> parameters,
                                        std::span<const bookmark> required) {
  using enum sql_array::of;
  sql_array lows{text}, highs{text}, numbers{bigint};
  for (const auto& [writer, number] : required) {
    lows.add(writer_name(writer));
    highs.add(range_of(writer_name(writer), 0).until);
    numbers.add(number);
  }
  parameters.insert(parameters.end(), {lows.encoded(), highs.encoded(), numbers.encoded()});
  return parameters;
}

} // namespace

std::string postgres_bookmarks::lacking(int parameters) {
  return fmt::format(lacking_sql, parameters + 1, parameters + 2, parameters + 3);
}

std::string postgres_bookmarks::marking(const char* steps, int parameters) {
  return fmt::format(fmt::runtime(marking_sql), parameters + 4, parameters + 5, parameters + 6,
                     parameters + 7, fmt::arg("steps", steps), fmt::arg("lacking", lacking(parameters)));
}

bool postgres_bookmarks::means_loss(const sql_error& error) {
  return error.state == not_a_number_state;
}

bool postgres_bookmarks::means_no_fsync(const sql_error& error) {
  return error.state == division_by_zero_state;
}

void postgres_bookmarks::tidy_up(postgres_connection& connection) {
  for (const auto* sql : {drop_old_bookmarks_sql, add_spare_rows_sql})
    static_cast<void>(connection.run(sql));
}

std::optional<std::string> postgres_bookmarks::origin(postgres_connection& connection) {
  const auto rows = connection.run(origin_sql);
  return rows ? std::optional{rows->at(0).at(0)} : std::nullopt;
}

expected<bool, sql_error> postgres_bookmarks::lacks(postgres_connection& connection, bookmark left,
                                                    std::uint64_t written_s) {
  static const auto* const sql = new std::string{fmt::format(lost_bookmark_sql, lacking(1))};
  return connection.run(sql->c_str(), with_bookmarks({big_endian(written_s)}, {&left, 1}))
    .map([](const sql_rows& rows) { return !rows.empty(); });
}

std::vector<std::string> postgres_bookmarks::add_required(std::vector<std::string> parameters) const {
  return with_bookmarks(std::move(parameters), history_.required());
}

postgres_bookmarks::marked_write postgres_bookmarks::mark(std::vector<std::string> parameters, time_point now,
                                                          bool accepts_loss) {
  const auto checked = history_.required();
  const auto written = history_.next(writer_);
  if (!row_.starts_with(writer_name(written.writer))) // A new generation has begun.
    row_.clear();
  const auto row = !row_.empty() && now < full_until_ ? row_ : row_name(written);
  parameters = with_bookmarks(std::move(parameters), checked);
  parameters.insert(parameters.end(), {row, big_endian(written.number), row == row_ ? "" : row_,
                                       big_endian(accepts_loss ? 1 : 0)});
  return {std::move(parameters), checked, written, row};
}

void postgres_bookmarks::confirm(const marked_write& done) {
  history_.confirm(done.written, done.checked);
  row_ = done.row;
}

void postgres_bookmarks::note_full_disk(postgres_connection& connection) {
  full_until_ = connection.now() + std::chrono::minutes{1};
  if (writer_ != 0 || !row_.empty()) // The few spare rows are for the claims of new processes.
    return;
  const auto row = row_name(history_.next(writer_));
  if (const auto taken = connection.run(take_spare_row_sql, std::array{row}); taken && !taken->empty())
    row_ = row;
}

std::string postgres_bookmarks::begin_generation(const marked_write& refused,
                                                 postgres_connection& connection) {
  static const auto* const sql = new std::string{fmt::format(last_write_sql, lacking(1))};
  history_.begin_generation();
  const auto age = static_cast<std::uint64_t>((connection.now() - begun_) / std::chrono::seconds{1});
  const auto last = connection.run(sql->c_str(), with_bookmarks({big_endian(age)}, refused.checked));
  return last ? last->at(0).at(0) : "";
}

} // namespace troupe::durable

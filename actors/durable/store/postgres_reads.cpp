// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/postgres_reads.hpp"

#include "actors/durable/store/postgres_statements.hpp"
#include "actors/durable/store/records.hpp"
#include "messages/crypto/sha256.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace troupe::durable {
namespace {

/// Returns the statement for tables of this format. A connection recognises its prepared statements by their
/// addresses, so the text is never destroyed: a node in a global variable still uses it during exit().
template <const char* const& Sql>
const char* statement_for(table_format format) {
  static const auto* const earlier = new std::string{
    fmt::format(postgres_statements::earlier_format_steps, postgres_statements::checksum_term) + Sql};
  return format == table_format::current ? Sql : earlier->c_str();
}

/// Returns one row for each key of all reads, in their order.
actor_store::result<sql_rows> load_all(std::span<const shard_reads> reads, table_format format,
                                       const sql_runner& run) {
  sql_array shards{sql_array::of::bigint};
  sql_array keys{sql_array::of::bytea};
  std::uint64_t bytes_max = 0;
  for (const auto& each : reads)
    for (const auto& key : each.loads) {
      bytes_max = std::clamp<std::uint64_t>(each.load_bytes_max, bytes_max, INT64_MAX);
      shards.add(each.shard);
      keys.add(key);
    }
  if (bytes_max == 0)
    return {};
  return run(statement_for<postgres_statements::load_sql>(format),
             std::array{shards.encoded(), keys.encoded(), big_endian(bytes_max)});
}

/// Returns the rows of all ranges of all reads, in their order.
actor_store::result<sql_rows> scan_all(std::span<const shard_reads> reads, table_format format,
                                       const sql_runner& run) {
  using enum sql_array::of;
  sql_array shards{bigint}, lows{bytea}, highs{bytea}, sizes{bigint}, counts{bigint}, directions{bigint};
  if (std::ranges::all_of(reads, [](const auto& each) { return each.scans.empty(); }))
    return {};
  for (const auto& each : reads)
    for (const auto& range : each.scans) {
      shards.add(each.shard);
      lows.add(range.from);
      highs.add(range.until);
      sizes.add(std::min<std::uint64_t>(range.bytes_max, INT64_MAX));
      counts.add(std::min(range.count_max, postgres_statements::page_records_max));
      directions.add(std::uint64_t{range.is_backward});
    }
  return run(statement_for<postgres_statements::scan_sql>(format),
             std::array{shards.encoded(), lows.encoded(), highs.encoded(), sizes.encoded(), counts.encoded(),
                        directions.encoded()});
}

/// Takes the value out of a row of load_sql.
std::optional<std::string> checked_value(shard_id shard, std::string_view key,
                                         std::vector<std::string>& row) {
  auto& value = row.at(0);
  const auto &checksum = row.at(1), &witness = row.at(2);
  if (value.empty() && checksum.empty() && witness.empty())
    return std::nullopt;
  return checksum == witness && checksum == record_checksum(shard, key, value) ? std::move(value) : "";
}

/// Takes the page out of the rows that scan_sql has for one range.
actor_store::result<record_page> checked_page(shard_id shard, const key_range& range,
                                              std::span<std::vector<std::string>> rows) {
  std::string_view witnesses;
  record_page page{{}, range.is_backward ? range.from : range.until};
  std::string checksums;
  bool is_followed = false;
  for (auto& row : rows) {
    auto &key = row.at(2), &value = row.at(3);
    if (sql_number(row.at(1)) == 0) {
      witnesses = row.at(4);
      continue;
    }
    if (row.at(4) != record_checksum(shard, key, value))
      return unexpected(store::store_errc::record_damaged);
    checksums += row.at(4);
    is_followed = sql_number(row.at(5)) != 0;
    page.records.emplace_back(std::move(key), std::move(value));
  }
  // The witnesses go on behind the page exactly if the records do.
  if (!witnesses.starts_with(checksums) || (witnesses.size() > checksums.size()) != is_followed)
    return unexpected(store::store_errc::record_damaged);
  if (is_followed)
    page.next = range.is_backward ? page.records.back().first : page.records.back().first + '\0';
  return page;
}

} // namespace

std::string record_checksum(shard_id shard, std::string_view key, std::string_view value) {
  const auto place = big_endian(std::uint64_t{shard} << 32U | key.size());
  const auto hash = sha256({as_bytes(place), as_bytes(key), as_bytes(value)});
  return {hash.begin(), hash.begin() + 4};
}

std::vector<actor_store::result<read_records>>
read_checked(std::span<const shard_reads> reads, table_format format, const sql_runner& run,
             const std::function<void(shard_id)>& report_damage) {
  auto values = load_all(reads, format, run);
  auto pages = values ? scan_all(reads, format, run) : unexpected(values.error());
  if (!pages)
    return {reads.size(), unexpected(pages.error())};
  std::vector<actor_store::result<read_records>> results;
  auto next_value = values->begin();
  auto next_row = pages->begin();
  std::size_t ranges = 0;
  for (const auto& each : reads) {
    read_records found;
    for (const auto& key : each.loads)
      if (auto& row = *next_value++; sql_number(row.back()) != 0)
        found.values.push_back(checked_value(each.shard, key, row));
    for (const auto& range : each.scans) {
      const auto first = next_row;
      next_row = std::find_if(first, pages->end(), [&](const auto& row) { return index_in(row) != ranges; });
      ++ranges;
      if (auto page = checked_page(each.shard, range, {first, next_row}))
        found.pages.push_back(*std::move(page));
    }
    const bool has_all_pages = found.pages.size() == each.scans.size();
    if (!has_all_pages || std::ranges::count(found.values, std::optional{std::string{}}) > 0)
      report_damage(each.shard);
    results.push_back(has_all_pages ? actor_store::result<read_records>{std::move(found)}
                                    : unexpected(store::store_errc::record_damaged));
  }
  return results;
}

bool unread_witnesses::add(std::span<const shard_commit> commits) {
  constexpr std::size_t many = 2'048;
  const std::scoped_lock lock{guard_};
  for (const auto& each : commits)
    for (const auto& change : each.changes)
      keys_.emplace(each.shard, change.first);
  return keys_.size() >= many;
}

void unread_witnesses::read(postgres_connection& connection) {
  std::unique_lock lock{guard_};
  const auto taken = std::exchange(keys_, {});
  lock.unlock();
  sql_array shards{sql_array::of::bigint}, keys{sql_array::of::bytea};
  for (const auto& [shard, key] : taken) {
    shards.add(shard);
    keys.add(key);
  }
  if (!taken.empty())
    static_cast<void>(
      connection.run(postgres_statements::read_witnesses_sql, std::array{shards.encoded(), keys.encoded()}));
}

} // namespace troupe::durable

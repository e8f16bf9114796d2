// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/postgres_checksums.hpp"

#include "actors/durable/store/records.hpp"
#include "messages/crypto/sha256.hpp"

namespace troupe::durable {

std::string record_checksum(shard_id shard, std::string_view key, std::string_view value) {
  const auto place = big_endian(std::uint64_t{shard} << 32U | key.size());
  const auto hash = sha256({as_bytes(place), as_bytes(key), as_bytes(value)});
  return {hash.begin(), hash.begin() + 4};
}

std::optional<std::string> checked_value(shard_id shard, std::string_view key,
                                         std::vector<std::string>& row) {
  auto& value = row.at(0);
  const auto &checksum = row.at(1), &witness = row.at(2);
  if (value.empty() && checksum.empty() && witness.empty())
    return std::nullopt;
  return checksum == witness && checksum == record_checksum(shard, key, value) ? std::move(value) : "";
}

actor_store::result<record_page> checked_page(shard_id shard, const key_range& range,
                                              std::span<std::vector<std::string>> rows) {
  std::optional<std::string_view> witnesses;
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
  if (witnesses &&
      (!witnesses->starts_with(checksums) || (witnesses->size() > checksums.size()) != is_followed))
    return unexpected(store::store_errc::record_damaged);
  if (is_followed)
    page.next = range.is_backward ? page.records.back().first : page.records.back().first + '\0';
  return page;
}

} // namespace troupe::durable

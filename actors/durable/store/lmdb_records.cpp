// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/lmdb_records.hpp"

#include "actors/durable/store/records.hpp"
#include "actors/store/lmdb/environment.hpp"
#include "messages/coding/crc32c.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::durable::lmdb_records {
namespace {

namespace lmdb = store::lmdb;

constexpr std::size_t lmdb_key_max = 511;
constexpr std::size_t checksum_size = sizeof(std::uint32_t);
/// The seal follows the records, and its key is the prefix of the witnesses. So a page that leads to a record
/// and to its witness also leads to the seal. No walk shows these, so they are never copied to another table.
constexpr std::string_view seal_key = all_keys.until;
static_assert(seal_key.size() + sizeof(shard_id) + record_key_max <= lmdb_key_max);

std::string witness_key(std::string_view key) {
  return std::string{seal_key}.append(key);
}

std::uint32_t checksum_of(std::string_view key, std::string_view value) {
  return crc32c(as_bytes(value), crc32c(as_bytes(key)));
}

/// Returns the value of a stored record, or an empty text if its checksum is wrong.
std::string_view without_checksum(std::string_view key, std::string_view stored) {
  if (stored.size() <= checksum_size)
    return {};
  std::uint32_t checksum = 0;
  std::memcpy(&checksum, stored.data(), checksum_size);
  stored.remove_prefix(checksum_size);
  return checksum == checksum_of(key, stored) ? stored : std::string_view{};
}

/// Returns whether the record's checksum would be right if one bit of its key were different.
bool has_flipped_key(std::string key, std::string_view stored) {
  for (auto& byte : key)
    for (unsigned bit = 1; bit <= 0x80U; bit <<= 1U) {
      const auto found = std::exchange(byte, static_cast<char>(static_cast<unsigned char>(byte) ^ bit));
      if (!without_checksum(key, stored).empty())
        return true;
      byte = found;
    }
  return false;
}

/// A damaged value does not count here, as it only fails the actor that it belongs to.
bool has_wrong_key(std::string_view key, std::string_view stored) {
  return key.size() > lmdb_key_max ||
         (without_checksum(key, stored).empty() && has_flipped_key(std::string{key}, stored));
}

/// Returns the stored value with its checksum. It is nullopt if there is no such record, and valid until the
/// next change.
expected<std::optional<std::string_view>, int> find_stored(MDB_txn* transaction, MDB_dbi table,
                                                           std::string_view name) {
  auto key = lmdb::value_of(as_bytes(name));
  MDB_val stored{};
  const int code = ::mdb_get(transaction, table, &key, &stored);
  if (code != 0 && code != MDB_NOTFOUND)
    return unexpected(code);
  return code == 0 ? std::optional{as_text(lmdb::view_of(stored))} : std::nullopt;
}

/// Stores the value with its checksum, or erases the record. Returns the checksum as it is stored.
expected<std::optional<std::string>, int> put_record(MDB_txn* transaction, MDB_dbi table,
                                                     std::string_view name,
                                                     const std::optional<std::string>& value) {
  auto key = lmdb::value_of(as_bytes(name));
  MDB_val room{checksum_size + (value ? value->size() : 0), nullptr};
  const int code = value ? ::mdb_put(transaction, table, &key, &room, MDB_RESERVE)
                         : ::mdb_del(transaction, table, &key, nullptr);
  if (code != 0 && code != MDB_NOTFOUND)
    return unexpected(code);
  if (!value)
    return std::nullopt;
  const auto checksum = checksum_of(name, *value);
  std::memcpy(room.mv_data, &checksum, checksum_size);
  std::ranges::copy(*value, static_cast<char*>(room.mv_data) + checksum_size);
  return std::string{static_cast<const char*>(room.mv_data), checksum_size};
}

/// Returns the checksum in a record's witness as a number.
expected<std::uint64_t, int> witnessed(MDB_txn* transaction, MDB_dbi table, std::string_view key) {
  const auto name = witness_key(key);
  const auto stored = find_stored(transaction, table, name);
  if (!stored || !*stored)
    return unexpected(stored ? MDB_CORRUPTED : stored.error());
  return number_in(without_checksum(name, **stored));
}

/// Returns MDB_CORRUPTED unless the witnesses of these keys add up to `sum`.
int check_witnesses(MDB_txn* transaction, MDB_dbi table, std::string_view from, std::string_view until,
                    std::uint64_t sum) {
  const auto end = witness_key(until);
  const auto subtract = [&](byte_view name, byte_view stored) {
    const auto key = as_text(name);
    sum -= key != seal_key && key < end ? number_in(without_checksum(key, as_text(stored))) : 0;
    return key < end;
  };
  const int failed = lmdb::walk(transaction, table, as_bytes(witness_key(from)), subtract);
  return failed == 0 && sum != 0 ? MDB_CORRUPTED : failed;
}

/// Replaces all witnesses by those of the records as they are.
int make_witnesses(MDB_txn* transaction, MDB_dbi table) {
  record_changes witnesses;
  const auto note = [&](byte_view name, byte_view stored) {
    if (const auto key = as_text(name); key < seal_key)
      witnesses[witness_key(key)] = as_text(stored).substr(0, checksum_size);
    else
      witnesses.try_emplace(std::string{key});
    return true;
  };
  if (const int failed = lmdb::walk(transaction, table, {}, note))
    return failed;
  for (const auto& [name, checksum] : witnesses)
    if (const auto put = put_record(transaction, table, name, checksum); !put)
      return put.error();
  return 0;
}

/// Like lmdb::walk(), but descends from the last key before `until`.
int walk_backward(MDB_txn* transaction, MDB_dbi table, byte_view until, const auto& visit) {
  const auto place = lmdb::open_cursor(transaction, table);
  if (!place)
    return place.error();
  auto key = lmdb::value_of(until);
  MDB_val value{};
  int code = ::mdb_cursor_get(place->get(), &key, &value, MDB_SET_RANGE);
  if (code == 0 || code == MDB_NOTFOUND)
    code = ::mdb_cursor_get(place->get(), &key, &value, code == 0 ? MDB_PREV : MDB_LAST);
  while (code == 0 && visit(lmdb::view_of(key), lmdb::view_of(value)))
    code = ::mdb_cursor_get(place->get(), &key, &value, MDB_PREV);
  return code == MDB_NOTFOUND ? 0 : code;
}

} // namespace

expected<std::uint64_t, int> read_seal(MDB_txn* transaction, MDB_dbi table) {
  const auto stored = find_stored(transaction, table, seal_key);
  if (!stored || !*stored)
    return stored.map([](const auto&) { return std::uint64_t{0}; });
  const auto value = without_checksum(seal_key, **stored);
  if (value.size() != sizeof(std::uint64_t))
    return unexpected(MDB_CORRUPTED);
  return number_in(value);
}

int walk_in(MDB_txn* transaction, MDB_dbi table, walked_keys keys, const record_visitor& visit) {
  const auto seal = read_seal(transaction, table);
  if (!seal)
    return seal.error();
  const bool is_sealed = *seal != 0 && *seal == ::mdb_txn_id(transaction);
  auto last = keys.is_backward ? keys.until : std::string_view{};
  std::uint64_t sum = 0;
  bool is_damaged = false;
  bool has_stopped = false;
  const auto take = [&](byte_view name, byte_view content) {
    const auto key = as_text(name), stored = as_text(content);
    if (!keys.is_backward && key >= seal_key)
      return false;
    const auto value = key.size() > lmdb_key_max ? "" : without_checksum(key, stored);
    // The damage of a value may be in its checksum, and must not fail the records beside it.
    const auto checksum = value.empty() && is_sealed ? witnessed(transaction, table, key)
                                                     : number_in(stored.substr(0, checksum_size));
    is_damaged = (keys.is_backward ? key >= last : key <= last || key < keys.from) || !checksum ||
                 (value.empty() && has_wrong_key(key, stored));
    sum += checksum.value_or(0);
    last = key;
    has_stopped = is_damaged || !visit(key, value);
    return !has_stopped;
  };
  const int failed = keys.is_backward ? walk_backward(transaction, table, as_bytes(keys.until), take)
                                      : lmdb::walk(transaction, table, as_bytes(keys.from), take);
  if (is_damaged || failed != 0 || !is_sealed)
    return is_damaged ? MDB_CORRUPTED : failed;
  if (keys.is_backward)
    return check_witnesses(transaction, table, has_stopped ? last : all_keys.from, keys.until, sum);
  return check_witnesses(transaction, table, keys.from,
                         has_stopped ? std::string{last} + '\0' : std::string{all_keys.until}, sum);
}

int put_all(MDB_txn* transaction, MDB_dbi table, const record_changes& changes, bool may_seal) {
  const std::uint64_t commit = ::mdb_txn_id(transaction);
  const auto seal = read_seal(transaction, table);
  if (!seal)
    return seal.error();
  const bool was_sealed = *seal != 0 && *seal + 1 == commit;
  const bool seals = was_sealed || may_seal;
  if (const int failed = seals && !was_sealed ? make_witnesses(transaction, table) : 0)
    return failed;
  for (const auto& [name, value] : changes) {
    auto put = put_record(transaction, table, name, value);
    if (put && seals)
      put = put_record(transaction, table, witness_key(name), *put);
    if (!put)
      return put.error();
  }
  if (!seals)
    return 0;
  const auto put = put_record(transaction, table, seal_key, big_endian(commit));
  return put ? 0 : put.error();
}

} // namespace troupe::durable::lmdb_records

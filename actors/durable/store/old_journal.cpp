// SPDX-License-Identifier: BSD-3-Clause
// An entry of the journal is a salt, a field with the changes, and the CRC-32C of both. Each change is a
// field with the key and a field with the value. A field is its size in 4 bytes, little endian, followed by
// its bytes. The take_ functions remove what they have read from the front of their argument.
//
// After each checkpoint, the node stored a new salt in LMDB, and overwrote the journal from its start. So
// only the entries with that salt count.
#include "actors/durable/store/old_journal.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/coding/crc32c.hpp"

#include <bit>
#include <cerrno>
#include <cstring>

namespace troupe::durable {
namespace {

// Numbers are copied as they are in memory, so another byte order would change the stored format.
static_assert(std::endian::native == std::endian::little);
constexpr std::size_t journal_size_max = 8U << 20U;
/// The first two bytes of this key are the shard 65,533.
constexpr std::string_view salt_key = "\xff\xfdsalt";
constexpr std::size_t salt_size = 8;

std::optional<std::uint32_t> take_journal_number(std::string_view& from) {
  std::uint32_t number = 0;
  if (from.size() < sizeof number)
    return std::nullopt;
  std::memcpy(&number, from.data(), sizeof number);
  from.remove_prefix(sizeof number);
  return number;
}

std::optional<std::string_view> take_journal_field(std::string_view& from) {
  const auto size = take_journal_number(from);
  if (!size || *size > from.size())
    return std::nullopt;
  return std::exchange(from, from.substr(*size)).substr(0, *size);
}

/// Takes the entry at the front of `from`, and returns its changes. Returns nullopt, and leaves `from` as it
/// is, if the entry has another salt, is incomplete or fails its checksum.
std::optional<std::string_view> take_journal_entry(std::string_view& from, std::string_view salt) {
  if (!from.starts_with(salt))
    return std::nullopt;
  auto rest = from.substr(salt.size());
  const auto changes = take_journal_field(rest);
  const auto covered = from.substr(0, from.size() - rest.size());
  if (!changes || take_journal_number(rest) != crc32c(as_bytes(covered)))
    return std::nullopt;
  from = rest;
  return changes;
}

/// Returns whether a valid entry follows the invalid one at the start of `rest`. That means damage: a crash
/// can only leave the last entry incomplete, as each entry is synced before the next one is written. Stopping
/// at the invalid entry would then silently drop answered commits. Damage to the last entry looks the same as
/// a crash, and is not detected.
///
/// The size in a damaged entry cannot be trusted, so this function searches for the salt.
bool has_later_journal_entry(std::string_view rest, std::string_view salt) {
  for (auto at = rest.find(salt, 1); at != std::string_view::npos; at = rest.find(salt, at + 1))
    if (auto later = rest.substr(at); take_journal_entry(later, salt))
      return true;
  return false;
}

} // namespace

journal_content read_old_journal(const std::filesystem::path& folder) {
  return store::read_file(folder / old_journal_file, journal_size_max).map([](const bytes& content) {
    return std::string{as_text(content)};
  });
}

table_result<record_changes> replay_old_journal(const journal_content& journal, const table_walker& table) {
  std::optional<std::string> salt;
  const auto walked = table({salt_key, all_keys.until}, [&](std::string_view key, std::string_view value) {
    if (key == salt_key)
      salt = value;
    return false;
  });
  if (!walked && walked.error() == store::store_errc::record_damaged)
    return found_damage("data.mdb has a wrong key or page");
  if (!walked || (salt && salt->size() != salt_size))
    return found_damage("data.mdb cannot be read");
  if (!salt) // Before the first checkpoint, the journal has no entries, and may be missing.
    return {};
  if (!journal)
    return journal.error() == ENOENT ? found_damage("their journal is missing")
                                     : file_failure("have a journal that cannot be read", journal.error());
  record_changes changes{{std::string{salt_key}, std::nullopt}};
  std::string_view rest = *journal;
  while (auto commit = take_journal_entry(rest, *salt))
    while (const auto key = take_journal_field(*commit)) {
      const auto value = take_journal_field(*commit).value_or("");
      changes.insert_or_assign(std::string{*key},
                               value.empty() ? std::nullopt : std::optional<std::string>{value});
    }
  if (has_later_journal_entry(rest, *salt))
    return found_damage("an entry of their journal has a wrong checksum");
  return changes;
}

} // namespace troupe::durable

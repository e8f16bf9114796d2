// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/journal.hpp"

#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <cstring>

namespace troupe::durable {
namespace {

static_assert(std::endian::native == std::endian::little);
constexpr std::size_t journal_number_size = sizeof(std::uint32_t);
/// The file grows by zeros ahead of the entries, as a sync takes longer if the file's size has changed.
constexpr std::size_t journal_growth = 256U << 10U;

void append_journal_number(std::string& to, std::size_t value) {
  const auto number = static_cast<std::uint32_t>(value);
  to.append(reinterpret_cast<const char*>(&number), sizeof number);
}

/// A field is its size and its bytes.
void append_journal_field(std::string& to, std::string_view field) {
  append_journal_number(to, field.size());
  to.append(field);
}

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

/// Returns the changes of the entry at the front, if it is complete and has this salt.
std::optional<std::string_view> take_journal_entry(std::string_view& from, std::string_view salt) {
  if (salt.empty() || !from.starts_with(salt))
    return std::nullopt;
  auto rest = from.substr(salt.size());
  const auto changes = take_journal_field(rest);
  const auto covered = from.substr(0, from.size() - rest.size());
  if (!changes || take_journal_number(rest) != crc32c(as_bytes(covered)))
    return std::nullopt;
  from = rest;
  return changes;
}

/// Whether a valid entry follows the invalid one at the start of `rest`. That means damage: a crash can only
/// leave the last entry incomplete, as each one is synced before the next one is written.
bool has_later_journal_entry(std::string_view rest, std::string_view salt) {
  for (auto at = rest.find(salt, 1); !salt.empty() && at != std::string_view::npos;
       at = rest.find(salt, at + 1))
    if (auto later = rest.substr(at); take_journal_entry(later, salt))
      return true;
  return false;
}

} // namespace

void journal::entry::add(std::string_view key, const std::optional<std::string>& value) {
  append_journal_field(changes_, key);
  append_journal_field(changes_, value ? std::string_view{*value} : std::string_view{});
}

expected<journal, std::string> journal::open(const std::filesystem::path& file, const std::string& salt,
                                             record_changes& changes) {
  const auto unreadable = [](int code) {
    return unexpected(code == ENOENT ? "is missing (restore a backup)"
                                     : "cannot be opened: " + store::error_text(code));
  };
  auto opened = store::open_file(file, salt.empty() ? O_RDWR | O_CREAT : O_RDWR);
  if (!opened)
    return unreadable(opened.error());
  const auto content = store::read_file(file, size_max);
  if (!content)
    return unreadable(content.error());
  auto rest = as_text(*content);
  while (auto commit = take_journal_entry(rest, salt))
    while (const auto key = take_journal_field(*commit)) {
      const auto value = take_journal_field(*commit).value_or("");
      changes.insert_or_assign(std::string{*key},
                               value.empty() ? std::nullopt : std::optional<std::string>{value});
    }
  if (has_later_journal_entry(rest, salt))
    return unexpected(std::string{"is damaged (restore a backup)"});
  journal log{*std::move(opened), salt, content->size() - rest.size(), content->size()};
  // The last process may have ended before its last sync. If that sync has failed, the system only syncs
  // these pages after they are written again.
  static_cast<void>(log.write_at(0, as_text(*content).substr(0, log.end_)));
  if (::fdatasync(log.file_.get()) != 0)
    return unreadable(errno);
  if (const int failed = salt.empty() ? store::sync_folder(file.parent_path()) : 0)
    return unreadable(failed);
  return log;
}

bool journal::write_at(std::size_t offset, std::string_view data) const {
  return ::pwrite(file_.get(), data.data(), data.size(), static_cast<off_t>(offset)) == std::ssize(data);
}

bool journal::append(const entry& commit) {
  const auto size = salt_size + 2 * journal_number_size + commit.changes_.size();
  if (salt_.empty() || is_in_doubt_ || size > size_max - end_)
    return false;
  if (end_ + size > size_) {
    const auto grown = std::min(end_ + size + journal_growth, size_max);
    if (!write_at(size_, std::string(grown - size_, '\0')))
      return false;
    size_ = grown;
  }
  auto data = salt_;
  data.reserve(size);
  append_journal_field(data, commit.changes_);
  append_journal_number(data, crc32c(as_bytes(data))); // last, so an entry that was cut short is invalid
  if (!write_at(end_, data))
    return false;
  is_in_doubt_ = ::fdatasync(file_.get()) != 0;
  end_ += size;
  return !is_in_doubt_;
}

void journal::restart(std::string salt) {
  salt_ = std::move(salt);
  end_ = 0;
  is_in_doubt_ = false;
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/lmdb_table.hpp"

#include "actors/store/lmdb/environment.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <lmdb.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <mutex>

namespace troupe::durable {
namespace {

namespace fs = std::filesystem;
namespace lmdb = store::lmdb;
using store::store_errc;

/// Bytes of address space for the file. The map doubles whenever a commit finds it full.
constexpr std::size_t first_map_size = 64U << 20U;
/// freeze() reserves at least so much address space behind the file. Without it, the commits during a long
/// read would soon fill the map, and growing the map ends that read.
constexpr std::size_t long_read_room = std::size_t{4} << 30U;
constexpr std::size_t lmdb_key_max = 511;
constexpr std::size_t checksum_size = sizeof(std::uint32_t);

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

/// Counts the pages from number `first` on that are in LMDB's list of free pages. An error ends the count, so
/// the caller takes the remaining pages for used ones.
std::size_t free_pages_from(MDB_env* environment, std::size_t first) {
  constexpr MDB_dbi free_list = 0;
  std::size_t count = 0;
  if (const auto reading = lmdb::begin(environment, MDB_RDONLY))
    lmdb::walk(reading->get(), free_list, {}, [&](byte_view, byte_view list) {
      // The first number says how many page numbers follow it.
      std::vector<std::size_t> numbers(list.size() / sizeof(std::size_t));
      std::memcpy(numbers.data(), list.data(), numbers.size() * sizeof(std::size_t));
      for (std::size_t i = 1; i < numbers.size() && i <= numbers.front(); ++i)
        count += numbers[i] >= first ? 1U : 0U;
      return true;
    });
  return count;
}

/// Returns whether the file lacks pages that are in use. LMDB would end the process when it reads one. A
/// short file alone proves no damage: LMDB never writes the pages that it takes and frees in one commit, so a
/// healthy file can lack free pages at its end. Such a file is extended; a damaged one keeps its size.
bool is_cut_short(MDB_env* environment, const fs::path& folder) {
  std::error_code failed;
  const auto file = folder / lmdb_table::file_name;
  const auto size = fs::file_size(file, failed);
  const auto needed = lmdb::extent_of(environment);
  if (failed || !needed)
    return false;
  const auto present = size / needed->page_size;
  if (present >= needed->pages)
    return false;
  // The list of free pages may itself be in the missing part. LMDB reports zeros as damage, and does not
  // crash.
  fs::resize_file(file, needed->pages * needed->page_size, failed);
  const bool is_whole = !failed && free_pages_from(environment, present) == needed->pages - present;
  if (!is_whole)
    fs::resize_file(file, size, failed);
  return !is_whole;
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

/// Returns MDB_CORRUPTED if a search for `wanted` ends beside a record that has a wrong key, or is on the
/// wrong side. A search that a damaged key has misled always does, and would take a record for missing.
int check_search(MDB_txn* transaction, MDB_dbi table, std::string_view wanted) {
  const auto place = lmdb::open_cursor(transaction, table);
  if (!place)
    return place.error();
  auto key = lmdb::value_of(as_bytes(wanted));
  MDB_val stored{};
  const auto found = [&] { return as_text(lmdb::view_of(key)); };
  const auto is_wrong = [&](bool should_be_before) {
    return (found() < wanted) != should_be_before || has_wrong_key(found(), as_text(lmdb::view_of(stored)));
  };
  int code = ::mdb_cursor_get(place->get(), &key, &stored, MDB_SET_RANGE);
  if (code == 0 ? found() == wanted : code != MDB_NOTFOUND)
    return code;
  if (code == 0 && is_wrong(false))
    return MDB_CORRUPTED;
  code = ::mdb_cursor_get(place->get(), &key, &stored, code == 0 ? MDB_PREV : MDB_LAST);
  return code == MDB_NOTFOUND ? 0 : code == 0 && is_wrong(true) ? MDB_CORRUPTED : code;
}

int put_all(MDB_txn* transaction, MDB_dbi table, const record_changes& changes) {
  for (const auto& [name, value] : changes) {
    // A write that a damaged key has misled would leave the former value in the table as well.
    if (const int misled = check_search(transaction, table, name))
      return misled;
    auto key = lmdb::value_of(as_bytes(name));
    MDB_val room{value ? checksum_size + value->size() : 0, nullptr};
    const int failed = value ? ::mdb_put(transaction, table, &key, &room, MDB_RESERVE)
                             : ::mdb_del(transaction, table, &key, nullptr);
    if (failed != 0 && failed != MDB_NOTFOUND)
      return failed;
    if (value) {
      const auto checksum = checksum_of(name, *value);
      std::memcpy(room.mv_data, &checksum, checksum_size);
      std::ranges::copy(*value, static_cast<char*>(room.mv_data) + checksum_size);
    }
  }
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

int walk_in(MDB_txn* transaction, MDB_dbi table, walked_keys keys, const record_visitor& visit) {
  if (const int misled = check_search(transaction, table, keys.is_backward ? keys.until : keys.from))
    return misled;
  auto last = keys.is_backward ? keys.until : std::string_view{};
  bool is_damaged = false;
  const auto take = [&](byte_view name, byte_view stored) {
    const auto key = as_text(name);
    const auto value = key.size() > lmdb_key_max ? "" : without_checksum(key, as_text(stored));
    is_damaged = (keys.is_backward ? key >= last : key <= last) ||
                 (value.empty() && has_wrong_key(key, as_text(stored)));
    last = key;
    return !is_damaged && visit(key, value);
  };
  const int failed = keys.is_backward ? walk_backward(transaction, table, as_bytes(keys.until), take)
                                      : lmdb::walk(transaction, table, as_bytes(keys.from), take);
  return is_damaged ? MDB_CORRUPTED : failed;
}

actor_store::result<> result_of_walk(int failed) {
  if (failed != 0)
    return unexpected(lmdb::is_damage(failed) ? store_errc::record_damaged : store_errc::io_failed);
  return {};
}

unexpected<table_error> lmdb_failure(std::string_view what, int code) {
  if (code == EAGAIN)
    return unexpected(table_error{store_errc::io_failed,
                                  "are used by another process with the same process id, which LMDB does not "
                                  "allow (run this command in the container of that process)"});
  if (lmdb::is_damage(code) || code == MDB_INVALID)
    return found_damage(::mdb_strerror(code));
  return unexpected(table_error{lmdb::is_disk_full(code) ? store_errc::no_space : store_errc::io_failed,
                                fmt::format("{}: {}", what, ::mdb_strerror(code))});
}

/// Fails if a record is missing, out of order, or under a damaged key.
table_result<> check_keys(MDB_txn* transaction, MDB_dbi table) {
  std::size_t count = 0;
  int failed = walk_in(transaction, table, all_keys, [&](auto, auto) { return ++count > 0; });
  if (failed == MDB_CORRUPTED)
    return found_damage("data.mdb has a wrong key or page");
  MDB_stat about{};
  if (failed == 0)
    failed = ::mdb_stat(transaction, table, &about);
  if (failed != 0)
    return lmdb_failure("cannot be read", failed);
  return count == about.ms_entries ? table_result<>{}
                                   : found_damage("data.mdb has a wrong key, or lacks a record");
}

} // namespace

/// The transaction behind freeze(). The mutex keeps the store's thread from ending it in the middle of a walk
/// on another thread.
struct lmdb_table::long_read {
  std::mutex guard;
  lmdb::transaction transaction;

  void end() {
    const std::scoped_lock lock{guard};
    transaction.reset();
  }
};

table_result<lmdb_table> lmdb_table::open(const fs::path& folder) {
  auto opened = lmdb::open(folder, 0, first_map_size);
  if (!opened)
    return lmdb_failure("cannot be opened", opened.error());
  if (is_cut_short(opened->get(), folder))
    return found_damage("data.mdb is too short");
  // If a commit of the previous process failed, LMDB may have taken it back only in the system's cache.
  // Without this sync, that commit could return after a power cut.
  if (const int failed = ::mdb_env_sync(opened->get(), 1))
    return lmdb_failure("cannot be synced", failed);
  return lmdb_table{folder, *std::move(opened)};
}

table_result<> lmdb_table::check() {
  table_result<> checked;
  const int failed = transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi table) {
    checked = check_keys(transaction, table);
    return 0;
  });
  return failed == 0 ? checked : lmdb_failure("cannot be read", failed);
}

table_result<> lmdb_table::create(const fs::path& folder, const table_walker& records) {
  return open(folder).and_then([&](lmdb_table table) {
    return each_batch(records, [&](const record_changes& batch) {
      return table.write(batch).map_error([](store_errc code) {
        return table_error{code, fmt::format("cannot be written: {}", describe(code))};
      });
    });
  });
}

table_result<table_walker> lmdb_table::view(const fs::path& folder) {
  struct reading {
    lmdb::environment opened;
    lmdb::transaction transaction = nullptr;
    MDB_dbi table = 0;
  };
  auto opened = lmdb::open(folder, MDB_RDONLY, first_map_size);
  if (!opened)
    return lmdb_failure("cannot be opened", opened.error());
  const auto read = std::make_shared<reading>(reading{*std::move(opened)});
  // is_cut_short() could tell whether the missing pages are in use, but it has to change the file for that.
  const auto needed = lmdb::extent_of(read->opened.get());
  if (std::error_code failed;
      needed && fs::file_size(folder / file_name, failed) < needed->pages * needed->page_size)
    return unexpected(table_error{store_errc::record_damaged,
                                  "may be damaged: data.mdb is too short (the next start of a node extends "
                                  "the file, or says that it is damaged)"});
  auto begun = lmdb::begin(read->opened.get(), MDB_RDONLY);
  while (!begun && begun.error() == MDB_MAP_RESIZED && ::mdb_env_set_mapsize(read->opened.get(), 0) == 0)
    begun = lmdb::begin(read->opened.get(), MDB_RDONLY);
  if (const int failed = begun ? ::mdb_dbi_open(begun->get(), nullptr, 0, &read->table) : begun.error())
    return lmdb_failure("cannot be read", failed);
  read->transaction = *std::move(begun);
  return check_keys(read->transaction.get(), read->table).map([&]() -> table_walker {
    return [read](walked_keys keys, const record_visitor& visit) {
      return result_of_walk(walk_in(read->transaction.get(), read->table, keys, visit));
    };
  });
}

void lmdb_table::end_long_read() {
  if (long_read_)
    long_read_->end();
}

/// Ends the long read first: the map may move, and an open transaction would then read unmapped memory.
int lmdb_table::resize_map(std::size_t size) {
  end_long_read();
  return ::mdb_env_set_mapsize(environment_.get(), size);
}

/// Opens the environment again if an error has closed it. The caller owns the transaction in `begun`.
int lmdb_table::begin(unsigned flags, MDB_txn*& begun) {
  if (!environment_) {
    auto opened = lmdb::open(folder_, 0, first_map_size);
    if (!opened)
      return opened.error();
    environment_ = *std::move(opened);
  }
  int failed = ::mdb_txn_begin(environment_.get(), nullptr, flags, &begun);
  // Another process has written beyond our map. With the size 0, LMDB takes the size that the file asks for.
  while (failed == MDB_MAP_RESIZED && resize_map(0) == 0)
    failed = ::mdb_txn_begin(environment_.get(), nullptr, flags, &begun);
  return failed;
}

/// Runs `work` in a transaction, and commits a writing one if `work` returns 0. Returns the first error code.
int lmdb_table::transact(unsigned flags, const std::function<int(MDB_txn*, MDB_dbi)>& work) {
  MDB_txn* begun = nullptr;
  int failed = begin(flags, begun);
  if (failed != 0)
    return failed;
  lmdb::transaction transaction{begun};
  MDB_dbi table = 0;
  failed = ::mdb_dbi_open(begun, nullptr, 0, &table);
  if (failed == 0)
    failed = work(begun, table);
  return failed != 0 || flags == MDB_RDONLY ? failed : lmdb::commit(std::move(transaction));
}

actor_store::result<> lmdb_table::walk(walked_keys keys, const record_visitor& visit) {
  return result_of_walk(transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi table) {
    return walk_in(transaction, table, keys, visit);
  }));
}

expected<table_walker, explained> lmdb_table::freeze() {
  end_long_read();
  std::error_code no_size;
  const auto size = fs::file_size(folder_ / file_name, no_size);
  if (MDB_envinfo about{}; environment_ && !no_size && ::mdb_env_info(environment_.get(), &about) == 0 &&
                           about.me_mapsize < size + long_read_room &&
                           resize_map(size + 2 * long_read_room) != 0)
    environment_.reset(); // A failed resize leaves no map, so begin() opens one of the usual size.
  const auto read = long_read_ = std::make_shared<long_read>();
  MDB_txn* begun = nullptr;
  MDB_dbi table = 0;
  int failed = begin(MDB_RDONLY, begun);
  lmdb::transaction transaction{begun};
  if (failed == 0)
    failed = ::mdb_dbi_open(begun, nullptr, 0, &table);
  if (failed != 0)
    return unexpected(explained{::mdb_strerror(failed)});
  read->transaction = std::move(transaction);
  // The read ends with the last copy of the walker, although long_read_ still points to it.
  const std::shared_ptr<long_read> lent{read.get(), [read](long_read*) { read->end(); }};
  return [lent, table](walked_keys keys, const record_visitor& visit) -> actor_store::result<> {
    const std::scoped_lock lock{lent->guard};
    if (!lent->transaction)
      return unexpected(store_errc::restarted);
    return result_of_walk(walk_in(lent->transaction.get(), table, keys, visit));
  };
}

actor_store::result<> lmdb_table::write(const record_changes& changes) {
  // A backup that was killed leaves its entry in LMDB's table of readers. Until that entry is cleared, no
  // freed page is used again, and the file grows with each commit.
  if (int cleared = 0; environment_)
    static_cast<void>(::mdb_reader_check(environment_.get(), &cleared));
  const auto apply_all = [&](MDB_txn* transaction, MDB_dbi table) {
    return put_all(transaction, table, changes);
  };
  const auto before = last_transaction();
  int failed = transact(0, apply_all);
  while (failed == MDB_MAP_FULL) {
    end_long_read();
    if (!lmdb::grow(environment_.get()))
      break;
    failed = transact(0, apply_all);
  }
  if (failed == 0) {
    extend_file();
    return {};
  }
  const bool is_full = lmdb::is_disk_full(failed) || (failed == EIO && !can_grow());
  // After some errors LMDB refuses all further transactions, so the environment is opened again.
  end_long_read();
  environment_.reset();
  // no_space promises that nothing was written, so the last commit on the disk must still be the earlier one.
  const bool is_unchanged =
    before && last_transaction() == before && ::mdb_env_sync(environment_.get(), 1) == 0;
  return unexpected(is_full && is_unchanged ? store_errc::no_space : store_errc::io_failed);
}

bool lmdb_table::reserve(std::size_t size) {
  int file = -1;
  if (!last_transaction() || ::mdb_env_get_fd(environment_.get(), &file) != 0)
    return true; // The write reports why the table cannot be opened.
  const auto used = lmdb::extent_of(environment_.get());
  const auto end = used ? used->pages * used->page_size : 0;
  if (!used || end + size <= allocated_)
    return true;
  if (::fallocate(file, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(end), static_cast<off_t>(size)) != 0 &&
      lmdb::is_disk_full(errno))
    return free_pages_from(environment_.get(), 0) * used->page_size + std::max(allocated_, end) >= end + size;
  allocated_ = end + size;
  return true;
}

/// Adds the free pages that LMDB has left out at the end of the file. view() would take their lack for
/// damage. No other process may write meanwhile.
void lmdb_table::extend_file() const {
  std::error_code failed;
  const auto file = folder_ / file_name;
  if (const auto needed = lmdb::extent_of(environment_.get());
      needed && fs::file_size(file, failed) < needed->pages * needed->page_size)
    fs::resize_file(file, needed->pages * needed->page_size, failed);
}

/// Returns the number of the latest commit, or nullopt if the table cannot be read.
std::optional<std::size_t> lmdb_table::last_transaction() {
  std::size_t number = 0;
  const int failed = transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi) {
    number = ::mdb_txn_id(transaction);
    return 0;
  });
  return failed == 0 ? std::optional{number} : std::nullopt;
}

/// Returns false if the disk, a quota or the limit of a file's size leaves no room for the data file to grow.
/// The probe is written at the offset where the data file ends, as it would otherwise miss the last of these.
bool lmdb_table::can_grow() const {
  constexpr off_t probe_size = 1 << 20;
  const auto probe = folder_ / ".room";
  std::error_code ignored;
  const auto end = static_cast<off_t>(fs::file_size(folder_ / file_name, ignored));
  const auto file = store::open_file(probe, O_WRONLY | O_CREAT | O_TRUNC);
  const int failed = file ? ::posix_fallocate(file->get(), end, probe_size) : file.error();
  fs::remove(probe, ignored);
  return !lmdb::is_disk_full(failed);
}

} // namespace troupe::durable

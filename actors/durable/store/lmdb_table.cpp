// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/lmdb_table.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <lmdb.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <mutex>

namespace troupe::durable {
namespace {

namespace fs = std::filesystem;
using store::store_errc;

constexpr std::size_t first_map_size = 64U << 20U; // of address space; it doubles when it is full
/// The address space that is kept for the commits during a long read, as the map cannot grow then.
constexpr std::size_t long_read_room = std::size_t{4} << 30U;
constexpr std::size_t checksum_size = sizeof(std::uint32_t);

using lmdb_environment = std::unique_ptr<MDB_env, void (*)(MDB_env*)>;
using lmdb_transaction = std::unique_ptr<MDB_txn, decltype(&::mdb_txn_abort)>;
using lmdb_cursor = std::unique_ptr<MDB_cursor, decltype(&::mdb_cursor_close)>;

MDB_val lmdb_value(std::string_view data) {
  // NOLINTNEXTLINE(*-const-cast): LMDB takes a pointer that is not const, but does not write
  return {data.size(), const_cast<char*>(data.data())};
}

std::string_view text_of(const MDB_val& value) {
  return {static_cast<const char*>(value.mv_data), value.mv_size};
}

std::uint32_t checksum_of(std::string_view key, std::string_view value) {
  return crc32c(as_bytes(value), crc32c(as_bytes(key)));
}

/// Empty if the record is damaged.
std::string_view without_checksum(std::string_view key, std::string_view stored) {
  if (stored.size() <= checksum_size)
    return {};
  std::uint32_t checksum = 0;
  std::memcpy(&checksum, stored.data(), checksum_size);
  stored.remove_prefix(checksum_size);
  return checksum == checksum_of(key, stored) ? stored : std::string_view{};
}

/// The error is one of LMDB.
expected<lmdb_environment, int> open_environment(const fs::path& folder, unsigned flags) {
  store::hold_standard_descriptors(); // LMDB opens its files itself
  MDB_env* created = nullptr;
  if (const int failed = ::mdb_env_create(&created))
    return unexpected(failed);
  lmdb_environment environment{created, ::mdb_env_close};
  // NOTLS, as the store's actor may change threads. NORDAHEAD, as reads are scattered.
  int failed = ::mdb_env_set_mapsize(created, first_map_size);
  if (failed == 0)
    failed = ::mdb_env_open(created, folder.c_str(), flags | MDB_NOTLS | MDB_NORDAHEAD, 0600);
  if (failed != 0)
    return unexpected(failed);
  return environment;
}

/// How many pages from `first` on are in LMDB's list of free pages.
std::size_t free_pages_from(MDB_env* environment, std::size_t first) {
  constexpr MDB_dbi free_list = 0;
  MDB_txn* begun = nullptr;
  if (::mdb_txn_begin(environment, nullptr, MDB_RDONLY, &begun) != 0)
    return 0;
  const lmdb_transaction transaction{begun, ::mdb_txn_abort};
  MDB_cursor* opened = nullptr;
  if (::mdb_cursor_open(begun, free_list, &opened) != 0)
    return 0;
  const lmdb_cursor cursor{opened, ::mdb_cursor_close};
  std::size_t count = 0;
  for (MDB_val key{}, list{}; ::mdb_cursor_get(opened, &key, &list, MDB_NEXT) == 0;) {
    std::vector<std::size_t> numbers(list.mv_size / sizeof(std::size_t)); // the first says how many follow
    std::memcpy(numbers.data(), list.mv_data, numbers.size() * sizeof(std::size_t));
    for (std::size_t i = 1; i < numbers.size() && i <= numbers.front(); ++i)
      count += numbers[i] >= first ? 1U : 0U;
  }
  return count;
}

/// LMDB would end the process when it reads a page that the file lacks. A healthy file can lack free pages at
/// its end, as LMDB never writes those that it takes and frees in one commit.
bool is_cut_short(MDB_env* environment, const fs::path& folder) {
  MDB_envinfo about{};
  MDB_stat pages{};
  std::error_code failed;
  const auto file = folder / lmdb_table::file_name;
  const auto size = fs::file_size(file, failed);
  if (failed || ::mdb_env_info(environment, &about) != 0 || ::mdb_env_stat(environment, &pages) != 0)
    return false;
  const auto needed = about.me_last_pgno + 1;
  const auto present = size / pages.ms_psize;
  if (present >= needed)
    return false;
  fs::resize_file(file, needed * pages.ms_psize, failed); // LMDB finds zeros damaged, and does not crash
  const bool is_whole = !failed && free_pages_from(environment, present) == needed - present;
  if (!is_whole)
    fs::resize_file(file, size, failed);
  return !is_whole;
}

int put_all(MDB_txn* transaction, MDB_dbi table, const record_changes& changes) {
  for (const auto& [name, value] : changes) {
    auto key = lmdb_value(name);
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

int walk_in(MDB_txn* transaction, MDB_dbi table, std::string_view from, const lmdb_table::visitor& visit) {
  MDB_cursor* opened = nullptr;
  if (const int code = ::mdb_cursor_open(transaction, table, &opened))
    return code;
  const lmdb_cursor cursor{opened, ::mdb_cursor_close};
  auto key = lmdb_value(from);
  MDB_val value{};
  int code = ::mdb_cursor_get(opened, &key, &value, MDB_SET_RANGE);
  while (code == 0 && visit(text_of(key), without_checksum(text_of(key), text_of(value))))
    code = ::mdb_cursor_get(opened, &key, &value, MDB_NEXT);
  return code == MDB_NOTFOUND ? 0 : code;
}

actor_store::result<> result_of_walk(int failed) {
  if (failed != 0)
    return unexpected(failed == MDB_CORRUPTED || failed == MDB_PAGE_NOTFOUND ? store_errc::record_damaged
                                                                             : store_errc::io_failed);
  return {};
}

} // namespace

struct lmdb_table::long_read {
  std::mutex guard;
  lmdb_transaction transaction{nullptr, ::mdb_txn_abort};

  void end() {
    const std::scoped_lock lock{guard};
    transaction.reset();
  }
};

expected<lmdb_table, std::string> lmdb_table::open(const fs::path& folder) {
  auto opened = open_environment(folder, 0);
  if (!opened)
    return unexpected("cannot be opened: " + error_text(opened.error()));
  if (is_cut_short(opened->get(), folder))
    return unexpected(std::string{"are damaged: data.mdb is too short (restore a backup)"});
  // The last process may have left a commit that was taken back only in the system's cache.
  if (const int failed = ::mdb_env_sync(opened->get(), 1))
    return unexpected("cannot be synced: " + error_text(failed));
  return lmdb_table{folder, *std::move(opened)};
}

int lmdb_table::create(const fs::path& folder) {
  const auto opened = open_environment(folder, 0);
  return opened ? 0 : opened.error();
}

int lmdb_table::copy(const fs::path& folder, const fs::path& to_folder) {
  int code = MDB_MAP_RESIZED;
  while (code == MDB_MAP_RESIZED) { // the table has grown just after it was opened
    std::error_code ignored;
    fs::remove(to_folder / file_name, ignored);
    const auto opened = open_environment(folder, MDB_RDONLY);
    code = opened ? ::mdb_env_copy2(opened->get(), to_folder.c_str(), MDB_CP_COMPACT) : opened.error();
  }
  return code;
}

std::string lmdb_table::error_text(int code) {
  return ::mdb_strerror(code);
}

void lmdb_table::end_long_read() {
  if (long_read_)
    long_read_->end();
}

/// LMDB only allows that while this process has no transaction.
int lmdb_table::resize_map(std::size_t size) {
  end_long_read();
  return ::mdb_env_set_mapsize(environment_.get(), size);
}

int lmdb_table::begin(unsigned flags, MDB_txn*& begun) {
  if (!environment_) {
    auto opened = open_environment(folder_, 0);
    if (!opened)
      return opened.error();
    environment_ = *std::move(opened);
  }
  int failed = ::mdb_txn_begin(environment_.get(), nullptr, flags, &begun);
  while (failed == MDB_MAP_RESIZED && resize_map(0) == 0) // by another process
    failed = ::mdb_txn_begin(environment_.get(), nullptr, flags, &begun);
  return failed;
}

/// Runs `work` in a transaction, with the table. Both return an error of LMDB.
int lmdb_table::transact(unsigned flags, const std::function<int(MDB_txn*, MDB_dbi)>& work) {
  MDB_txn* begun = nullptr;
  int failed = begin(flags, begun);
  if (failed != 0)
    return failed;
  lmdb_transaction transaction{begun, ::mdb_txn_abort};
  MDB_dbi table = 0;
  failed = ::mdb_dbi_open(begun, nullptr, 0, &table);
  if (failed == 0)
    failed = work(begun, table);
  if (MDB_stat about{}; failed == 0 && ::mdb_stat(begun, table, &about) == 0)
    pages_ = about.ms_leaf_pages;
  return failed != 0 || flags == MDB_RDONLY ? failed : ::mdb_txn_commit(transaction.release());
}

actor_store::result<> lmdb_table::walk(std::string_view from, const visitor& visit) {
  return result_of_walk(transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi table) {
    return walk_in(transaction, table, from, visit);
  }));
}

expected<lmdb_table::walker, explained> lmdb_table::freeze() {
  end_long_read();
  std::error_code no_size;
  const auto size = fs::file_size(folder_ / file_name, no_size);
  if (MDB_envinfo about{}; environment_ && !no_size && ::mdb_env_info(environment_.get(), &about) == 0 &&
                           about.me_mapsize < size + long_read_room &&
                           resize_map(size + 2 * long_read_room) != 0)
    environment_.reset(); // the address space has a limit, so it goes on with the usual map
  const auto read = long_read_ = std::make_shared<long_read>();
  MDB_txn* begun = nullptr;
  MDB_dbi table = 0;
  int failed = begin(MDB_RDONLY, begun);
  lmdb_transaction transaction{begun, ::mdb_txn_abort};
  if (failed == 0)
    failed = ::mdb_dbi_open(begun, nullptr, 0, &table);
  if (failed != 0)
    return unexpected(explained{error_text(failed)});
  read->transaction = std::move(transaction);
  const std::shared_ptr<long_read> lent{read.get(), [read](long_read*) { read->end(); }};
  return [lent, table](std::string_view from, const visitor& visit) -> actor_store::result<> {
    const std::scoped_lock lock{lent->guard};
    if (!lent->transaction)
      return unexpected(store_errc::restarted);
    return result_of_walk(walk_in(lent->transaction.get(), table, from, visit));
  };
}

actor_store::result<> lmdb_table::write(std::initializer_list<const record_changes*> changes) {
  // A backup that was killed would keep its pages from being used again.
  if (int cleared = 0; environment_)
    static_cast<void>(::mdb_reader_check(environment_.get(), &cleared));
  const auto apply_all = [&](MDB_txn* transaction, MDB_dbi table) {
    int code = 0;
    for (const auto* each : changes)
      code = code != 0 ? code : put_all(transaction, table, *each);
    return code;
  };
  const auto before = last_transaction();
  int failed = transact(0, apply_all);
  for (MDB_envinfo about{}; failed == MDB_MAP_FULL && ::mdb_env_info(environment_.get(), &about) == 0 &&
                            resize_map(2 * about.me_mapsize) == 0;)
    failed = transact(0, apply_all);
  if (failed == 0)
    return {};
  // LMDB reports a write that was cut short as EIO. After some errors it has to be opened again.
  const bool is_full =
    failed == ENOSPC || failed == EDQUOT || failed == EFBIG || (failed == EIO && !can_grow());
  end_long_read();
  environment_.reset();
  const bool is_unchanged =
    before && last_transaction() == before && ::mdb_env_sync(environment_.get(), 1) == 0;
  return unexpected(is_full && is_unchanged ? store_errc::no_space : store_errc::io_failed);
}

/// The number of the latest commit.
std::optional<std::size_t> lmdb_table::last_transaction() {
  std::size_t number = 0;
  const int failed = transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi) {
    number = ::mdb_txn_id(transaction);
    return 0;
  });
  return failed == 0 ? std::optional{number} : std::nullopt;
}

/// False if the disk, a quota or the limit of a file's size leaves no room behind the data file.
bool lmdb_table::can_grow() const {
  constexpr off_t probe_size = 1 << 20;
  const auto probe = folder_ / ".room";
  std::error_code ignored;
  const auto end = static_cast<off_t>(fs::file_size(folder_ / file_name, ignored));
  const auto file = store::open_file(probe, O_WRONLY | O_CREAT | O_TRUNC);
  const int failed = file ? ::posix_fallocate(file->get(), end, probe_size) : file.error();
  fs::remove(probe, ignored);
  return failed != ENOSPC && failed != EDQUOT && failed != EFBIG;
}

} // namespace troupe::durable

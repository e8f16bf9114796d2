// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/lmdb_table.hpp"

#include "actors/durable/store/lmdb_records.hpp"
#include "actors/store/lmdb/environment.hpp"
#include "actors/store/lmdb/page_check.hpp"
#include "actors/store/posix_file.hpp"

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
using namespace lmdb_records;
using store::store_errc;

/// Bytes of address space for the file. The map doubles whenever a commit finds it full.
constexpr std::size_t first_map_size = 64U << 20U;
/// freeze() reserves at least so much address space behind the file. Without it, the commits during a long
/// read would soon fill the map, and growing the map ends that read.
constexpr std::size_t long_read_room = std::size_t{4} << 30U;
/// How often a transaction follows a map that has grown. A damaged size never fits, however often it is
/// tried.
constexpr int resizes_max = 16;

/// Counts the pages in LMDB's list of free pages. An error ends the count, so the caller takes the remaining
/// pages for used ones.
std::size_t count_free_pages(MDB_env* environment) {
  constexpr MDB_dbi free_list = 0;
  std::size_t count = 0;
  if (const auto reading = lmdb::begin(environment, MDB_RDONLY))
    lmdb::walk(reading->get(), free_list, {}, [&](byte_view, byte_view list) {
      // The first number says how many page numbers follow it.
      std::size_t length = 0;
      std::memcpy(&length, list.data(), std::min(list.size(), sizeof length));
      count += length;
      return true;
    });
  return count;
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

/// Fails if a page or a key is damaged, or if a record or a commit is missing. `marked` must have been read
/// before the transaction began, as another process may have moved the mark since.
table_result<> check_table(const fs::path& folder, MDB_txn* transaction, MDB_dbi table,
                           const table_result<std::uint64_t>& marked) {
  if (!lmdb::has_intact_pages(folder / lmdb_table::file_name))
    return found_damage("data.mdb has a wrong key or page, or is too short");
  const auto seal = read_seal(transaction, table);
  const auto goes_on = [](std::string_view, std::string_view) { return true; };
  if (const int failed = seal ? walk_in(transaction, table, all_keys, goes_on) : seal.error())
    return failed == MDB_CORRUPTED ? found_damage("data.mdb has a wrong key or page, or lacks a record")
                                   : lmdb_failure("cannot be read", failed);
  const bool is_sealed = *seal != 0 && *seal == ::mdb_txn_id(transaction);
  if (*seal < marked.value_or(0))
    return found_damage("data.mdb lacks some commits");
  // Another process may just have made the mark, and sealed its first commit.
  return is_sealed && !marked
           ? commit_mark::read_alone(folder / lmdb_table::mark_name).map([](std::uint64_t) {})
           : table_result<>{};
}

/// A table that has passed all checks, with the transaction that has made them.
struct checked_table {
  lmdb::environment opened;
  lmdb::transaction transaction = nullptr;
  MDB_dbi table = 0;
};

table_result<checked_table> open_checked(const fs::path& folder, unsigned flags) {
  const auto file = folder / lmdb_table::file_name;
  // LMDB would take a missing or empty file for a new database, so all actors would silently be gone.
  if (const auto readable = store::open_file(file, O_RDONLY); !readable && readable.error() != ENOENT)
    return file_failure("cannot be opened", readable.error());
  if (!lmdb::has_intact_head(file))
    return found_damage("data.mdb is missing, or has a wrong head");
  const auto marked = commit_mark::read_alone(folder / lmdb_table::mark_name);
  auto opened = lmdb::open(folder, flags, first_map_size);
  if (!opened)
    return lmdb_failure("cannot be opened", opened.error());
  checked_table read{*std::move(opened)};
  auto begun = lmdb::begin(read.opened.get(), MDB_RDONLY);
  for (int left = resizes_max; left > 0 && !begun && begun.error() == MDB_MAP_RESIZED &&
                               ::mdb_env_set_mapsize(read.opened.get(), 0) == 0;
       --left)
    begun = lmdb::begin(read.opened.get(), MDB_RDONLY);
  if (const int failed = begun ? ::mdb_dbi_open(begun->get(), nullptr, 0, &read.table) : begun.error())
    return lmdb_failure("cannot be read", failed);
  read.transaction = *std::move(begun);
  return check_table(folder, read.transaction.get(), read.table, marked).map([&] { return std::move(read); });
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
  auto checked = open_checked(folder, 0);
  if (!checked)
    return unexpected(checked.error());
  checked->transaction.reset();
  // If a commit of the previous process failed, LMDB may have taken it back only in the system's cache.
  // Without this sync, that commit could return after a power cut.
  if (const int failed = ::mdb_env_sync(checked->opened.get(), 1))
    return lmdb_failure("cannot be synced", failed);
  return lmdb_table{folder, std::move(checked->opened)};
}

table_result<> lmdb_table::open_mark() {
  const auto file = folder_ / mark_name;
  auto opened = commit_mark::open(file, commit_mark::read_alone(file).value_or(0));
  if (opened)
    mark_ = *std::move(opened);
  else if (opened.error().code != store_errc::no_space) // A full disk must not keep a store from being read.
    return unexpected(opened.error());
  return {};
}

table_result<> lmdb_table::create(const fs::path& folder, const table_walker& records) {
  auto opened = lmdb::open(folder, 0, first_map_size);
  if (!opened)
    return lmdb_failure("cannot be opened", opened.error());
  lmdb_table table{folder, *std::move(opened)};
  const auto add = [&](const record_changes& batch) {
    return table.write(batch).map_error([](store_errc code) {
      return table_error{code, fmt::format("cannot be written: {}", describe(code))};
    });
  };
  // The first commit syncs a table without records. The mark is opened again because that syncs it.
  return table.open_mark()
    .and_then([&] { return add({}); })
    .and_then([&] { return each_batch(records, add); })
    .and_then([&] { return table.open_mark(); });
}

table_result<table_walker> lmdb_table::view(const fs::path& folder) {
  return open_checked(folder, MDB_RDONLY).map([](checked_table checked) -> table_walker {
    return [read = std::make_shared<checked_table>(std::move(checked))](walked_keys keys,
                                                                        const record_visitor& visit) {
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
  for (int left = resizes_max; left > 0 && failed == MDB_MAP_RESIZED && resize_map(0) == 0; --left)
    failed = ::mdb_txn_begin(environment_.get(), nullptr, flags, &begun);
  return failed;
}

/// Runs `work` in a transaction, and commits a writing one if `work` returns 0. Returns the first error code.
int lmdb_table::transact(unsigned flags, const std::function<int(MDB_txn*, MDB_dbi)>& work) {
  const auto marked = mark_ ? mark_->get() : 0;
  MDB_txn* begun = nullptr;
  int failed = begin(flags, begun);
  if (failed != 0)
    return failed;
  lmdb::transaction transaction{begun};
  MDB_dbi table = 0;
  failed = ::mdb_dbi_open(begun, nullptr, 0, &table);
  if (failed == 0) {
    const auto seal = read_seal(begun, table);
    failed = !seal ? seal.error() : *seal < marked ? MDB_CORRUPTED : work(begun, table);
  }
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
  // If the folder was removed or replaced, the commit would go to a file that no start reads.
  if (mark_ && !mark_->is_at(folder_ / mark_name))
    return unexpected(store_errc::io_failed);
  // A backup that was killed leaves its entry in LMDB's table of readers. Until that entry is cleared, no
  // freed page is used again, and the file grows with each commit.
  if (int cleared = 0; environment_)
    static_cast<void>(::mdb_reader_check(environment_.get(), &cleared));
  std::uint64_t commit = 0;
  const auto apply_all = [&](MDB_txn* transaction, MDB_dbi table) {
    // A seal without its mark would look as if that file had been lost.
    if (const int failed = put_all(transaction, table, changes, mark_ && !was_full_))
      return failed;
    commit = read_seal(transaction, table).value_or(0);
    return 0;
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
    if (mark_) // If the mark cannot be set, it only lags behind, as it may after a power cut.
      mark_->set(commit);
    return {};
  }
  const bool is_full = lmdb::is_disk_full(failed) || (failed == EIO && !can_grow());
  // After some errors LMDB refuses all further transactions, so the environment is opened again.
  end_long_read();
  environment_.reset();
  // no_space promises that nothing was written, so the last commit on the disk must still be the earlier one.
  const bool is_unchanged =
    before && last_transaction() == before && ::mdb_env_sync(environment_.get(), 1) == 0;
  // A table of an earlier release may have room for the changes, but not for the witnesses of all records.
  if (is_full && is_unchanged && !std::exchange(was_full_, true))
    return write(changes);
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
    return count_free_pages(environment_.get()) * used->page_size + std::max(allocated_, end) >= end + size;
  allocated_ = end + size;
  return true;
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

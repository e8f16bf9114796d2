// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/embedded_store.hpp"

#include "actors/durable/store/local_store.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <lmdb.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace troupe::durable {
namespace {

namespace fs = std::filesystem;
using store::store_errc;

constexpr std::string_view store_format = "troupe durable actors 1\n";
constexpr auto store_format_file = "format";
constexpr auto store_data_file = "data.mdb";
constexpr std::size_t first_map_size = 64U << 20U; // of address space; it doubles when it is full
constexpr std::size_t checksum_size = sizeof(std::uint32_t);

using lmdb_environment = std::unique_ptr<MDB_env, decltype(&::mdb_env_close)>;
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
  const auto file = folder / store_data_file;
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

bool is_on_network(const fs::path& folder) {
  // NFS, SMB, SMB 2, CIFS, Ceph, 9P, AFS and Lustre.
  constexpr std::array<std::uint32_t, 8> types{0x6969,     0x517b,     0xfe534d42, 0xff534d42,
                                               0x00c36400, 0x01021997, 0x5346414f, 0x0bd00bd0};
  struct statfs about{};
  return ::statfs(folder.c_str(), &about) == 0 &&
         std::ranges::count(types, static_cast<std::uint32_t>(about.f_type)) > 0;
}

/// The error completes "the durable actors in FOLDER ...".
expected<void, std::string> check_format(const fs::path& folder) {
  const auto format = store::read_file(folder / store_format_file, 256);
  if (!format)
    return unexpected("have no readable file `format`: " + store::error_text(format.error()));
  if (as_text(*format) != store_format)
    return unexpected(std::string{"have a format that this program does not know (use the newer one)"});
  std::error_code failed;
  if (!fs::is_regular_file(folder / store_data_file, failed) ||
      fs::file_size(folder / store_data_file, failed) == 0)
    return unexpected(std::string{"lack their file data.mdb, or it is empty (restore a backup)"});
  return {};
}

/// Makes a store under another name, lets `fill` make its data file, and renames it. Returns an error of
/// LMDB.
int create_store(const fs::path& folder, const std::function<int(const fs::path& draft)>& fill) {
  const auto draft = folder.parent_path() / ("." + folder.filename().string() + ".new");
  std::error_code ignored;
  fs::remove_all(draft, ignored); // left over from a crash
  int failed = ::mkdir(draft.c_str(), 0700) == 0 ? fill(draft) : errno;
  if (failed == 0) {
    const auto data = store::open_file(draft / store_data_file, O_RDWR);
    failed = !data ? data.error() : ::fsync(data->get()) == 0 ? 0 : errno;
  }
  if (failed == 0)
    failed = store::create_whole(draft / store_format_file, as_bytes(store_format));
  if (failed == 0)
    failed = ::rename(draft.c_str(), folder.c_str()) == 0 ? store::sync_folder(folder.parent_path()) : errno;
  if (failed != 0)
    fs::remove_all(draft, ignored);
  return failed;
}

class embedded_store final : public local_store {
public:
  embedded_store(fs::path folder, lmdb_environment environment, std::shared_ptr<const node_clock> clock)
    : local_store(std::move(clock)), folder_(std::move(folder)), environment_(std::move(environment)) {}

  result<std::vector<bool>> renew(std::span<const lease> leases, duration term) override {
    // A backup that was killed would keep its pages from being used again.
    if (int cleared = 0; environment_)
      static_cast<void>(::mdb_reader_check(environment_.get(), &cleared));
    return local_store::renew(leases, term);
  }

private:
  /// Runs `work` in a transaction, with the table. Both return an error of LMDB.
  int transact(unsigned flags, const std::function<int(MDB_txn*, MDB_dbi)>& work) {
    if (!environment_) {
      auto opened = open_environment(folder_, 0);
      if (!opened)
        return opened.error();
      environment_ = *std::move(opened);
    }
    MDB_txn* begun = nullptr;
    if (const int failed = ::mdb_txn_begin(environment_.get(), nullptr, flags, &begun))
      return failed;
    lmdb_transaction transaction{begun, ::mdb_txn_abort};
    MDB_dbi table = 0;
    int failed = ::mdb_dbi_open(begun, nullptr, 0, &table);
    if (failed == 0)
      failed = work(begun, table);
    return failed != 0 || flags == MDB_RDONLY ? failed : ::mdb_txn_commit(transaction.release());
  }

  result<> walk(std::string_view from, const visitor& visit) override {
    const int failed = transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi table) {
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
    });
    if (failed != 0)
      return unexpected(failed == MDB_CORRUPTED || failed == MDB_PAGE_NOTFOUND ? store_errc::record_damaged
                                                                               : store_errc::io_failed);
    return {};
  }

  static int apply(MDB_txn* transaction, MDB_dbi table, const shard_commit& commit) {
    for (const auto& [name, value] : commit.changes) {
      const auto joined = table_key(commit.shard, name);
      auto key = lmdb_value(joined);
      MDB_val room{value ? checksum_size + value->size() : 0, nullptr};
      const int failed = value ? ::mdb_put(transaction, table, &key, &room, MDB_RESERVE)
                               : ::mdb_del(transaction, table, &key, nullptr);
      if (failed != 0 && failed != MDB_NOTFOUND)
        return failed;
      if (value) {
        const auto checksum = checksum_of(joined, *value);
        std::memcpy(room.mv_data, &checksum, checksum_size);
        std::ranges::copy(*value, static_cast<char*>(room.mv_data) + checksum_size);
      }
    }
    return 0;
  }

  result<> write(std::span<const shard_commit* const> commits) override {
    const auto apply_all = [&](MDB_txn* transaction, MDB_dbi table) {
      int code = 0;
      for (const auto* each : commits)
        code = code != 0 ? code : apply(transaction, table, *each);
      return code;
    };
    const auto before = last_transaction();
    int failed = transact(0, apply_all);
    for (MDB_envinfo about{}; failed == MDB_MAP_FULL && ::mdb_env_info(environment_.get(), &about) == 0 &&
                              ::mdb_env_set_mapsize(environment_.get(), 2 * about.me_mapsize) == 0;)
      failed = transact(0, apply_all);
    if (failed == 0)
      return {};
    // LMDB reports a write that was cut short as EIO. After some errors it has to be opened again.
    const bool is_full =
      failed == ENOSPC || failed == EDQUOT || failed == EFBIG || (failed == EIO && !can_grow());
    environment_.reset();
    return unexpected(is_full && before && last_transaction() == before ? store_errc::no_space
                                                                        : store_errc::io_failed);
  }

  /// The number of the latest commit.
  std::optional<std::size_t> last_transaction() {
    std::size_t number = 0;
    const int failed = transact(MDB_RDONLY, [&](MDB_txn* transaction, MDB_dbi) {
      number = ::mdb_txn_id(transaction);
      return 0;
    });
    return failed == 0 ? std::optional{number} : std::nullopt;
  }

  /// False if the disk, a quota or the limit of a file's size leaves no room behind the data file.
  bool can_grow() const {
    constexpr off_t probe_size = 1 << 20;
    const auto probe = folder_ / ".room";
    std::error_code ignored;
    const auto end = static_cast<off_t>(fs::file_size(folder_ / store_data_file, ignored));
    const auto file = store::open_file(probe, O_WRONLY | O_CREAT | O_TRUNC);
    const int failed = file ? ::posix_fallocate(file->get(), end, probe_size) : file.error();
    fs::remove(probe, ignored);
    return failed != ENOSPC && failed != EDQUOT && failed != EFBIG;
  }

  fs::path folder_;
  lmdb_environment environment_; // null after an error, until it is needed
};

} // namespace

expected<std::shared_ptr<actor_store>, explained>
open_embedded_store(const fs::path& folder, std::shared_ptr<const node_clock> clock) {
  const auto unusable = [&](const std::string& why) {
    return unexpected(explained{fmt::format("the durable actors in {} {}", folder.string(), why)});
  };
  if (is_on_network(folder.parent_path()) || is_on_network(folder))
    return unusable("would be on a network file system, where commits are not safe (use a local disk)");
  if (std::error_code ignored; !fs::exists(fs::symlink_status(folder, ignored))) {
    const int failed = create_store(folder, [](const fs::path& draft) {
      const auto opened = open_environment(draft, 0);
      return opened ? 0 : opened.error();
    });
    if (failed != 0)
      return unusable(fmt::format("cannot be made: {}", ::mdb_strerror(failed)));
  }
  if (const auto known = check_format(folder); !known)
    return unusable(known.error());
  auto environment = open_environment(folder, 0);
  if (!environment)
    return unusable(fmt::format("cannot be opened: {}", ::mdb_strerror(environment.error())));
  if (is_cut_short(environment->get(), folder))
    return unusable("are damaged: data.mdb is too short (restore a backup)");
  return std::make_shared<embedded_store>(folder, *std::move(environment), std::move(clock));
}

expected<void, explained> copy_embedded_store(const fs::path& folder, const fs::path& copy) {
  std::error_code ignored;
  if (!fs::exists(folder, ignored))
    return unexpected(
      explained{fmt::format("there are no durable actors in {}", folder.parent_path().string())});
  if (const auto known = check_format(folder); !known)
    return unexpected(explained{fmt::format("the durable actors in {} {}", folder.string(), known.error())});
  auto target = fs::absolute(copy, ignored).lexically_normal();
  if (!target.has_filename())
    target = target.parent_path();
  if (fs::exists(fs::symlink_status(target, ignored)))
    return unexpected(explained{fmt::format("{} exists already (name a new folder)", copy.string())});
  const int failed = create_store(target, [&](const fs::path& draft) {
    int code = MDB_MAP_RESIZED;
    while (code == MDB_MAP_RESIZED) { // the store has grown just after it was opened
      fs::remove(draft / store_data_file, ignored);
      const auto opened = open_environment(folder, MDB_RDONLY);
      code = opened ? ::mdb_env_copy2(opened->get(), draft.c_str(), MDB_CP_COMPACT) : opened.error();
    }
    return code;
  });
  if (failed != 0)
    return unexpected(explained{fmt::format("cannot write {}: {}", copy.string(), ::mdb_strerror(failed))});
  return {};
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/embedded_store.hpp"

#include "actors/durable/store/journal.hpp"
#include "actors/durable/store/lmdb_table.hpp"
#include "actors/durable/store/local_store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace troupe::durable {
namespace {

namespace fs = std::filesystem;
using store::store_errc;

constexpr std::string_view store_format = "troupe durable actors 1\n";
constexpr auto store_format_file = "format";
constexpr auto store_data_file = lmdb_table::file_name;
constexpr auto store_journal_file = "journal";
/// The record with the salt of the last checkpoint, in the shard 65,533.
constexpr std::string_view salt_key = "\xff\xfdsalt";
/// A checkpoint holds each page that it changes in memory, and commits wait until all are written.
constexpr std::size_t checkpoint_pages_max = 4'096;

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

/// Empty before the first checkpoint.
actor_store::result<std::string> salt_in(lmdb_table& table) {
  std::optional<std::string> salt;
  const auto walked = table.walk(salt_key, [&](std::string_view key, std::string_view value) {
    if (key == salt_key)
      salt = value;
    return false;
  });
  if (!walked || (salt && salt->size() != journal::salt_size))
    return unexpected(walked ? store_errc::record_damaged : walked.error());
  return salt.value_or("");
}

/// Commits go to the journal, and stay in memory until a checkpoint writes them all to the table.
class embedded_store final : public local_store {
public:
  embedded_store(lmdb_table table, journal log, record_changes recent,
                 std::shared_ptr<const node_clock> clock)
    : local_store(std::move(clock)), table_(std::move(table)), journal_(std::move(log)),
      recent_(std::move(recent)) {}
  embedded_store(const embedded_store&) = delete;
  embedded_store& operator=(const embedded_store&) = delete;
  ~embedded_store() override {
    if (settle_checkpoint() && !recent_.empty())
      static_cast<void>(checkpoint({})); // if it fails, the next process reads the journal
  }

private:
  result<> walk(std::string_view from, const visitor& visit) override {
    if (const auto settled = settle_checkpoint(); !settled)
      return settled;
    auto next = recent_.lower_bound(from);
    bool goes_on = true;
    // Visits the recent records up to this key, and returns whether it is one of them.
    const auto visit_recent = [&](std::optional<std::string_view> last) {
      bool has_last = false;
      for (; goes_on && next != recent_.end() && (!last || next->first <= *last); ++next) {
        goes_on = !next->second || visit(next->first, *next->second);
        has_last = next->first == last;
      }
      return has_last;
    };
    return table_
      .walk(from,
            [&](std::string_view key, std::string_view value) {
              if (!visit_recent(key) && goes_on)
                goes_on = visit(key, value);
              return goes_on;
            })
      .map([&] { static_cast<void>(visit_recent(std::nullopt)); });
  }

  result<> write(std::span<const shard_commit* const> commits) override {
    if (const auto settled = settle_checkpoint(); !settled)
      return settled;
    journal::entry entry;
    for_each_change(commits, [&](const std::string& key, const auto& value) { entry.add(key, value); });
    const bool has_room = std::min(recent_.size(), table_.pages()) < checkpoint_pages_max;
    const bool is_logged = has_room && !needs_checkpoint_ && journal_.append(entry);
    record_changes unlogged;
    for_each_change(commits, [&](std::string key, const auto& value) {
      (is_logged ? recent_ : unlogged).insert_or_assign(std::move(key), value);
    });
    return is_logged ? result<>{} : checkpoint(std::move(unlogged));
  }

  static void for_each_change(std::span<const shard_commit* const> commits, const auto& visit) {
    for (const auto* commit : commits)
      for (const auto& [key, value] : commit->changes)
        visit(table_key(commit->shard, key), value);
  }

  /// Writes the recent changes, these further ones and a new salt to the table, in one transaction.
  result<> checkpoint(record_changes further) {
    std::string salt(journal::salt_size, '\0');
    if (::getrandom(salt.data(), salt.size(), 0) !=
        std::ssize(salt)) // no user's bytes may look like an entry
      return unexpected(store_errc::io_failed);
    further[std::string{salt_key}] = salt;
    const auto written = table_.write({&recent_, &further});
    if (written) {
      needs_checkpoint_ = false;
      forget_journal(std::move(salt));
      return {};
    }
    is_unsettled_ = written.error() != store_errc::no_space;
    needs_checkpoint_ = needs_checkpoint_ || is_unsettled_ || journal_.is_in_doubt();
    return unexpected(needs_checkpoint_ ? store_errc::io_failed : store_errc::no_space);
  }

  /// A checkpoint that has failed may be in the table all the same.
  result<> settle_checkpoint() {
    if (!is_unsettled_)
      return {};
    return salt_in(table_).map([&](std::string salt) {
      is_unsettled_ = false;
      if (salt != journal_.salt())
        forget_journal(std::move(salt));
    });
  }

  void forget_journal(std::string salt) {
    recent_.clear();
    journal_.restart(std::move(salt));
  }

  lmdb_table table_;
  journal journal_;
  record_changes recent_;         // what the journal has, by the keys of the table
  bool is_unsettled_ = false;     // it is unknown whether the table has the last checkpoint
  bool needs_checkpoint_ = false; // after a failed sync, only a checkpoint makes certain what is on the disk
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
    const int failed = create_store(folder, lmdb_table::create);
    if (failed != 0)
      return unusable(fmt::format("cannot be made: {}", lmdb_table::error_text(failed)));
  }
  if (const auto known = check_format(folder); !known)
    return unusable(known.error());
  auto table = lmdb_table::open(folder);
  if (!table)
    return unusable(table.error());
  auto salt = salt_in(*table);
  if (!salt)
    return unusable(fmt::format("cannot be read: {} (restore a backup)", describe(salt.error())));
  record_changes recent;
  auto log = journal::open(folder / store_journal_file, *std::move(salt), recent);
  if (!log)
    return unusable("have a journal that " + log.error());
  return std::make_shared<embedded_store>(*std::move(table), *std::move(log), std::move(recent),
                                          std::move(clock));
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
    // The journal first. If a checkpoint follows, the table has all of it and another salt, and it is
    // ignored.
    const auto entries = journal::read_complete_part(folder / store_journal_file);
    const int code = entries ? store::create_whole(draft / store_journal_file, *entries) : entries.error();
    return code != 0 ? code : lmdb_table::copy(folder, draft);
  });
  if (failed != 0)
    return unexpected(
      explained{fmt::format("cannot write {}: {}", copy.string(), lmdb_table::error_text(failed))});
  return {};
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// Creates, converts and copies the folder of a store. Its file `format` says which files count. That file is
// written last, so a crash at any moment leaves a folder whose files are complete for its format.
#include "actors/durable/store/embedded_store.hpp"

#include "actors/durable/store/lmdb_store.hpp"
#include "actors/durable/store/lmdb_table.hpp"
#include "actors/durable/store/local_store.hpp"
#include "actors/durable/store/old_journal.hpp"
#include "actors/durable/store/rocks_store.hpp"
#include "actors/durable/store/rocks_table.hpp"
#include "actors/durable/store/store_copy.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <set>

namespace troupe::durable {
namespace {

namespace fs = std::filesystem;
using store::store_errc;

/// The last two may have records that the release 0.4.0 would misread, as the third does for 0.3.0.
enum class store_format : std::uint8_t {
  lmdb = 1,
  rocksdb,
  lmdb_with_collections,
  raised_rocksdb,
  raised_lmdb
};
bool is_rocksdb(store_format format) {
  return format == store_format::rocksdb || format == store_format::raised_rocksdb;
}
bool is_raised(store_format format) {
  return format >= store_format::raised_rocksdb;
}

constexpr auto store_format_file = "format";
constexpr std::string_view store_format_prefix = "troupe durable actors ";

unexpected<table_error> folder_refused(std::string why) {
  return unexpected(table_error{store_errc::io_failed, std::move(why)});
}

std::string about_store(const fs::path& folder, const std::string& text) {
  return fmt::format("the durable actors in {} {}", folder.string(), text);
}

template <class T>
expected<T, explained> explain(const fs::path& folder, table_result<T> result) {
  return std::move(result).map_error(
    [&](const table_error& why) { return explained{about_store(folder, why.text)}; });
}

bool is_on_network(const fs::path& folder) {
  // The numbers by which statfs() names NFS, SMB, SMB 2, CIFS, Ceph, 9P, AFS and Lustre.
  constexpr std::array<std::uint32_t, 8> types{0x6969,     0x517b,     0xfe534d42, 0xff534d42,
                                               0x00c36400, 0x01021997, 0x5346414f, 0x0bd00bd0};
  struct statfs about{};
  return ::statfs(folder.c_str(), &about) == 0 &&
         std::ranges::count(types, static_cast<std::uint32_t>(about.f_type)) > 0;
}

table_result<> require_local_disk(const fs::path& folder) {
  if (is_on_network(folder.parent_path()) || is_on_network(folder))
    return folder_refused("would be on a network file system, where commits are not safe (use a local disk)");
  return {};
}

// ---- formats

std::string format_line(store_format format) {
  return fmt::format("{}{}\n", store_format_prefix, static_cast<int>(format));
}

table_result<store_format> read_format(const fs::path& folder) {
  const auto line = store::read_file(folder / store_format_file, 256);
  if (!line)
    return file_failure("have no readable file `format`", line.error());
  for (const auto format : {store_format::lmdb, store_format::rocksdb, store_format::lmdb_with_collections,
                            store_format::raised_rocksdb, store_format::raised_lmdb})
    if (as_text(*line) == format_line(format))
      return format;
  if (!as_text(*line).starts_with(store_format_prefix))
    return found_damage("their file `format` names no format");
  return folder_refused("have a format that this program does not know (use the newer one)");
}

table_result<> write_format(const fs::path& folder, store_format format) {
  const auto draft = folder / "format.next";
  ::unlink(draft.c_str()); // A crash may have left one.
  int failed = store::create_whole(draft, as_bytes(format_line(format)));
  if (failed == 0)
    failed =
      ::rename(draft.c_str(), (folder / store_format_file).c_str()) == 0 ? store::sync_folder(folder) : errno;
  return failed == 0 ? table_result<>{} : file_failure("cannot be written", failed);
}

/// Writes in place, so that a full disk is no obstacle. Only one byte changes, which a crash cannot tear.
table_result<> raise_folder_format(const fs::path& folder) {
  return read_format(folder).and_then([&](store_format format) -> table_result<> {
    if (is_raised(format))
      return {};
    const auto line =
      format_line(is_rocksdb(format) ? store_format::raised_rocksdb : store_format::raised_lmdb);
    const auto file = store::open_file(folder / store_format_file, O_WRONLY | O_DSYNC);
    const int failed = file ? store::write_all(file->get(), as_bytes(line)) : file.error();
    return failed == 0 ? table_result<>{} : file_failure("cannot be written", failed);
  });
}

std::set<std::string> files_in(const fs::path& folder) {
  std::set<std::string> names;
  std::error_code failed;
  for (fs::directory_iterator at{folder, failed}; !failed && at != fs::directory_iterator{};
       at.increment(failed))
    names.insert(at->path().filename());
  return names;
}

/// Removes what a conversion has left behind: the files that are not of the format `kept`.
void remove_other_files(const fs::path& folder, store_format kept) {
  for (std::error_code ignored; const auto& name : files_in(folder))
    if (!is_rocksdb(kept) ? rocks_table::has_file(name) || name == reserve_file
                          : name == lmdb_table::file_name || name == lmdb_table::mark_name ||
                              name == "lock.mdb" || name == old_journal_file)
      fs::remove(folder / name, ignored);
}

table_result<table_walker> view_table(const fs::path& folder, store_format format,
                                      rocks_table::mode how = rocks_table::mode::reading) {
  if (!is_rocksdb(format))
    return view_lmdb_store(folder);
  return rocks_table::open(folder, how).map([](std::shared_ptr<rocks_table> table) {
    return table_walker{std::bind_front(&rocks_table::walk, std::move(table))};
  });
}

/// Writes the records in this format, and reads them again. The caller may be about to delete the originals.
table_result<> create_table(const fs::path& folder, store_format format, const table_walker& records) {
  const auto summed = [](const table_walker& table, std::uint32_t& sum) -> table_walker {
    return [table, &sum](walked_keys keys, const record_visitor& visit) {
      return table(keys, [&](std::string_view key, std::string_view value) {
        sum = crc32c(as_bytes(value), crc32c(as_bytes(key), sum));
        return visit(key, value);
      });
    };
  };
  std::uint32_t written = 0;
  std::uint32_t read = 0;
  return (!is_rocksdb(format) ? lmdb_table::create : rocks_table::create)(folder, summed(records, written))
    .and_then([&] { return view_table(folder, format); })
    .and_then([&](const table_walker& made) {
      return each_batch(summed(made, read), [](const record_changes&) { return table_result<>{}; });
    })
    .and_then([&] { return read == written ? table_result<>{} : folder_refused("were not written whole"); });
}

/// Converts the store within its folder, as that may be the mount point of a disk of its own.
table_result<> convert_store(const fs::path& folder, store_format from, store_format to) {
  const auto records = view_table(folder, from);
  if (!records)
    return unexpected(records.error());
  remove_other_files(folder, from);
  if (const auto created = create_table(folder, to, *records); !created) {
    remove_other_files(folder, from);
    return created;
  }
  // After an error of write_format(), a crash may leave either format, so the files of both must stay.
  return write_format(folder, to).map([&] { remove_other_files(folder, to); });
}

// ---- folders

/// Makes the folder, or empties one that a crash has left, and returns a lock on it. Without the lock, two
/// backups to the same name would mix their files.
table_result<store::unique_fd> take_draft(const fs::path& draft) {
  if (::mkdir(draft.c_str(), 0700) != 0 && errno != EEXIST)
    return file_failure("cannot be written", errno);
  auto folder = store::open_file(draft, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!folder)
    return file_failure("cannot be written", folder.error());
  // Some network file systems have no such locks. The other process may also have just renamed the folder.
  if ((::flock(folder->get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) || !is_file_at(*folder, draft))
    return folder_refused("are being written by another process (wait for that, or name another folder)");
  for (const auto& name : files_in(draft))
    if (::unlinkat(folder->get(), name.c_str(), 0) != 0)
      return file_failure("cannot be written", errno);
  return *std::move(folder);
}

/// Builds the folder under a temporary name, so that a crash cannot leave half a store under the real name.
table_result<> create_store(const fs::path& folder, store_format format, const table_walker& records) {
  const auto draft = folder.parent_path() / ("." + folder.filename().string() + ".new");
  const auto lock = take_draft(draft);
  if (!lock)
    return unexpected(lock.error());
  const auto created =
    create_table(draft, format, records).and_then([&] { return write_format(draft, format); }).and_then([&] {
      const int failed =
        ::rename(draft.c_str(), folder.c_str()) == 0 ? store::sync_folder(folder.parent_path()) : errno;
      return failed == 0 ? table_result<>{} : file_failure("cannot be written", failed);
    });
  if (std::error_code ignored; !created)
    fs::remove_all(draft, ignored);
  return created;
}

/// Returns the format of the store, and first creates it with the format `of_new` if there has never been
/// one. An empty file beside the folder remembers the store. Without that file, a folder that was not
/// restored, or whose disk is not mounted, would come back as a store without actors.
table_result<store_format> find_or_create_store(const fs::path& folder, store_format of_new) {
  const auto witness = fs::path{folder}.concat(".made");
  std::error_code ignored;
  const bool had_store = fs::exists(witness, ignored);
  if (!fs::exists(fs::symlink_status(folder, ignored))) {
    if (had_store)
      return folder_refused(
        fmt::format("are missing (restore a backup, or delete {} to begin without them)", witness.string()));
    const auto no_records = [](walked_keys, const record_visitor&) { return actor_store::result<>{}; };
    if (const auto created = create_store(folder, of_new, no_records); !created)
      return unexpected(created.error());
  }
  if (!had_store) // On a full disk, a later start makes the file.
    static_cast<void>(store::create_whole(witness, {}));
  return read_format(folder);
}

expected<std::pair<store_format, table_walker>, explained> view_running_store(const fs::path& folder) {
  if (std::error_code ignored; !fs::exists(folder, ignored))
    return unexpected(
      explained{fmt::format("there are no durable actors in {}", folder.parent_path().string())});
  const auto try_view = [&] {
    return read_format(folder).and_then([&](store_format format) {
      return view_table(folder, format, rocks_table::mode::reading_beside_writer)
        .map([&](table_walker table) { return std::pair{format, std::move(table)}; });
    });
  };
  // Files that a node writes or deletes while they are opened here can look damaged. So the damage only
  // counts if it stays while no file comes or goes.
  constexpr int tries_max = 200;
  constexpr int quiet_tries_max = 5;
  for (int tries = 0, quiet_tries = 0; tries < tries_max; ++tries) {
    const auto before = files_in(folder);
    auto view = try_view();
    quiet_tries = before == files_in(folder) ? quiet_tries + 1 : 0;
    if (view || view.error().code != store_errc::record_damaged || quiet_tries == quiet_tries_max)
      return explain(folder, std::move(view));
  }
  return unexpected(
    explained{about_store(folder, "change faster than they can be opened (try again with less load)")});
}

} // namespace

expected<std::shared_ptr<actor_store>, explained>
open_embedded_store(const fs::path& folder, std::shared_ptr<const node_clock> clock,
                    const std::function<void(const std::string&)>& warn) {
  const auto open = [&](store_format format) {
    auto opened = !is_rocksdb(format)
                    ? open_lmdb_store(folder, {}, clock, std::bind_front(raise_folder_format, folder))
                    : open_rocks_store(
                        folder, clock, [=](const std::string& text) { warn(about_store(folder, text)); },
                        std::bind_front(raise_folder_format, folder));
    if (opened)
      remove_other_files(folder, format);
    return opened;
  };
  return explain(folder,
                 require_local_disk(folder)
                   .and_then([&] { return find_or_create_store(folder, store_format::raised_rocksdb); })
                   .and_then(open));
}

bool needs_migration(const fs::path& folder) {
  const auto format = read_format(folder);
  return format && !is_rocksdb(*format);
}

expected<void, explained> migrate_embedded_store(const fs::path& folder) {
  return explain(folder, read_format(folder).and_then([&](store_format format) {
    return convert_store(folder, store_format::lmdb,
                         is_raised(format) ? store_format::raised_rocksdb : store_format::rocksdb);
  }));
}

expected<std::shared_ptr<actor_store>, explained> open_shared_store(const fs::path& folder,
                                                                    std::shared_ptr<const node_clock> clock) {
  // This check comes before the lock, as a folder on a network file system cannot be locked.
  if (const auto local = explain(folder, require_local_disk(folder)); !local)
    return unexpected(local.error());
  auto parent = store::open_file(folder.parent_path(), O_RDONLY | O_DIRECTORY);
  if (!parent)
    return unexpected(
      explained{about_store(folder, "cannot be locked: " + store::error_text(parent.error()))});
  const auto prepare = [&] {
    // Workers that start together would otherwise each try to create or convert the folder.
    const folder_lock lock{*parent};
    return find_or_create_store(folder, store_format::raised_lmdb).and_then([&](store_format format) {
      return !is_rocksdb(format) ? table_result<>{}
             : rocks_table::is_in_use(folder)
               ? folder_refused("are used by a node (stop that node first)")
               : convert_store(folder, format,
                               is_raised(format) ? store_format::raised_lmdb : store_format::lmdb);
    });
  };
  return explain(folder, prepare().and_then([&] {
    return open_lmdb_store(folder, *std::move(parent), clock, std::bind_front(raise_folder_format, folder));
  }));
}

bool is_store_folder(const fs::path& folder) {
  const auto line = store::read_file(folder / store_format_file, 256);
  return line && as_text(*line).starts_with(store_format_prefix);
}

expected<std::unique_ptr<frozen_store>, explained> view_embedded_store(const fs::path& folder) {
  return view_running_store(folder).map([](const auto& view) { return local_store::frozen(view.second); });
}

expected<void, explained> copy_embedded_store(const fs::path& folder, const fs::path& copy,
                                              const std::function<void(std::size_t)>& progress) {
  const auto view = view_running_store(folder);
  if (!view)
    return unexpected(view.error());
  // The backup of a moved store would succeed night after night, while the actors change elsewhere.
  const std::string marker{unfinished_copy_key};
  const std::array ranges{shard_range{catalog_shard, {marker, marker + '\0', SIZE_MAX}}};
  if (const auto pages = local_store::frozen(view->second)->scan(ranges);
      pages && !pages->front().records.empty())
    return unexpected(explained{objection_to_copied(pages->front().records.front().second)});
  std::error_code ignored;
  auto target = fs::absolute(copy, ignored).lexically_normal();
  if (!target.has_filename())
    target = target.parent_path();
  if (fs::exists(fs::symlink_status(target, ignored)))
    return unexpected(explained{fmt::format("{} exists already (name a new folder)", copy.string())});
  // A backup with a damaged record could replace the last good one.
  actor_store::result<> source;
  const auto checked = [&](walked_keys keys, const record_visitor& visit) {
    const auto walked = view->second(keys, [&](std::string_view key, std::string_view value) {
      progress(key.size() + value.size());
      if (value.empty())
        source = unexpected(store_errc::record_damaged);
      return source && visit(key, value);
    });
    return source = walked ? source : walked;
  };
  auto created = create_store(target, view->first, checked);
  return explain(source ? copy : folder, std::move(created));
}

} // namespace troupe::durable

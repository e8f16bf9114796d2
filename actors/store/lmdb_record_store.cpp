// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/lmdb_record_store.hpp"

#include "actors/store/directory/directory_lock.hpp"
#include "actors/store/lmdb/environment.hpp"
#include "actors/store/lmdb/page_check.hpp"
#include "actors/store/posix_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <lmdb.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace troupe::store {
namespace {

namespace fs = std::filesystem;

constexpr unsigned databases = 2;
constexpr auto file_name = "data.mdb";
constexpr std::string_view format_key = "format", identity_key = "identity",
                           records_format = "troupe records ";

unexpected<explained> unusable_records(const fs::path& folder, std::string_view why) {
  return unexpected(explained{fmt::format("the records in {} cannot be used: {}", folder.string(), why)});
}

unexpected<explained> lmdb_failed(const fs::path& folder, std::string_view what, int code) {
  return unusable_records(folder,
                          fmt::format("{}: {} (put the folder back as it was, or start with a new data "
                                      "directory, which has a new key)",
                                      what, ::mdb_strerror(code)));
}

store_errc meaning(int code) {
  if (lmdb::is_disk_full(code) || code == MDB_MAP_FULL)
    return store_errc::no_space;
  return lmdb::is_damage(code) ? store_errc::record_damaged : store_errc::io_failed;
}

/// Approximate size of a commit: whole pages around each change.
std::size_t size_of(const std::map<bytes, std::optional<bytes>>& changes) {
  constexpr std::size_t page = 4096;
  std::size_t size = 0;
  for (const auto& [key, sealed] : changes)
    size += page + key.size() + (sealed ? sealed->size() : 0);
  return size;
}

} // namespace

struct lmdb_record_store::environment {
  lmdb::environment env{nullptr, nullptr};
  MDB_dbi about = 0; ///< database with the format and identity
  MDB_dbi records = 0;
  lmdb::transaction reading; ///< It lasts until the end of the next commit, as it costs more than a lookup.

  int open(const fs::path& folder, std::size_t map_size) {
    auto opened = lmdb::open(folder, MDB_NOLOCK, map_size, databases);
    if (!opened)
      return opened.error();
    env = *std::move(opened);
    return 0;
  }
  int begin_reading() {
    auto begun = lmdb::begin(env.get(), MDB_RDONLY);
    if (!begun)
      return begun.error();
    reading = *std::move(begun);
    return 0;
  }
  int open_databases(MDB_txn* txn, unsigned how) {
    const int failed = ::mdb_dbi_open(txn, "about", how, &about);
    return failed ? failed : ::mdb_dbi_open(txn, "records", how, &records);
  }
  /// Extends a file that ends before its last page. Otherwise reading that page would end the process. Zeros
  /// are recognised as damage.
  int pad(const fs::path& file) {
    const auto used = lmdb::extent_of(env.get());
    struct stat facts {};
    if (!used)
      return EIO;
    if (::stat(file.c_str(), &facts) != 0)
      return errno;
    const auto needed = static_cast<off_t>(used->pages * used->page_size);
    if (facts.st_size >= needed)
      return 0;
    return ::truncate(file.c_str(), needed) == 0 ? 0 : errno;
  }
  /// Writes a test file of this size next to the environment. Returns its error, or EIO if there is none.
  int probe(std::size_t size) const {
    const char* folder = nullptr;
    if (::mdb_env_get_path(env.get(), &folder) != 0)
      return EIO;
    const auto name = fs::path{folder} / ".room";
    int failed = EIO;
    if (const auto file = open_file(name, O_WRONLY | O_CREAT | O_TRUNC); !file)
      failed = file.error();
    else if (const int code = write_all(file->get(), bytes(size)))
      failed = code;
    ::unlink(name.c_str());
    return failed;
  }
  /// The keys are in order, so one cursor finds most places without a search from the root.
  int change(MDB_txn* txn, const sealed_changes& changes) const {
    const auto place = lmdb::open_cursor(txn, records);
    if (!place)
      return place.error();
    for (const auto& [key, sealed] : changes) {
      auto at = lmdb::value_of(key);
      auto what = sealed ? lmdb::value_of(*sealed) : MDB_val{};
      const int failed =
        sealed ? ::mdb_cursor_put(place->get(), &at, &what, 0) : ::mdb_del(txn, records, &at, nullptr);
      if (failed && !(failed == MDB_NOTFOUND && !sealed))
        return failed;
    }
    return 0;
  }
  int apply(const sealed_changes& changes) {
    auto txn = lmdb::begin(env.get(), 0);
    const int failed = txn ? change(txn->get(), changes) : txn.error();
    return failed ? failed : lmdb::commit(*std::move(txn));
  }
  /// Like mdb_get(), but returns MDB_CORRUPTED in place of MDB_NOTFOUND if a record beside the place of the
  /// key is damaged or on the wrong side. A search that a wrong key has misled always ends beside such a
  /// record.
  int find_between_neighbours(byte_view key, MDB_val& value) const {
    const auto place = lmdb::open_cursor(reading.get(), records);
    if (!place)
      return place.error();
    auto at = lmdb::value_of(key);
    const auto is_sound = [&](bool should_be_before) {
      return std::ranges::lexicographical_compare(lmdb::view_of(at), key) == should_be_before &&
             unseal_record(lmdb::view_of(at), lmdb::view_of(value));
    };
    int code = ::mdb_cursor_get(place->get(), &at, &value, MDB_SET_RANGE);
    if (code == 0 ? std::ranges::equal(lmdb::view_of(at), key) : code != MDB_NOTFOUND)
      return code;
    if (code == 0 && !is_sound(false))
      return MDB_CORRUPTED;
    code = ::mdb_cursor_get(place->get(), &at, &value, code == 0 ? MDB_PREV : MDB_LAST);
    return code != 0 ? code : is_sound(true) ? MDB_NOTFOUND : MDB_CORRUPTED;
  }
  /// Reads an entry of the database `about`. Nothing if it is missing or damaged.
  std::optional<bytes> fact(MDB_txn* txn, std::string_view name) {
    auto at = lmdb::value_of(as_bytes(name));
    MDB_val found{};
    if (::mdb_get(txn, about, &at, &found) != 0)
      return std::nullopt;
    const auto value = unseal_record(as_bytes(name), lmdb::view_of(found));
    return value ? std::optional{to_bytes(*value)} : std::nullopt;
  }
  int put_fact(MDB_txn* txn, std::string_view name, byte_view value) {
    const auto sealed = seal_record(as_bytes(name), value);
    auto at = lmdb::value_of(as_bytes(name));
    auto what = lmdb::value_of(sealed);
    return ::mdb_put(txn, about, &at, &what, 0);
  }
};

namespace {

/// Returns an empty text if the environment has this identity and a supported format.
std::string mismatch(const std::optional<bytes>& format, const std::optional<bytes>& owner,
                     const peer_id& identity) {
  if (!format || !owner || !as_text(*format).starts_with(records_format))
    return "what they are is damaged";
  if (as_text(*format) != fmt::format("{}{}", records_format, record_format_version))
    return fmt::format("they have the format \"{}\", this troupe knows {} (use the newer troupe)",
                       as_text(*format), record_format_version);
  if (!std::ranges::equal(*owner, identity.multihash()))
    return fmt::format("they are not those of this node's key {} (use the key that belongs to them)",
                       short_name(identity));
  return {};
}

} // namespace

expected<void, explained> lmdb_record_store::make(const fs::path& folder, const peer_id& identity) {
  const auto draft = folder.parent_path() / ("." + folder.filename().string() + ".new");
  std::error_code failed;
  if (fs::exists(folder, failed))
    return unusable_records(folder, "they exist already");
  fs::remove_all(draft, failed); // left over from a crash
  if (::mkdir(draft.c_str(), 0700) != 0)
    return unusable_records(folder, error_text(errno));
  {
    environment made;
    int code = made.open(draft, record_map_size);
    if (code == 0) {
      auto txn = lmdb::begin(made.env.get(), 0);
      code = txn ? made.open_databases(txn->get(), MDB_CREATE) : txn.error();
      if (!code)
        code = made.put_fact(txn->get(), format_key,
                             as_bytes(fmt::format("{}{}", records_format, record_format_version)));
      if (!code)
        code = made.put_fact(txn->get(), identity_key, identity.multihash());
      if (!code)
        code = lmdb::commit(*std::move(txn));
    }
    if (code)
      return lmdb_failed(folder, "they cannot be made", code);
  }
  int code = sync_folder(draft);
  if (!code && ::rename(draft.c_str(), folder.c_str()) != 0)
    code = errno;
  if (!code)
    code = sync_folder(folder.parent_path());
  if (code)
    return unusable_records(folder, error_text(code));
  return {};
}

expected<std::shared_ptr<lmdb_record_store>, explained>
lmdb_record_store::open(const fs::path& folder, const peer_id& identity, std::size_t map_size) {
  std::error_code failed;
  if (!fs::is_regular_file(folder / file_name, failed)) // otherwise LMDB would create one
    return unusable_records(folder, "they are missing");
  auto made = std::make_unique<environment>();
  if (const int code = made->open(folder, map_size)) {
    const auto hint = code == MDB_VERSION_MISMATCH ? "a newer LMDB wrote them" : "they cannot be opened";
    return lmdb_failed(folder, hint, code);
  }
  if (const int code = made->pad(folder / file_name))
    return unusable_records(folder, error_text(code));
  {
    auto txn = lmdb::begin(made->env.get(), MDB_RDONLY);
    int code = txn ? made->open_databases(txn->get(), 0) : txn.error();
    if (code)
      return lmdb_failed(folder, "they are damaged", code);
    const auto why =
      mismatch(made->fact(txn->get(), format_key), made->fact(txn->get(), identity_key), identity);
    if (!why.empty())
      return unusable_records(folder, why);
    if ((code = lmdb::commit(*std::move(txn))) != 0) // keeps the databases open
      return lmdb_failed(folder, "they cannot be read", code);
  }
  return std::shared_ptr<lmdb_record_store>{new lmdb_record_store{std::move(made)}};
}

expected<std::shared_ptr<lmdb_record_store>, explained>
lmdb_record_store::open_intact(const fs::path& folder, const peer_id& identity) {
  const auto is_sealed = [](byte_view key, byte_view value) { return unseal_record(key, value).has_value(); };
  if (!lmdb::is_intact(folder / file_name, is_sealed))
    return unusable_records(folder, "they are damaged");
  auto opened = open(folder, identity);
  if (opened)
    (*opened)->checks_neighbours_ = true;
  return opened;
}

lmdb_record_store::lmdb_record_store(std::unique_ptr<environment> in) : in_(std::move(in)) {}

lmdb_record_store::~lmdb_record_store() = default;

expected<std::optional<bytes>, store_errc> lmdb_record_store::load(byte_view key) {
  if (key.empty() || key.size() > record_key_max)
    return std::nullopt;
  // Without LMDB's own lock, a transaction that begins during a commit could see half of that commit.
  if (const int code = in_->reading ? 0 : is_committing_ ? EBUSY : in_->begin_reading())
    return unexpected(meaning(code));
  auto at = lmdb::value_of(key);
  MDB_val found{};
  const int code = checks_neighbours_ ? in_->find_between_neighbours(key, found)
                                      : ::mdb_get(in_->reading.get(), in_->records, &at, &found);
  if (code == MDB_NOTFOUND)
    return std::nullopt;
  if (code) {
    in_->reading.reset(); // After an error, LMDB refuses the transaction for all other keys.
    return unexpected(meaning(code));
  }
  return to_bytes(lmdb::view_of(found));
}

expected<void, store_errc> lmdb_record_store::walk(byte_view from, const visitor& visit) {
  const auto txn = lmdb::begin(in_->env.get(), MDB_RDONLY);
  if (const int code = txn ? lmdb::walk(txn->get(), in_->records, from, visit) : txn.error())
    return unexpected(meaning(code));
  return {};
}

expected<void, store_errc> lmdb_record_store::commit(const sealed_changes& changes) {
  if (!may_write_in(locked_))
    return unexpected(store_errc::io_failed);
  for (;;) {
    // Reads go on with the last commit. LMDB leaves the pages of that one alone, but not those of older ones.
    auto lock = lock_out_reads();
    if (const int failed = in_->reading ? 0 : in_->begin_reading())
      return unexpected(meaning(failed));
    is_committing_ = true;
    lock.unlock();
    const int code = in_->apply(changes);
    lock.lock();
    is_committing_ = false;
    in_->reading.reset();
    if (code == 0)
      return {};
    if (code == MDB_MAP_FULL && lmdb::grow(in_->env.get(), record_map_max))
      continue;
    lock.unlock();
    // LMDB reports a write that was cut short as an I/O error. The usual cause is a
    // full disk, so test for that.
    return unexpected(meaning(code == EIO ? in_->probe(size_of(changes)) : code));
  }
}

} // namespace troupe::store

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/rocks_table.hpp"

#include "actors/durable/store/commit_count.hpp"
#include "actors/durable/store/records.hpp"
#include "actors/durable/store/rocks_options.hpp"
#include "messages/crypto/random.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <rocksdb/db.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <condition_variable>
#include <future>
#include <mutex>

namespace troupe::durable {
namespace {

using rocks_database = std::unique_ptr<rocksdb::DB>;

/// RocksDB has no codes for a quota or for the limit of a file's size, so this function looks at the text.
unexpected<table_error> rocks_failure(std::string_view what, const rocksdb::Status& status) {
  const auto text = status.ToString();
  const auto names = [&](int code) { return text.find(store::error_text(code)) != std::string::npos; };
  if (status.IsCorruption() || status.IsNotFound() || status.IsNotSupported() || names(ENOENT))
    return found_damage(text);
  const bool is_full = status.IsNoSpace() || names(EDQUOT) || names(EFBIG);
  return unexpected(table_error{is_full ? store::store_errc::no_space : store::store_errc::io_failed,
                                fmt::format("{}: {}", what, text)});
}

table_result<> rocks_result(const rocksdb::Status& status) {
  return status.ok() ? table_result<>{} : rocks_failure("cannot be written", status);
}

table_result<rocks_database> open_database(const rocksdb::Options& options,
                                           const std::filesystem::path& folder, rocks_table::mode how) {
  using enum rocks_table::mode;
  rocksdb::DB* opened = nullptr;
  try {
    // A secondary only needs a folder of its own for its info log, and the options have none.
    const auto status = how == reading ? rocksdb::DB::OpenForReadOnly(options, folder, &opened)
                        : how == reading_beside_writer
                          ? rocksdb::DB::OpenAsSecondary(options, folder, "", &opened)
                          : rocksdb::DB::Open(options, folder, &opened);
    if (!status.ok())
      return rocks_failure("cannot be opened", status);
  } catch (const std::bad_alloc&) {
    // No checksum covers the sizes in the last bytes of a table file.
    return found_damage("a file has a size in it that does not fit into memory");
  }
  return rocks_database{opened};
}

/// Returns the number of the last commit. Fails unless the database has all commits up to `confirmed`.
table_result<std::uint64_t> check_commits(rocksdb::DB& database, std::uint64_t confirmed) {
  std::string value;
  const auto status = database.Get({}, commit_count::key, &value);
  if (!status.ok() && !status.IsNotFound())
    return rocks_failure("cannot be read", status);
  const auto found = commit_count::decode(value).value_or(commit_count{});
  if (found.counted != std::max(found.last, confirmed))
    return found_damage("their files lack some commits, or are not all from the same store");
  return found.last;
}

actor_store::result<> walk_database(rocksdb::DB& database, const rocksdb::Snapshot* moment, walked_keys keys,
                                    const record_visitor& visit) {
  const rocksdb::Slice from{keys.from};
  const rocksdb::Slice until{keys.until};
  rocksdb::ReadOptions options;
  options.snapshot = moment;
  options.iterate_lower_bound = keys.is_backward ? &from : nullptr;
  options.iterate_upper_bound = &until;
  const std::unique_ptr<rocksdb::Iterator> at{database.NewIterator(options)};
  keys.is_backward ? at->SeekToLast() : at->Seek(from);
  while (at->Valid() && visit(at->key().ToStringView(), at->value().ToStringView()))
    keys.is_backward ? at->Prev() : at->Next();
  if (at->status().ok())
    return {};
  return unexpected(at->status().IsCorruption() ? store::store_errc::record_damaged
                                                : store::store_errc::io_failed);
}

/// Keeps the first error of RocksDB's threads, and turns RocksDB's own recovery off.
class error_listener final : public rocksdb::EventListener {
public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* status) override {
    const std::scoped_lock lock{guard_};
    if (!first_)
      first_ = rocks_failure("cannot be written", *status).value();
    changed_.notify_all();
  }
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo&) override { changed_.notify_all(); }
  /// Waits for an error or for the end of a write stall. The time limit covers one that has just been missed.
  void wait_for_change() {
    std::unique_lock lock{guard_};
    changed_.wait_for(lock, std::chrono::milliseconds{2});
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status, bool* recovers) override {
    *recovers = false;
  }
  std::optional<table_error> first() {
    const std::scoped_lock lock{guard_};
    return first_;
  }

private:
  std::mutex guard_;
  std::condition_variable changed_;
  std::optional<table_error> first_;
};

/// The moment behind freeze(). The mutex keeps the store's thread from closing the database in the middle of
/// a walk on another thread.
struct rocks_moment {
  std::mutex guard;
  rocksdb::DB* database = nullptr;             // Null once the moment has ended.
  const rocksdb::Snapshot* snapshot = nullptr; // Null for the latest records.

  void end() {
    const std::scoped_lock lock{guard};
    if (auto* const ended = std::exchange(database, nullptr); ended != nullptr && snapshot != nullptr)
      ended->ReleaseSnapshot(snapshot);
  }
};

class open_table final : public rocks_table {
public:
  struct parts {
    rocks_database database;
    std::shared_ptr<error_listener> errors = std::make_shared<error_listener>();
    std::optional<commit_mark> mark = {}; // Only a writable table has one.
    std::uint64_t last_commit = 0;
    bool had_unfinished_commit = false;
  };

  explicit open_table(parts opened) : own_(std::move(opened)) {}
  open_table(const open_table&) = delete;
  open_table& operator=(const open_table&) = delete;
  ~open_table() override {
    moment_->end();
    reader_->end();
    if (compaction_.valid()) {
      own_.database->DisableManualCompaction();
      compaction_.wait();
    }
  }

  bool is_writable() const override { return own_.mark.has_value(); }
  std::uint64_t last_commit() const override { return own_.last_commit; }
  bool had_unfinished_commit() const override { return own_.had_unfinished_commit; }
  std::optional<table_error> background_error() const override { return own_.errors->first(); }
  std::uint64_t size() const override {
    std::uint64_t in_files = 0;
    std::uint64_t in_memory = 0;
    own_.database->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &in_files);
    own_.database->GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &in_memory);
    return in_files + in_memory;
  }

  std::uint64_t compaction_backlog() const override {
    // Listing the files takes long in a large store, so the sum is kept until the files change.
    std::uint64_t version = 0;
    own_.database->GetIntProperty(rocksdb::DB::Properties::kCurrentSuperVersionNumber, &version);
    if (std::exchange(backlog_version_, version) != version) {
      std::uint64_t below = 0;
      rocksdb::ColumnFamilyMetaData files;
      own_.database->GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &below);
      own_.database->GetColumnFamilyMetaData(&files);
      is_lagging_ = files.levels.front().files.size() >= compacted_files_max / 2;
      backlog_ = files.levels.front().size + (below < files.levels.size() ? files.levels[below].size : 0);
    }
    return backlog_;
  }

  actor_store::result<std::optional<std::string>> find(std::string_view key) override {
    std::string value;
    const auto status = own_.database->Get({}, key, &value);
    if (status.IsNotFound())
      return std::nullopt;
    if (!status.ok() && !status.IsCorruption())
      return unexpected(store::store_errc::io_failed);
    return status.ok() ? std::move(value) : std::string{};
  }

  actor_store::result<> walk(walked_keys keys, const record_visitor& visit) override {
    return walk_database(*own_.database, nullptr, keys, visit);
  }

  table_result<> write(std::span<const shard_commit* const> commits) override {
    rocksdb::WriteBatch batch;
    for (const auto* commit : commits)
      for (const auto& [key, value] : commit->changes)
        value ? batch.Put(table_key(commit->shard, key), *value)
              : batch.Delete(table_key(commit->shard, key));
    batch.Merge(commit_count::key, commit_count{1, own_.last_commit + 1}.encoded());
    rocksdb::WriteOptions options;
    options.sync = true;
    slow_down(batch.GetDataSize());
    // When compactions lag behind, RocksDB makes a write wait. If a compaction then fails on a full disk,
    // that write would never return. So the write fails instead of waiting, and the loop repeats it.
    options.no_slowdown = true;
    auto status = own_.database->Write(options, &batch);
    for (; status.IsIncomplete(); status = own_.database->Write(options, &batch)) {
      if (auto failed = background_error())
        return unexpected(*std::move(failed));
      own_.errors->wait_for_change();
    }
    // If the mark cannot be set, it only lags behind, as it may after a power cut.
    return rocks_result(status).map([this] { own_.mark->set(++own_.last_commit); });
  }

  table_walker freeze() override { return lend(moment_, own_.database->GetSnapshot()); }
  table_walker open_reader() override { return lend(reader_, nullptr); }

  table_walker lend(std::shared_ptr<rocks_moment>& moment, const rocksdb::Snapshot* snapshot) const {
    moment->end();
    moment = std::make_shared<rocks_moment>();
    moment->database = own_.database.get();
    moment->snapshot = snapshot;
    // The moment ends with the last copy of the walker, although the table still points to it.
    const std::shared_ptr<rocks_moment> lent{moment.get(), [kept = moment](rocks_moment*) { kept->end(); }};
    return [lent](walked_keys keys, const record_visitor& visit) -> actor_store::result<> {
      const std::scoped_lock lock{lent->guard};
      if (lent->database == nullptr)
        return unexpected(store::store_errc::restarted);
      return walk_database(*lent->database, lent->snapshot, keys, visit);
    };
  }

  table_result<> flush() override {
    rocksdb::FlushOptions options;
    options.allow_write_stall = true; // Otherwise the flush would wait for compactions.
    return rocks_result(own_.database->Flush(options));
  }

  /// A compaction that is under way has missed the latest changes, so another one follows it.
  void compact() override {
    if (wanted_compactions_++ == 0)
      compaction_ = std::async(std::launch::async, [this] {
        rocksdb::CompactRangeOptions options;
        options.allow_write_stall = true;
        // An error reaches the listener, too.
        for (auto served = wanted_compactions_.load(); served != 0; served = wanted_compactions_ -= served)
          static_cast<void>(own_.database->CompactRange(options, nullptr, nullptr));
      });
  }
  bool is_compacting() const override { return wanted_compactions_ != 0; }

private:
  /// Holds writes to about 2 MB a second while compactions lag. RocksDB's own slowdown would refuse each
  /// write that must not wait, and so would stop the store for the seconds that a compaction takes.
  void slow_down(std::size_t written) {
    constexpr std::size_t bytes_per_wait = 4U << 10U;
    constexpr std::size_t waits_max = 100;
    for (unpaid_bytes_ = std::min(unpaid_bytes_ + written, waits_max * bytes_per_wait);
         unpaid_bytes_ >= bytes_per_wait; unpaid_bytes_ -= bytes_per_wait)
      if (is_lagging_ && compaction_backlog() > 0) // That call also looks whether they still lag.
        own_.errors->wait_for_change();
  }

  parts own_;
  std::shared_ptr<rocks_moment> moment_ = std::make_shared<rocks_moment>();
  std::shared_ptr<rocks_moment> reader_ = std::make_shared<rocks_moment>();
  std::atomic<std::uint64_t> wanted_compactions_{0};
  std::future<void> compaction_;
  mutable std::uint64_t backlog_version_ = UINT64_MAX;
  mutable std::uint64_t backlog_ = 0;
  mutable bool is_lagging_ =
    false; // As of the last compaction_backlog(), which the store asks for as it grows.
  std::size_t unpaid_bytes_ = 0;
};

table_result<open_table::parts> open_for_reading(const std::filesystem::path& folder, rocks_table::mode how) {
  // The mark is read first. A running node could otherwise move it beyond the commits that were read.
  const auto confirmed = commit_mark::read(folder);
  if (!confirmed)
    return unexpected(confirmed.error());
  const auto usual = rocks_options(folder);
  auto strict = usual;
  strict.wal_recovery_mode = rocksdb::WALRecoveryMode::kAbsoluteConsistency;
  auto database = open_database(strict, folder, how);
  const bool is_unfinished = !database;
  // A secondary does not pass over the torn commit that a power cut leaves. Then no writer runs, though.
  if (is_unfinished)
    database =
      open_database(usual, folder, rocks_table::is_in_use(folder) ? how : rocks_table::mode::reading);
  if (!database)
    return unexpected(database.error());
  return check_commits(**database, *confirmed).map([&](std::uint64_t last) {
    return open_table::parts{
      .database = *std::move(database), .last_commit = last, .had_unfinished_commit = is_unfinished};
  });
}

/// Replaces the database in `table`, if it has one.
table_result<> open_for_writing(open_table::parts& table, const std::filesystem::path& folder,
                                rocksdb::Options options) {
  table.database = nullptr;
  options.listeners = {table.errors};
  return open_database(options, folder, rocks_table::mode::writing)
    .and_then([&](rocks_database opened) {
      table.database = std::move(opened);
      return check_commits(*table.database, table.last_commit);
    })
    .and_then([&](std::uint64_t last) {
      return commit_mark::open(folder / commit_mark::file_name, table.last_commit = last);
    })
    .map([&](commit_mark mark) { table.mark = std::move(mark); });
}

} // namespace

table_result<std::unique_ptr<rocks_table>> rocks_table::open(const std::filesystem::path& folder, mode how) {
  // Even a writer checks the table without changing it. Opening it for writing deletes the files that a
  // damaged manifest fails to list, and drops the rest of a damaged log, so nothing could be rescued
  // afterwards.
  auto table = open_for_reading(folder, how == mode::reading_beside_writer ? how : mode::reading);
  if (!table)
    return unexpected(table.error());
  if (how == mode::writing || how == mode::writing_without_compactions) {
    auto options = rocks_options(folder);
    options.disable_auto_compactions = how == mode::writing_without_compactions;
    if (const auto opened = open_for_writing(*table, folder, options); !opened)
      return unexpected(opened.error());
  }
  return std::make_unique<open_table>(*std::move(table));
}

table_result<> rocks_table::create(const std::filesystem::path& folder, const table_walker& records) {
  auto options = rocks_options(folder);
  options.create_if_missing = options.error_if_exists = true;
  open_table::parts made;
  if (const auto opened = open_for_writing(made, folder, options); !opened)
    return opened;
  // The count begins at a random number. A backup that is copied over the files of another store could
  // otherwise pass for the past of that store's log.
  std::array<std::uint8_t, 7> random{};
  fill_from_system(random);
  made.last_commit = number_in(as_text(random));
  const record_changes first_count{
    {std::string{commit_count::key}, commit_count{made.last_commit, made.last_commit}.encoded()}};
  auto& database = *made.database;
  open_table table{std::move(made)};
  const auto add = [&](const record_changes& changes) {
    rocksdb::WriteBatch batch;
    for (const auto& [key, value] : changes)
      batch.Put(key, *value);
    rocksdb::WriteOptions unlogged;
    unlogged.disableWAL = true;
    return rocks_result(database.Write(unlogged, &batch));
  };
  // The one commit comes after all records, so a manifest that is cut short lacks that commit, too.
  return add(first_count)
    .and_then([&] { return each_batch(records, add); })
    .and_then([&] { return table.flush(); })
    .and_then([&] { return table.write({}); })
    .and_then([&] { return table.flush(); })
    .and_then([&] {
      return commit_mark::open(folder / commit_mark::file_name, table.last_commit())
        .map([](const commit_mark&) {});
    });
}

bool rocks_table::is_in_use(const std::filesystem::path& folder) {
  const auto file = store::open_file(folder / "LOCK", O_RDWR);
  return file && ::lockf(file->get(), F_TEST, 0) != 0;
}

bool rocks_table::has_file(const std::string& name) {
  return name.ends_with(".sst") || name.ends_with(".log") || name.ends_with(".dbtmp") ||
         name.starts_with("MANIFEST-") || name.starts_with("OPTIONS-") || name == "CURRENT" ||
         name == "IDENTITY" || name == "LOCK" || name == commit_mark::file_name;
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/rocks_options.hpp"

#include "actors/durable/store/commit_count.hpp"

#include <fcntl.h>
#include <rocksdb/cache.h>
#include <rocksdb/file_system.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/options.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <unistd.h>

#include <algorithm>

namespace troupe::durable {
namespace {

/// A log of RocksDB that is extended with zeros ahead of its records. A sync takes about half as long again
/// if the size of the file has changed, and without the zeros each commit would change it. RocksDB skips
/// zeros when it reads a log.
class zeroed_log final : public rocksdb::FSWritableFileOwnerWrapper {
public:
  zeroed_log(std::unique_ptr<rocksdb::FSWritableFile> log, store::unique_fd again)
    : FSWritableFileOwnerWrapper(std::move(log)), again_(std::move(again)) {}

  using FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    constexpr std::size_t growth = 256U << 10U;
    auto appended = FSWritableFileOwnerWrapper::Append(data, options, debug);
    end_ += data.size();
    // Large commits gain nothing, as they would write their bytes twice. If the zeros find no room, a later
    // record reports that.
    if (appended.ok() && end_ >= size_ && data.size() < growth / 4) {
      const std::string zeros(growth - end_ % growth, '\0');
      size_ = end_ + zeros.size();
      [[maybe_unused]] const auto written =
        ::pwrite(again_.get(), zeros.data(), zeros.size(), static_cast<off_t>(end_));
    }
    return appended;
  }

private:
  store::unique_fd again_; // A second descriptor of the file.
  std::size_t end_ = 0;    // The offset behind the last record.
  std::size_t size_ = 0;
};

class files_with_zeroed_logs final : public rocksdb::FileSystemWrapper {
public:
  files_with_zeroed_logs() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "troupe.files"; }
  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    auto opened = target()->NewWritableFile(name, options, file, debug);
    if (opened.ok() && name.ends_with(".log"))
      if (auto again = store::open_file(name, O_WRONLY))
        *file = std::make_unique<zeroed_log>(std::move(*file), *std::move(again));
    return opened;
  }
};

/// RocksDB would otherwise write a file LOG, which grows without a limit, and also during a backup.
class no_log final : public rocksdb::Logger {
public:
  no_log() : Logger(rocksdb::InfoLogLevel::HEADER_LEVEL) {}

  using Logger::Logv;
  void Logv(const char*, va_list) override {}
};

rocksdb::Env* rocks_environment() {
  // It is never destroyed, as a table may stay open until the process ends.
  static auto* const made = rocksdb::NewCompositeEnv(std::make_shared<files_with_zeroed_logs>()).release();
  return made;
}

} // namespace

std::uint64_t rocks_file_size(const std::filesystem::path& folder) {
  constexpr std::uint64_t smallest = 256U << 10U;
  constexpr std::uint64_t largest = 16U << 20U;
  std::error_code unknown;
  const auto disk = std::filesystem::space(folder, unknown).capacity;
  return unknown || disk == 0 ? largest
                              : std::clamp<std::uint64_t>(disk / 8 / compacted_files_max, smallest, largest);
}

rocksdb::Options rocks_options(const std::filesystem::path& folder) {
  store::hold_standard_descriptors(); // RocksDB opens its files itself.
  rocksdb::BlockBasedTableOptions tables;
  // A small cache is enough, as the files are not compressed and the system caches them, too.
  tables.block_cache = rocksdb::NewLRUCache(8U << 20U);
  tables.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  tables.format_version = 5; // The RocksDB of Debian 12 reads no later one.

  rocksdb::Options options;
  options.env = rocks_environment();
  options.info_log = std::make_shared<no_log>();
  options.stats_dump_period_sec = options.stats_persist_period_sec = 0;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
  options.merge_operator = commit_count::merger();
  options.compression = rocksdb::kNoCompression;
  options.memtable_whole_key_filtering = true;
  options.memtable_prefix_bloom_size_ratio = 0.02;
  // The first three bytes of a key are its shard and its sort. An insert then begins its search at the last
  // one with these bytes, which is usually close.
  options.memtable_insert_with_hint_prefix_extractor.reset(rocksdb::NewCappedPrefixTransform(3));
  options.allow_concurrent_memtable_write = false;

  // The other modes refuse the half of a record that a power cut can leave. This one drops all that follows
  // damage, which commit_count then notices.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  // All table files stay open, so a backup can go on reading those that a compaction has deleted.
  options.max_open_files = -1;
  // A damaged table file can make RocksDB throw, which would end the process on a thread of RocksDB.
  options.max_file_opening_threads = 1;

  options.allow_fallocate = false;
  options.fail_if_options_file_error = false;
  const auto file_size = rocks_file_size(folder);
  options.write_buffer_size = options.target_file_size_base = options.max_manifest_file_size = file_size;
  // The largest compaction takes all files of level 0 and of the next level.
  options.level_compaction_dynamic_level_bytes = true;
  options.max_bytes_for_level_base = compacted_files_max / 4 * file_size;
  options.max_compaction_bytes = compacted_files_max / 2 * file_size;
  // The table slows its writes down by itself, before there are so many files.
  options.level0_slowdown_writes_trigger = options.level0_stop_writes_trigger = compacted_files_max * 3 / 4;
  return options;
}

} // namespace troupe::durable

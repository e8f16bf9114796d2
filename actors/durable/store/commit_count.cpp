// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/commit_count.hpp"

#include "actors/durable/store/records.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <rocksdb/merge_operator.h>
#include <rocksdb/write_batch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace troupe::durable {
namespace {

class commit_count_merger final : public rocksdb::AssociativeMergeOperator {
public:
  const char* Name() const override { return "troupe.commit_count"; }

  bool Merge(const rocksdb::Slice&, const rocksdb::Slice* earlier, const rocksdb::Slice& later,
             std::string* merged, rocksdb::Logger*) const override {
    const auto first = earlier != nullptr ? commit_count::decode(earlier->ToStringView()) : commit_count{};
    const auto second = commit_count::decode(later.ToStringView());
    if (first && second)
      *merged = commit_count{first->counted + second->counted, second->last}.encoded();
    return first && second;
  }
};

std::string mark_content(std::uint64_t last) {
  const auto number = big_endian(last);
  return number + big_endian(crc32c(as_bytes(number)));
}

/// Returns the bytes that come before the number of a commit in a log of RocksDB.
std::string number_prefix_in_log() {
  rocksdb::WriteBatch batch;
  const auto header_size = batch.GetDataSize();
  batch.Merge(commit_count::key, commit_count{1, 0}.encoded());
  return batch.Data().substr(header_size, batch.GetDataSize() - header_size - sizeof commit_count{}.last);
}

/// Returns the highest number of a commit in the log, or `last` if none is higher. RocksDB cannot do this
/// search, as it skips up to 32 KiB behind a damaged record. The numbers of a table begin at a random one, so
/// a record of an actor does not pass for a commit.
std::uint64_t highest_commit_in(std::string_view log, std::uint64_t last) {
  // RocksDB begins each block with a header, even in the middle of a number. Such a number is left out.
  constexpr std::size_t block_size = 32U << 10U;
  const auto prefix = number_prefix_in_log();
  for (std::size_t at = 0; at < log.size(); at += block_size) {
    auto block = log.substr(at, block_size);
    while (const auto* const found =
             static_cast<const char*>(::memmem(block.data(), block.size(), prefix.data(), prefix.size()))) {
      block.remove_prefix(static_cast<std::size_t>(found - block.data()) + prefix.size());
      if (const auto number = number_in(block); block.size() >= sizeof number && number - last <= UINT32_MAX)
        last = number;
    }
  }
  return last;
}

} // namespace

std::shared_ptr<rocksdb::MergeOperator> commit_count::merger() {
  return std::make_shared<commit_count_merger>();
}

std::optional<commit_count> commit_count::decode(std::string_view value) {
  if (value.size() != 2 * sizeof(std::uint64_t))
    return std::nullopt;
  return commit_count{number_in(value), number_in(value.substr(sizeof(std::uint64_t)))};
}

std::string commit_count::encoded() const {
  return big_endian(counted) + big_endian(last);
}

table_result<std::uint64_t> commit_mark::read_alone(const std::filesystem::path& file) {
  const auto content = store::read_file(file, 64);
  const auto named = "file `" + file.filename().string() + "`";
  if (!content && content.error() != ENOENT)
    return file_failure("have a " + named + " that cannot be read", content.error());
  if (!content || as_text(*content) != mark_content(number_in(as_text(*content))))
    return found_damage("their " + named + " is missing, or has a wrong checksum");
  return number_in(as_text(*content));
}

table_result<std::uint64_t> commit_mark::read(const std::filesystem::path& folder) {
  auto in_file = read_alone(folder / file_name);
  if (!in_file)
    return in_file;
  const auto marked = *in_file;
  auto begun = marked;
  // A log that cannot be read is left out here. Either a running node has just deleted it, or RocksDB will
  // report the error.
  std::error_code failed;
  for (std::filesystem::directory_iterator at{folder, failed};
       !failed && at != std::filesystem::directory_iterator{}; at.increment(failed))
    if (const auto log = at->path().extension() == ".log" ? store::read_file(at->path(), SIZE_MAX) : bytes{};
        log && !log->empty())
      begun = highest_commit_in(as_text(*log), begun);
  // A commit only begins when the one before it is durable.
  return begun > marked ? begun - 1 : marked;
}

table_result<commit_mark> commit_mark::open(const std::filesystem::path& file, std::uint64_t last) {
  auto opened = store::open_file(file, O_RDWR | O_CREAT);
  if (!opened)
    return file_failure("cannot be written", opened.error());
  // If root made the file and kept it, the owner of the store could no longer open that store.
  if (struct stat owner{}; ::geteuid() == 0 && ::stat(file.parent_path().c_str(), &owner) == 0)
    [[maybe_unused]]
    const auto changed = ::lchown(file.c_str(), owner.st_uid, owner.st_gid);
  commit_mark mark{*std::move(opened)};
  int failed = mark.set(last);
  if (failed == 0 && ::fsync(mark.file_.get()) != 0)
    failed = errno;
  if (failed != 0)
    return file_failure("cannot be written", failed);
  return mark;
}

int commit_mark::set(std::uint64_t last) const {
  const auto content = mark_content(last);
  const auto written = ::pwrite(file_.get(), content.data(), content.size(), 0);
  return written == std::ssize(content) ? 0 : written < 0 ? errno : ENOSPC;
}

std::uint64_t commit_mark::get() const {
  auto content = mark_content(0);
  const bool is_read = ::pread(file_.get(), content.data(), content.size(), 0) == std::ssize(content);
  return is_read && content == mark_content(number_in(content)) ? number_in(content) : 0;
}

} // namespace troupe::durable

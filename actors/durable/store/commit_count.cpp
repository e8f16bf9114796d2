// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/commit_count.hpp"

#include "actors/durable/store/records.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <rocksdb/merge_operator.h>
#include <unistd.h>

#include <cerrno>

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

table_result<std::uint64_t> commit_mark::read(const std::filesystem::path& folder) {
  const auto content = store::read_file(folder / file_name, 64);
  if (!content && content.error() != ENOENT)
    return file_failure("have a file `commits` that cannot be read", content.error());
  if (!content || as_text(*content) != mark_content(number_in(as_text(*content))))
    return found_damage("their file `commits` is missing, or has a wrong checksum");
  return number_in(as_text(*content));
}

table_result<commit_mark> commit_mark::open(const std::filesystem::path& folder, std::uint64_t last) {
  auto file = store::open_file(folder / file_name, O_WRONLY | O_CREAT);
  if (!file)
    return file_failure("cannot be written", file.error());
  commit_mark mark{*std::move(file)};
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

} // namespace troupe::durable

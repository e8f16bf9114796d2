// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/bookmark_file.hpp"

#include "actors/durable/store/records.hpp"
#include "messages/coding/crc32c.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::durable {
namespace {

constexpr std::size_t bookmark_file_size = 3 * sizeof(std::uint64_t);

std::string bookmark_file_bytes(bookmark mark, std::string_view origin) {
  const auto numbers = big_endian(mark.writer) + big_endian(mark.number);
  return numbers + big_endian(crc32c(as_bytes(numbers), crc32c(as_bytes(origin))));
}

} // namespace

std::optional<bookmark_file::content> bookmark_file::read(const std::filesystem::path& file,
                                                          std::string_view origin) {
  const auto stored = store::read_file(file, bookmark_file_size);
  struct stat about{};
  if (!stored || stored->size() != bookmark_file_size || ::stat(file.c_str(), &about) != 0)
    return std::nullopt;
  const auto text = as_text(*stored);
  const bookmark mark{number_in(text), number_in(text.substr(sizeof(std::uint64_t)))};
  if (text != bookmark_file_bytes(mark, origin))
    return std::nullopt;
  return content{mark, static_cast<std::uint64_t>(about.st_mtime)};
}

bookmark_file::bookmark_file(const std::filesystem::path& file, std::string origin)
  : file_(store::open_file(file, O_WRONLY | O_CREAT)), origin_(std::move(origin)) {}

void bookmark_file::set(bookmark written) const {
  if (!file_)
    return;
  const auto text = bookmark_file_bytes(written, origin_);
  [[maybe_unused]]
  const auto size = ::pwrite(file_->get(), text.data(), text.size(), 0);
}

} // namespace troupe::durable

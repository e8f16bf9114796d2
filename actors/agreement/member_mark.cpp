// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/member_mark.hpp"

#include "actors/store/posix_file.hpp"

#include <fmt/format.h>

namespace troupe::agreement {
namespace {

std::filesystem::path mark_beside(std::filesystem::path key_file) {
  return key_file += ".member";
}

} // namespace

expected<void, explained> check_member_mark(const std::filesystem::path& key_file) {
  constexpr std::size_t path_max = 4'096;
  const auto mark = mark_beside(key_file);
  const auto place = store::read_file(mark, path_max);
  if (!place)
    return {};
  const auto text = as_text(*place);
  return unexpected(explained{fmt::format(
    "this key belongs to a member of a group, whose promises were in {}, but this node has none (mount the "
    "disk, or correct node.data; if they are lost, join with a new key; if the whole group has ended, "
    "delete {})",
    text.substr(0, text.find('\n')), mark.string())});
}

expected<void, explained> make_member_mark(const std::filesystem::path& key_file,
                                           const std::filesystem::path& data) {
  const auto mark = mark_beside(key_file);
  std::error_code unknown;
  if (std::filesystem::exists(mark, unknown))
    return {};
  const auto place = std::filesystem::absolute(data, unknown).string() + "\n";
  if (const int error = store::create_whole(mark, as_bytes(place)))
    return unexpected(explained{fmt::format(
      "{} cannot be written: {}. That file keeps this member from starting without its promises (create it, "
      "with the path of the data directory as its content)",
      mark.string(), store::error_text(error))});
  return {};
}

} // namespace troupe::agreement

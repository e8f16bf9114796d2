// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/dump_file.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <vector>

namespace troupe::trace {
namespace {

/// Other files of the user must never be removed.
bool is_dump_file(std::string_view name) {
  constexpr std::string_view form = "troupe-trace-00000000-000000-000.json";
  return std::ranges::equal(name, form, [](char given, char wanted) {
    return wanted == '0' ? given >= '0' && given <= '9' : given == wanted;
  });
}

void remove_oldest(const std::filesystem::path& folder) {
  std::error_code ignored;
  std::vector<std::filesystem::path> found;
  for (const auto& each : std::filesystem::directory_iterator{folder, ignored})
    if (is_dump_file(each.path().filename().string()))
      found.push_back(each.path());
  std::ranges::sort(found); // by date
  for (std::size_t i = 0; i + dump_files_max < found.size(); ++i)
    std::filesystem::remove(found[i], ignored);
}

} // namespace

std::string dump_file_name(std::uint64_t unix_ms) {
  const auto seconds = static_cast<std::time_t>(unix_ms / 1'000);
  return fmt::format("troupe-trace-{:%Y%m%d-%H%M%S}-{:03}.json", fmt::gmtime(seconds), unix_ms % 1'000);
}

expected<std::filesystem::path, explained> write_dump_file(const std::filesystem::path& folder,
                                                           std::uint64_t unix_ms, std::string_view content) {
  std::error_code failed;
  std::filesystem::create_directories(folder, failed); // if that fails, so does opening the file
  const auto path = folder / dump_file_name(unix_ms);
  errno = 0;
  std::ofstream file{path, std::ios::binary};
  if (file) // A trace names the keys of actors.
    std::filesystem::permissions(path, std::filesystem::perms{0600}, failed);
  file.write(content.data(), static_cast<std::streamsize>(content.size()));
  file.close();
  if (!file) {
    const auto why = errno == 0 ? "it was not written in full" : std::strerror(errno);
    std::filesystem::remove(path, failed);
    return unexpected(explained{
      fmt::format("cannot write {}: {} (set trace.dump_folder to another folder)", path.string(), why)});
  }
  remove_oldest(folder);
  return path;
}

} // namespace troupe::trace

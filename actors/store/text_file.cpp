// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/text_file.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstdlib>

#include <fcntl.h>
#include <pwd.h>
#include <unistd.h>

namespace troupe::store {
namespace {

/// Empty if it is not known. Without a name, the user is that of this process.
std::string home_folder(const std::string& user) {
  if (const char* home = std::getenv("HOME"); user.empty() && home && *home != '\0')
    return home;
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 16'384> strings{}; // the size that getpwnam_r(3) suggests
  if (user.empty())
    ::getpwuid_r(::geteuid(), &entry, strings.data(), strings.size(), &found);
  else
    ::getpwnam_r(user.c_str(), &entry, strings.data(), strings.size(), &found);
  return found ? found->pw_dir : "";
}

} // namespace

expected<std::string, explained> read_text_file(const std::string& path, std::size_t bytes_max) {
  const auto unreadable = [](int code) {
    return unexpected(
      explained{code == EISDIR ? "is a directory: name a file" : "cannot be read: " + error_text(code)});
  };
  const auto file = open_file(path, O_RDONLY);
  if (!file)
    return unreadable(file.error());
  std::string content;
  std::array<char, 4'096> piece{};
  while (content.size() <= bytes_max) {
    const auto count = ::read(file->get(), piece.data(), piece.size());
    if (count == 0)
      return typed::plain_text(content);
    if (count > 0)
      content.append(piece.data(), static_cast<std::size_t>(count));
    else if (errno != EINTR)
      return unreadable(errno);
  }
  return unexpected(explained{fmt::format("is larger than {} bytes: is it the right file?", bytes_max)});
}

expected<std::string, explained> expand_path(std::string_view path) {
  if (std::error_code error; std::filesystem::exists(path, error))
    return std::string{path};
  path = typed::trimmed(path);
  if (typed::is_quoted(path))
    return unexpected(
      explained{fmt::format("{} has quotes, which are not removed here (leave them out)", path)});
  const auto first = path.substr(0, path.find('/'));
  const bool tilde = first.starts_with('~');
  if (!tilde && !first.starts_with('$'))
    return std::string{path};
  if (!tilde && first != "$HOME" && first != "${HOME}")
    return unexpected(explained{fmt::format(
      "'{}' begins with a variable, which is not replaced here (write the whole path, or ./ before it)",
      path)});
  auto home = home_folder(tilde ? std::string{first.substr(1)} : "");
  if (home.empty())
    return unexpected(explained{fmt::format(
      "'{}' begins with a home folder that is not known (write the whole path, or ./ before it)", path)});
  return home.append(path.substr(first.size()));
}

} // namespace troupe::store

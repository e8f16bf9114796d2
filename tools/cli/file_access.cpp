// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/file_access.hpp"

#include <cerrno>
#include <sstream>

#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

constexpr mode_t mode_bits = 07777;
constexpr const char* acl_attribute = "system.posix_acl_access";

/// `read` is a system call that fills a buffer with an attribute, or with the names of all.
template <class Read>
std::optional<std::string> filled_by(const Read& read) {
  std::string text(XATTR_SIZE_MAX, '\0');
  const auto size = read(text.data(), text.size());
  if (size < 0)
    return std::nullopt;
  return text.substr(0, static_cast<std::size_t>(size));
}

/// These vouch for the old content. Linux also drops or renews them when a file is written.
bool belongs_to_content(const std::string& attribute) {
  return attribute == "security.capability" || attribute == "security.ima" || attribute == "security.evm";
}

/// ACLs, and the labels of SELinux and Smack.
bool decides_access(const std::string& attribute) {
  return attribute.starts_with("system.") || attribute.starts_with("security.");
}

bool set_attribute(int file, const std::string& name, const std::optional<std::string>& value) {
  // A new file may have got the right label, which the caller could not set.
  const auto now =
    filled_by([&](char* to, std::size_t size) { return ::fgetxattr(file, name.c_str(), to, size); });
  return value && (now == value || ::fsetxattr(file, name.c_str(), value->data(), value->size(), 0) == 0);
}

/// A new file gets the default ACL of its folder.
bool remove_acl(int file) {
  return ::fgetxattr(file, acl_attribute, nullptr, 0) < 0 || ::fremovexattr(file, acl_attribute) == 0;
}

} // namespace

std::optional<file_access> access_of(const std::string& name) {
  struct stat known{};
  if (::lstat(name.c_str(), &known) != 0 || !S_ISREG(known.st_mode))
    return std::nullopt;
  file_access made{known.st_uid, known.st_gid, known.st_mode & mode_bits};
  const auto names = filled_by([&](char* to, std::size_t size) {
    const auto got = ::llistxattr(name.c_str(), to, size);
    return got < 0 && errno == ENOTSUP ? 0 : got;
  });
  if (!names)
    return made;
  made.attributes.emplace();
  std::istringstream list{*names};
  for (std::string one; std::getline(list, one, '\0');)
    if (!belongs_to_content(one))
      (*made.attributes)[one] = filled_by(
        [&](char* to, std::size_t size) { return ::lgetxattr(name.c_str(), one.c_str(), to, size); });
  return made;
}

given_access give_access(int file, const file_access& wanted) {
  given_access made;
  struct stat now{};
  if (!wanted.attributes || ::fstat(file, &now) != 0)
    return made;
  // These come first, as they need the right to write, which the mode may take away.
  for (const auto& [name, value] : *wanted.attributes)
    if (!decides_access(name) && !set_attribute(file, name, value))
      made.lost.push_back(name);
  const bool has_owners = now.st_uid == wanted.owner && now.st_gid == wanted.group;
  if ((!has_owners && ::fchown(file, wanted.owner, wanted.group) != 0) || !remove_acl(file))
    return made;
  for (const auto& [name, value] : *wanted.attributes)
    if (decides_access(name) && !set_attribute(file, name, value))
      return made;
  ::fchmod(file, wanted.mode); // some file systems refuse it or ignore it, so the outcome counts
  made.is_same = ::fstat(file, &now) == 0 && now.st_uid == wanted.owner && now.st_gid == wanted.group &&
                 (now.st_mode & mode_bits) == wanted.mode;
  return made;
}

} // namespace troupe::cli

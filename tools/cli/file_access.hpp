// SPDX-License-Identifier: BSD-3-Clause
// What decides who may use a file: its owner, group, mode and extended attributes, among them its ACL. For a
// new file that takes the place of an old one.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace troupe::cli {

struct file_access {
  uid_t owner = 0;
  gid_t group = 0;
  mode_t mode = 0;
  /// An attribute that the caller may not read has no value. Empty: they cannot even be listed.
  std::optional<std::map<std::string, std::optional<std::string>>> attributes = {};
};

/// Nothing if that is not the name of a regular file.
std::optional<file_access> access_of(const std::string& name);

struct given_access {
  bool is_same = false;               ///< the same users may do the same with it
  std::vector<std::string> lost = {}; ///< attributes that are missing, but say nothing about access
};

/// Gives an open file as much of it as the caller may. The file must be private before, and stays so if it
/// cannot get the owner and the group.
given_access give_access(int file, const file_access& wanted);

} // namespace troupe::cli

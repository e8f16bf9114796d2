// SPDX-License-Identifier: BSD-3-Clause
// Finds out before an upload whether a reader will be able to follow a link of the folder. Pure.
#pragma once

#include "messages/codec/folder_listing.hpp"

#include <filesystem>
#include <map>

namespace troupe::folders {

struct mapped_entry {
  entry_kind kind = entry_kind::file;
  std::string target; ///< Only a link has a target.
};
/// All entries of a folder, by their paths within it.
using link_map = std::map<std::filesystem::path, mapped_entry>;

/// The error completes the sentence "The link ..".
expected<void, explained> check_link(const link_map& entries, const std::filesystem::path& link);

} // namespace troupe::folders

// SPDX-License-Identifier: BSD-3-Clause
// Makes the packs that folders::tree::put takes. Any thread.
#pragma once

#include "messages/codec/folder_listing.hpp"
#include "messages/types/http.hpp"

#include <filesystem>
#include <map>

namespace troupe::folders {

/// `files`: contents by their paths, such as "img/logo.svg". A path that ends with a slash is a folder.
std::shared_ptr<http_body> pack_of_files(const std::map<std::string, std::string>& files);

/// Looks at all that is in a directory first. The error has a line for each entry that cannot be stored. The
/// body reads the disk on the thread that asks it, and fails if a file has changed since. Blocking.
expected<std::shared_ptr<http_body>, explained> pack_of_directory(const std::filesystem::path& directory,
                                                                  store_kind store);

} // namespace troupe::folders

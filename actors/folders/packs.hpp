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

struct directory_options {
  /// Stores what each link leads to, also outside of the directory. Otherwise the link itself is stored.
  bool follows_links = false;
  /// Patterns as in a shell. One with a slash is about the path within the directory, and any other about the
  /// name of each entry.
  std::vector<std::string> excluded = {};
  /// Gets the path of each entry that is left out because it is hidden.
  std::function<void(const std::filesystem::path&)> warn_of = nullptr;
  /// Also packs entries whose names begin with a dot, such as `.git` and `.env`. `.well-known` is always
  /// packed.
  bool takes_hidden = false;
  /// Also packs private keys and data directories, which are refused otherwise.
  bool takes_secrets = false;
  /// For a site, each symbolic link must lead to an entry of the pack. A site may also be a single file,
  /// which is then packed as a folder with that one entry.
  bool is_site = false;
};

/// Looks at all that is in a directory first. The error has a line for each entry that cannot be stored. The
/// body reads the disk on the thread that asks it, and fails if a file has changed since. Blocking.
expected<std::shared_ptr<http_body>, explained> pack_of_directory(const std::filesystem::path& directory,
                                                                  store_kind store,
                                                                  const directory_options& options = {});

} // namespace troupe::folders

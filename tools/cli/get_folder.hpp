// SPDX-License-Identifier: BSD-3-Clause
// `troupe get` for a folder.
#pragma once

#include "messages/codec/folder_listing.hpp"
#include "tools/cli/private_file.hpp"

namespace troupe::cli {

/// `path`: of the folder in the API, unless it is the private folder `sealed`. Returns the exit code.
int get_folder(const file_options& options, const std::string& path, const folders::file_address& address,
               const std::string& target, const private_file* sealed = nullptr);

} // namespace troupe::cli

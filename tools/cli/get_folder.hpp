// SPDX-License-Identifier: BSD-3-Clause
// `troupe get` for a folder.
#pragma once

#include "messages/codec/folder_listing.hpp"
#include "tools/cli/commands.hpp"

namespace troupe::cli {

/// `path`: of the folder in the API. Returns the exit code.
int get_folder(const file_options& options, const std::string& path, const folders::file_address& address,
               const std::string& target);

/// Whether `get` goes on after so many tries in a row have brought nothing since `progress_at`. Without a
/// peer, further tries would only repeat the wait of the node. With --wait, only that time counts. If the
/// lack of a peer is the reason, that replaces `why`, as a node cannot tell its reason within a body.
bool may_try_again(const file_options& options, int tries, int tries_max,
                   std::chrono::steady_clock::time_point progress_at, std::string& why);

} // namespace troupe::cli

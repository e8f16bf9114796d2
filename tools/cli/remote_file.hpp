// SPDX-License-Identifier: BSD-3-Clause
// Finds a file through a running node, and downloads ranges of it, also across restarts of that node.
#pragma once

#include "messages/coding/sealed_segments.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/progress_line.hpp"

namespace troupe::cli {

/// What the node has told about a file.
struct remote_file {
  std::string address;
  bool in_overlay;       ///< otherwise it is one of the block exchange
  std::string path;      ///< of the API
  std::string root;      ///< of the tree that proves its content, in hex; empty if the file is private
  std::string name = {}; ///< chosen by a stranger; files of the overlay have none
  std::uint64_t size = 0;
  std::uint8_t parity = 0;
  std::optional<std::string> kind =
    {}; ///< only if a path has led to it; then `root` is the hash of its entry
};

/// `address` may be a path.
expected<remote_file, explained> find_file(const file_options& options, const std::string& address);

using piece_taker = std::function<expected<void, explained>(std::string_view)>;
/// Passes the range to `take`, from its byte `had` on. An error of `take` ends the download.
expected<void, explained> download_range(const file_options& options, const remote_file& about,
                                         const folders::byte_range& part, std::uint64_t had,
                                         const piece_taker& take, progress_line& shown);

/// Whether `get` goes on after so many tries in a row have brought nothing since `progress_at`. Without a
/// peer, further tries would only repeat the wait of the node. With --wait, only that time counts. If the
/// lack of a peer is the reason, that replaces `why`, as a node cannot tell its reason within a body.
bool may_try_again(const file_options& options, int tries, int tries_max,
                   std::chrono::steady_clock::time_point progress_at, std::string& why);

} // namespace troupe::cli

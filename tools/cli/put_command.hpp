// SPDX-License-Identifier: BSD-3-Clause
// What `troupe put` and `troupe publish` share.
#pragma once

#include "tools/cli/commands.hpp"

namespace troupe::cli {

struct content_options : file_options {
  bool takes_hidden = false;
  bool takes_secrets = false;
  bool is_site = false; ///< See directory_options. A folder of which nothing is left is refused, too.
  bool is_private = false;
  std::string version_of; ///< the topic, if it is a version of a site
  /// The command calls this function when a node has no room for the file, and tries again if it returns
  /// true. The address is empty if the node has not told it yet. The function may be null.
  std::function<bool(const std::string& address)> make_room;
};

/// Waits until other nodes have the file, so that the user may stop this one. Returns the exit code.
int await_copies(const content_options& options, const std::string& address, std::uint64_t size);
int run_put(const content_options& options);
/// Like run_put(), but gives the address and the line for standard output to `print`.
int put_and_await(const content_options& given,
                  const std::function<void(const std::string& address, const std::string& line)>& print);

} // namespace troupe::cli

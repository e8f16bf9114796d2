// SPDX-License-Identifier: BSD-3-Clause
// Reads the agreed list of members from a file: one peer id or address with /p2p on each line. Text after #
// is a comment.
#pragma once

#include "actors/raintree/tree.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/multiaddr.hpp"

#include <string>

namespace troupe::broadcast {

struct listed_members {
  raintree::member_list list;
  std::vector<multiaddr> addresses; ///< of those that have one
};

/// The error is one line for the user.
expected<listed_members, explained> read_member_file(const std::string& path);

/// Whether the value of broadcast.members means the voting group, and not a file.
bool names_voters(const std::string& source);

/// Checks the value of broadcast.members, and the file if it names one.
expected<void, explained> check_members(const std::string& source);

} // namespace troupe::broadcast

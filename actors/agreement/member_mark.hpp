// SPDX-License-Identifier: BSD-3-Clause
// Keeps a member from starting without its promises, as when its disk is not mounted. The mark is a file
// beside the key, because an empty data directory cannot know that there was another one. Blocking.
#pragma once

#include "messages/types/expected.hpp"

#include <filesystem>

namespace troupe::agreement {

/// For a node whose promise log is empty. Fails if its key has a mark.
expected<void, explained> check_member_mark(const std::filesystem::path& key_file);
/// Makes the mark unless it exists. Call it when the log in `data` says that the node is a member.
expected<void, explained> make_member_mark(const std::filesystem::path& key_file,
                                           const std::filesystem::path& data);

} // namespace troupe::agreement

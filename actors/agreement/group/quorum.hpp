// SPDX-License-Identifier: BSD-3-Clause
// The quorum: more than two thirds of the members.
#pragma once

#include <cstddef>

namespace troupe::brb {

/// The smallest k with 3k > 2n.
std::size_t quorum(std::size_t members);

/// An empty group has no quorum.
bool is_quorum(std::size_t votes, std::size_t members);

} // namespace troupe::brb

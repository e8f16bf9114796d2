// SPDX-License-Identifier: BSD-3-Clause
// The quorum: more than two thirds of the members.
#pragma once

#include <cstddef>

namespace troupe::brb {

/// The smallest k with 3k > 2n.
std::size_t quorum(std::size_t members);

/// An empty group has no quorum.
bool is_quorum(std::size_t votes, std::size_t members);

/// This many of n members include an honest member of every quorum, even if (n - 1) / 3 members lie.
std::size_t witnesses(std::size_t n);

} // namespace troupe::brb

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

std::size_t quorum(std::size_t members) {
  return 2 * members / 3 + 1;
}

bool is_quorum(std::size_t votes, std::size_t members) {
  return members > 0 && votes >= quorum(members);
}

std::size_t witnesses(std::size_t n) {
  return n - quorum(n) + (n - 1) / 3 + 1;
}

} // namespace troupe::brb

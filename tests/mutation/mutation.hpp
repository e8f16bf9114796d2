// SPDX-License-Identifier: BSD-3-Clause
// Chooses the one safety rule that a mutant breaks. Only the copies that mutate.py writes include this file.
#pragma once

#include <cstdlib>
#include <string_view>

namespace troupe::test {

/// A name from CMakeLists.txt. With any other text, the mutant is the same as the original.
inline const std::string_view mutation = [] {
  const char* const chosen = std::getenv("TROUPE_MUTATION");
  return chosen != nullptr ? chosen : "";
}();

} // namespace troupe::test

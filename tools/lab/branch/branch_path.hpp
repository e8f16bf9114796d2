// SPDX-License-Identifier: BSD-3-Clause
// Names a branch of a run: the events after which it goes on with another seed. Pure.
#pragma once

#include "messages/types/expected.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

struct branch_point {
  std::uint64_t event = 0;
  std::uint64_t seed = 0;
};

/// By ascending events. Empty: the run of the seed itself.
using branch_path = std::vector<branch_point>;

/// "1200:7,3400:2"
std::string branch_text(const branch_path& path);
expected<branch_path, explained> parse_branch(std::string_view text);
/// " --branch 1200:7", or nothing for an empty path.
std::string branch_flag(const branch_path& path);

/// The path that follows `trunk` up to the point.
branch_path branched(branch_path trunk, branch_point point);

} // namespace troupe::lab

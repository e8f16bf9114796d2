// SPDX-License-Identifier: BSD-3-Clause
// An explanation for the terminal. Pure.
#pragma once

#include "tools/lab/branch/explanation.hpp"

namespace troupe::lab {

/// Returns the command that replays a branch.
using branch_command = std::function<std::string(const branch_path&)>;

/// The result in a sentence or two.
std::string explanation_summary(const explanation& found);

/// With the plot and the jumps.
std::string explanation_text(const explanation& found, const branch_command& replay);

} // namespace troupe::lab

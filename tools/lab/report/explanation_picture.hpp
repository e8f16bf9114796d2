// SPDX-License-Identifier: BSD-3-Clause
// The plot of an explanation as a file of SVG. Pure.
#pragma once

#include "tools/lab/branch/explanation.hpp"

namespace troupe::lab {

std::string explanation_picture(const explanation& found, const run_record& run);

} // namespace troupe::lab

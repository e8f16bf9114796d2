// SPDX-License-Identifier: BSD-3-Clause
// For tests that cannot run on this machine. Catch2 2 has no SKIP, so CTest looks for a line of the output.
#pragma once

#include <iostream>
#include <string_view>

namespace troupe::test {

/// Return from the test case after it. CTest ignores the assertions of a skipped test, so make none that may
/// fail.
inline void report_skip(std::string_view reason) {
  std::cout << "\nTEST SKIPPED: " << reason << '\n';
}

} // namespace troupe::test

// SPDX-License-Identifier: BSD-3-Clause
// Makes manual pages from the commands, their flags and their help texts.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace troupe::cli {

struct manual_page {
  std::string file; ///< such as troupe-node.1
  std::string text; ///< for man(1)
};

/// A page for the program, and one for each of its commands with those below it.
std::vector<manual_page> manual_pages(const CLI::App& app, const std::string& version);

} // namespace troupe::cli

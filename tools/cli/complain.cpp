// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/commands.hpp"

#include "node/program.hpp"

#include <iostream>

namespace troupe::cli {

void complain(const std::string& line) {
  std::cerr << program_name() << ": " << line << '\n';
}

int usage_error(const std::string& command, const std::string& why) {
  complain(command + ": " + why);
  return exit_usage;
}

int fail(const std::string& command, const std::string& why) {
  complain(command + ": " + why);
  return exit_failed;
}

} // namespace troupe::cli

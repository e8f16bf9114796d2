// SPDX-License-Identifier: BSD-3-Clause
// What a command shows to a user at a terminal.
#pragma once

#include "tools/process/child_process.hpp"

#include <catch2/catch.hpp>

#include <string>
#include <vector>

#include <pty.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::test {

/// Runs a command on a pseudo-terminal, and returns its output.
inline std::string shown_by(const std::vector<std::string>& arguments) {
  int terminal = -1;
  const auto process = ::forkpty(&terminal, nullptr, nullptr, nullptr);
  REQUIRE(process >= 0);
  if (process == 0)
    exec_program(arguments, {}, STDIN_FILENO, STDOUT_FILENO);
  std::string shown;
  char part[4096];
  for (ssize_t count = 0; (count = ::read(terminal, part, sizeof part)) > 0;)
    shown.append(part, static_cast<std::size_t>(count));
  ::close(terminal);
  ::waitpid(process, nullptr, 0);
  return shown;
}

} // namespace troupe::test

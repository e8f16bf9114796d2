// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/complain.hpp"

#include "messages/codec/key_in_text.hpp"
#include "node/program.hpp"
#include "tools/cli/commands.hpp"

#include <algorithm>
#include <iostream>

namespace troupe::cli {
namespace {

std::vector<std::string>& own_commands() {
  static std::vector<std::string> names;
  return names;
}

} // namespace

void set_own_commands(std::vector<std::string> names) {
  own_commands() = std::move(names);
}

std::string with_own_name(std::string text) {
  constexpr std::string_view usual = "troupe ";
  const auto own = program_name() + ' ';
  for (auto at = text.find(usual); at != std::string::npos; at = text.find(usual, at + 1)) {
    const auto before = std::string_view{text}.substr(0, at);
    const auto begin = at + usual.size();
    const auto word = text.substr(begin, text.find_first_of(" `)\n", begin) - begin);
    // Neither the end of a path nor "a troupe node" is a command.
    const bool begins_line = at == 0 || std::string_view{" `(\n"}.find(before.back()) != std::string::npos;
    if (begins_line && !before.ends_with(" a ") && std::ranges::count(own_commands(), word) > 0) {
      text.replace(at, usual.size(), own);
      at += own.size() - 1;
    }
  }
  return text;
}

void complain(const std::string& line) {
  std::cerr << program_name() << ": " << with_keys_hidden(with_own_name(line)) << '\n';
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

// SPDX-License-Identifier: BSD-3-Clause
// Parses a line into a command and its arguments. The commands are defined in tables: the node's own in
// repl_session.cpp, others by its services. Pure. Reference: docs/reference/console.md.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "messages/types/expected.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::repl {

/// The words of a line. Empty for an empty line or a comment (#). The error is the line to print.
expected<std::vector<std::string>, explained> words_of(std::string_view line);

/// Finds the command with this name, or else with this name in lower case. Null if there is none.
const console_command* find_command(const std::vector<console_command>& commands, std::string_view name);

/// The line to print if the command runs although it has no use for some of the words.
std::optional<std::string> surplus_warning(const console_command& command,
                                           const std::vector<std::string>& words);

/// The arguments of a command, after checking their number and that numbers are valid. Peers are returned as
/// typed. The error is the line to print.
expected<std::vector<std::string>, explained> arguments_of(const console_command& what,
                                                           const std::vector<std::string>& words);

/// `wait voting 3 60`, `wait read {1, 3}`.
struct wait_order {
  std::string condition;
  std::string argument; ///< one word, or everything within braces, including these
  std::chrono::seconds limit{10};
};
/// Returns nothing if the line has another form.
std::optional<wait_order> wait_in(std::string_view line);

/// Shortens the word and removes control characters, so that it can be printed.
std::string shown(std::string_view word);

/// Adds a command to a list.
/// Several services can have something to say about health. A later one speaks first, so that the verdict of
/// the overlay stays the first line, unless an earlier service is not healthy.
void add_command(std::vector<console_command>& all, console_command added);

} // namespace troupe::repl

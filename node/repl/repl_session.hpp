// SPDX-License-Identifier: BSD-3-Clause
// Runs console commands one after another: the node's own and those of its services. A command is over when
// its answer arrives or its time limit has passed. Owned by the thread that reads the lines.
#pragma once

#include "node/console/console.hpp"
#include "node/node.hpp"
#include "node/repl/repl_command.hpp"

#include <future>
#include <string_view>

namespace troupe::repl {

class session {
public:
  /// `stopped` returns true when the process was told to end, which interrupts `wait`.
  session(node& on, console& out, std::function<bool()> stopped);

  enum class after : std::uint8_t { go_on, quit };

  /// Runs a line and prints the result. A line that could not be carried out counts as failed.
  after run(std::string_view line);
  /// Call it after the last line. Prints the answers that came late. Commands that still have no answer or
  /// confirmation count as failed.
  void finish();
  std::size_t failed() const { return failed_; }
  /// True if a command has printed its result.
  bool has_answered() const { return answered_; }
  /// Sorted, for completion.
  std::vector<std::string> command_names() const;

private:
  using answer_future = std::future<expected<std::string, explained>>;

  console_condition peers_condition();
  void run(const console_command& what, const std::vector<std::string>& words);
  /// Returns true if the command must be repeated to take effect.
  bool held_back(const console_command& what, const std::vector<std::string>& arguments);
  void show(const expected<std::string, explained>& answer);
  /// Counts the command that was held back as failed, if there is one.
  void drop_unconfirmed();
  void wait_for(std::string_view line);
  std::string help() const;
  void fail(std::string_view line);

  node& node_;
  console& out_;
  std::function<bool()> stopped_;
  std::vector<console_command> commands_;
  std::vector<console_condition> conditions_;
  std::size_t failed_ = 0;
  bool answered_ = false;
  std::vector<answer_future> late_; ///< of commands that were not answered in time
  std::string line_;                ///< the line being run
  std::string warned_;              ///< the last line, if it was held back
};

} // namespace troupe::repl

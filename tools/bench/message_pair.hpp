// SPDX-License-Identifier: BSD-3-Clause
// Two processes that talk over TLS, of troupe or of Erlang. Throws std::runtime_error if one does not answer.
#pragma once

#include "tools/process/child_process.hpp"

namespace troupe::bench {

class message_pair {
public:
  /// `program` takes the arguments and lines of a cluster member (tools/bench/cluster_member.hpp).
  explicit message_pair(const std::vector<std::string>& program);

  /// Gives the sender a line, and returns the number that it answers.
  double ask(const std::string& line, child_process::seconds within);

private:
  child_process& start(std::optional<child_process>& process, std::vector<std::string> program,
                       const std::string& port);

  temporary_directory certificates_;
  std::optional<child_process> receiver_;
  std::optional<child_process> sender_;
};

std::vector<std::string> erlang_member();
/// Why Erlang cannot take part; empty: it can.
std::string erlang_missing();

} // namespace troupe::bench

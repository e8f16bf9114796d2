// SPDX-License-Identifier: BSD-3-Clause
// A voting group on loopback, in separate processes, controlled line by line. The calling
// process must be single-threaded.
#pragma once

#include "tools/bench/line_pipe.hpp"
#include "tools/bench/member_figures.hpp"

#include <chrono>
#include <memory>
#include <optional>

namespace troupe::bench {

enum class placement : std::uint8_t {
  processes, ///< one process per member, as in production
  one, ///< all members in one process on one actor system, but with the same sockets and TLS between them
};

class brb_group {
public:
  struct options {
    broadcast_algorithm algorithm = broadcast_algorithm::troupe;
    placement where = placement::processes;
    std::size_t members = 4;
    /// Each member has its own directory below this one; empty = nothing is stored or synced.
    std::string data;
    std::uint64_t batch = 256;
    std::size_t op_bytes = 64;
    bool has_ids = false;
  };

  explicit brb_group(const options& how);
  ~brb_group(); ///< ends the processes
  brb_group(const brb_group&) = delete;
  brb_group& operator=(const brb_group&) = delete;

  /// True once all members are connected with each other. False if a process failed, which has then printed
  /// the reason on standard error.
  bool ready() const { return ready_; }
  /// The results of each member; empty if one failed. `rate` is that of all members together.
  std::vector<member_figures> load(double rate, double measured_s);
  /// Full load until each member has delivered `count` operations since it was started.
  std::vector<member_figures> fill(std::uint64_t count);
  /// Stops one member and restarts it with its data. Returns the seconds from its start until it
  /// reads the same value as the others, or nothing if that did not happen. Like join(), only for
  /// members in separate processes.
  std::optional<double> restart(std::size_t which);
  /// Adds a process, which the first member proposes. Returns the seconds until it reads the
  /// same value as the others.
  std::optional<double> join();

private:
  struct process {
    int id = -1;
    int in = -1;
    int out = -1;
    std::unique_ptr<line_pipe> lines;
  };

  void start(const std::vector<member_options>& with);
  std::vector<member_figures> measured(const std::string& order);
  void stop(process& one);
  std::optional<std::string> said(std::size_t which, const std::string& line);
  std::optional<double> read_as_others(std::size_t which, std::chrono::steady_clock::time_point begun);
  std::optional<std::vector<std::string>> all_say(const std::string& line);

  options how_;
  std::vector<process> processes_;
  bool ready_ = false;
};

} // namespace troupe::bench

// SPDX-License-Identifier: BSD-3-Clause
// Injects the faults of a scenario into worker processes, and repairs them. Times and victims are drawn from
// the seed. A fault of a node hits the worker that runs it. A worker has only one lasting fault at a time.
// Actors are hit with the node's own commands for that (docs/protocols/repl.md).
#pragma once

#include "tools/lab/processes/worker_processes.hpp"
#include "tools/lab/run/agenda.hpp"
#include "tools/lab/scenario/scenario.hpp"

#include <functional>
#include <optional>

namespace troupe::lab {

class process_faults {
public:
  using answered = std::function<void(const expected<std::string, explained>&)>;
  struct options {
    const scenario* what = nullptr;
    worker_processes* on = nullptr;
    agenda* plan = nullptr;
    random_stream rng{0};
    std::function<duration()> now;
    const std::vector<placed_node>* nodes = nullptr; ///< where they run
    /// Runs a command of a node's console. The answer comes on the thread of the agenda.
    std::function<void(node_index on, const std::vector<std::string>& what, answered)> call;
  };
  explicit process_faults(options with) : with_(std::move(with)) {}

  /// Puts the first fault of each kind on the agenda.
  void start();
  /// Stops injecting faults, and repairs everything.
  void mend_all();

  const std::vector<fault_record>& done() const { return done_; }
  const std::set<fault_kind>& left_out() const { return left_out_; }
  /// Blocked actors that their node has reported as busy, and the first that it has not.
  std::size_t blocked_seen() const { return blocked_seen_; }
  const std::string& blocked_missed() const { return blocked_missed_; }

private:
  using workers = std::set<std::size_t>;
  using mend = std::function<void()>;

  void plan_next(const fault_spec& spec, std::uint32_t done, duration from);
  void strike(const fault_spec& spec);
  /// Returns how to repair it, or null.
  mend inflict(const fault_spec& spec, const workers& whom);
  mend freeze(std::size_t worker);
  mend slow(std::size_t worker, double share);
  void keep_slow(std::size_t worker, double share, const std::shared_ptr<bool>& going);
  void strike_actor(const fault_spec& spec);
  void hit_actor(const fault_spec& spec, node_index on, const std::string& actor);
  void expect_report(node_index on, const std::string& actor, duration until);
  workers victims(const fault_spec& spec);
  std::string subject(const workers& whom) const;

  options with_;
  std::vector<fault_record> done_;
  std::map<std::size_t, mend> to_mend_; ///< by index of the record
  workers afflicted_;
  std::set<fault_kind> left_out_;
  std::map<node_index, duration> actor_struck_; ///< when an actor of the node was last hit
  std::size_t blocked_seen_ = 0;
  std::string blocked_missed_;
  bool over_ = false;
};

} // namespace troupe::lab

// SPDX-License-Identifier: BSD-3-Clause
// Injects the faults of a scenario and repairs them. Times and victims are drawn from the seed.
// Records what was done for the report. A node has only one fault at a time: nodes that are down or
// paused are not hit again.
#pragma once

#include "tools/lab/cluster/cluster.hpp"
#include "tools/lab/run/agenda.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/venue/wire_faults.hpp"

#include <deque>
#include <functional>
#include <set>
#include <vector>

namespace troupe::lab {

class sim_venue;

struct nemesis_options {
  const scenario* what = nullptr;
  cluster* nodes = nullptr;
  wire_faults* wire = nullptr;
  sim_venue* virtual_at = nullptr; ///< null in local mode, where faults that need simulation are left out
  agenda* plan = nullptr;
  random_stream rng{0};
  duration load_from{}; ///< start of the load, from which the scenario's times count
};

/// Whether local mode supports it, with real sockets and threads.
bool works_locally(fault_kind kind);

class nemesis {
public:
  explicit nemesis(nemesis_options options) : options_(std::move(options)) {}

  /// Puts the first fault of each kind on the agenda.
  void start();
  /// Puts one more fault on the agenda. Its times count from `from`.
  void add(const fault_spec& spec, duration from);
  /// Stops injecting faults, repairs everything, and restarts every node that can start.
  void mend_all();

  const std::vector<fault_record>& faults() const { return faults_; }
  std::size_t caused() const { return faults_.size(); }
  /// Kinds of faults that were left out, as the venue does not support them.
  const std::set<fault_kind>& left_out() const { return left_out_; }

private:
  using mend = std::function<void()>;
  /// An injected fault: its subject for the report, and how to repair it (null: nothing to repair).
  struct deed {
    std::string subject;
    mend undo;
  };

  void plan_next(const fault_spec& spec, std::uint32_t done, duration from);
  void strike(const fault_spec& spec);
  std::optional<deed> inflict(const fault_spec& spec);
  std::optional<deed> on_network(const fault_spec& spec);
  std::optional<deed> on_node(const fault_spec& spec, node_index victim);
  std::optional<deed> on_disk(const fault_spec& spec, node_index victim);
  std::optional<deed> on_actor(const fault_spec& spec, node_index victim);
  deed partition(const fault_spec& spec);
  deed clog();
  bool kill_ready_actor(node_index victim, const std::string& style);
  deed block_actor(const std::string& style, node_index victim);
  caf::scheduled_actor* ready_actor(node_index victim, const std::string& style);
  std::optional<deed> crash(const fault_spec& spec, node_index victim);
  void begin_churn(const fault_spec& spec);
  void live_and_leave(const fault_spec& spec, node_index who);
  void upgrade(const fault_spec& spec, std::size_t record, node_index who);
  void restart_upgraded(const fault_spec& spec, std::size_t record, node_index who, duration deadline,
                        bool is_stopping);
  deed slow(const fault_spec& spec, node_index victim);
  void keep_slow(double share, node_index victim, std::shared_ptr<bool> going);

  std::optional<node_index> victim(const fault_spec& spec);
  std::pair<node_index, node_index> pair(const fault_spec& spec);
  node_index any() { return static_cast<node_index>(rng().below(options_.nodes->size())); }
  random_stream& rng() { return options_.rng; }
  wire_faults& wire() { return *options_.wire; }
  transport::sim_world& world() { return *options_.nodes->at().world(); }
  const peer_id& id(node_index i) const { return options_.nodes->who().id(i); }
  duration now() const { return options_.nodes->at().now(); }

  nemesis_options options_;
  std::deque<fault_spec> specs_; ///< the agenda's tasks refer to them
  std::vector<fault_record> faults_;
  std::map<std::size_t, mend> to_mend_; ///< by index of the record
  std::set<node_index> afflicted_;      ///< nodes that are down or paused
  std::set<fault_kind> left_out_;
  std::map<node_index, duration> actor_struck_; ///< when an actor of the node was last crashed
  bool over_ = false;
};

} // namespace troupe::lab

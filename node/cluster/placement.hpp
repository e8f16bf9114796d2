// SPDX-License-Identifier: BSD-3-Clause
// Decides which worker runs which node (docs/guides/clusters.md, "Where nodes run"). Pure. Each worker gets
// the whole list of its nodes, so a lost or repeated message does no harm. That a node never runs twice does
// not depend on this class: the lock of its data directory makes sure of it.
#pragma once

#include "actors/runtime/machine.hpp"
#include "node/cluster/roster.hpp"

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace troupe::cluster {

enum class node_state : std::uint8_t { starting, running, stopping };

struct node_status {
  std::string name;
  node_state state = node_state::starting;
  std::string peer = {};    ///< its id, in base58; empty until it runs
  std::string address = {}; ///< where other nodes reach it
  std::string why = {};     ///< why it does not run
  std::uint32_t failures = 0; ///< starts in a row that have failed on this worker
  std::string group = {};     ///< the same for the voters of one group; empty if it does not vote
  bool operator==(const node_status&) const = default;
};

class placement {
public:
  static constexpr std::size_t workers_max = 1'000; ///< including those that are gone
  static constexpr std::size_t nodes_max = 10'000;
  static constexpr std::uint32_t failures_max = 3; ///< then a node is tried on another worker

  struct options {
    std::vector<std::string> nodes;
    /// Nodes start when so many workers have joined, or after settle_max. 0: after `settle`. Until then,
    /// workers can register that still run nodes.
    std::size_t workers = 0;
    std::set<std::string> drained = {}; ///< workers that were drained earlier
    duration settle = std::chrono::seconds{1};
    duration settle_max = std::chrono::seconds{10};
    std::map<std::string, node_record> records = {}; ///< of the controller before
    /// Whether all workers have proved that they share one folder. If not, a node only goes to its holders.
    bool is_shared = true;
  };

  // Inputs.
  struct joined {
    std::string worker;
    std::string host;
    std::vector<node_status> nodes; ///< that it runs already
    std::string machine = {};
    std::string probe = {};                          ///< in its folder
    std::vector<std::string> listed = {};            ///< the nodes that its folder lists
    std::set<std::string> stored = {};               ///< those whose data it has
    std::map<std::string, node_record> records = {}; ///< from when the cluster had no store
  };
  struct reported {
    std::string worker;
    std::vector<node_status> nodes;
    std::map<std::string, bool> probes = {}; ///< of other workers: whether it has found them
  };
  struct left {
    std::string worker;
    std::string why;
  };
  /// Moves its nodes to others, as soon as there are any. It gets no new ones until `resume`, even if it is
  /// started again: only the operator knows when the machine is fine.
  struct drain {
    std::string worker;
  };
  struct resume {
    std::string worker;
  };
  /// Moves nodes from workers with many to those with few.
  struct balance {};
  struct add {
    std::string node;
  };
  /// Stops the node, and forgets it. Its data stays.
  struct remove {
    std::string node;
  };
  /// Forgets a worker that is lost.
  struct forget {
    std::string worker;
  };
  /// The roster is durable. A node only counts as running once that has its id.
  struct saved {
    roster content;
  };

  // Effects.
  /// These nodes, and no others, should run there.
  struct orders {
    std::string worker;
    std::vector<std::string> nodes;
    std::vector<std::string> peers; ///< addresses of nodes that run, for those that start
    std::vector<std::string> identities =
      {};                                 ///< for each node: the id that its data must have, if it has run
    std::vector<std::string> probes = {}; ///< to look for
    std::vector<std::string> colleagues = {}; ///< the ids of all nodes of the cluster
  };
  using effect = std::variant<orders, arm, cancel, note>;

  explicit placement(options how);
  void start(time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  /// Returns why the worker is refused, or an empty text.
  std::string handle(const joined& one, time_point now);
  void handle(const reported& news, time_point now);
  void handle(const left& one, time_point now);
  void handle(const drain& order, time_point now);
  void handle(const resume& order, time_point now);
  void handle(balance, time_point now);
  /// These return why the order is refused, or an empty text.
  std::string handle(const add& order, time_point now);
  std::string handle(const remove& order, time_point now);
  void handle(const forget& order, time_point now);
  void handle(saved done, time_point now);
  /// What has to be saved.
  roster wanted_roster() const { return {is_.records, is_.drained}; }
  bool is_saved() const { return saved_.nodes == is_.records && saved_.drained == is_.drained; }

  struct node_view {
    node_status now;
    std::string worker;    ///< empty: nowhere yet
    std::string moved_why; ///< why it was moved the last time; empty if it never was
    std::size_t moves = 0;
  };
  struct worker_view {
    std::string name;
    std::string host;
    bool present = true;
    bool drained = false;
    std::string gone_why = {};
    std::size_t nodes = 0;
    std::size_t losses = 0; ///< how often it was lost
    std::string warning = {};
  };
  struct view {
    std::vector<node_view> nodes;
    std::vector<worker_view> workers; ///< sorted by name
  };
  view snapshot() const;
  /// The worker that runs the node; empty: none does.
  std::string worker_of(const std::string& node) const;
  bool has_node(const std::string& name) const { return nodes_.contains(name); }
  bool is_drained(const std::string& worker) const { return is_.drained.contains(worker); }

private:
  struct known_node : node_view {
    std::set<std::string> failed_on = {}; ///< since it has last run
    bool is_removed = false;              ///< it only has to stop
  };
  struct known_worker {
    std::string host;
    std::string machine = {};
    std::string probe = {};
    std::set<std::string> stored = {};
    std::map<std::string, bool> probes = {};
    bool present = true;
    bool is_failing = false; ///< a node that could not start here has started elsewhere
    std::string gone_why = {};
    std::size_t losses = 0;
    std::size_t load = 0;
    orders ordered = {}; ///< what it was sent last
  };

  void enter(const std::string& node, const node_record& record = {});
  void take_status(const std::string& worker, const node_status& status);
  void update_holders(const known_node& node);
  void place_all();
  void spread_voters();
  void assign(known_node& node, const std::string& to);
  void move(known_node& node, const std::string& to, const std::string& why);
  bool can_take(const std::string& worker, const known_node& node) const;
  std::string best_worker(const known_node& node) const;
  std::size_t other_voters(const std::string& worker, const known_node& node) const;
  bool is_running(const known_node& node) const;
  void give_orders(const std::string& to, bool again);

  options is_;
  roster saved_;
  bool settled_ = false;
  bool knows_groups_ = true; ///< False for a while after a node has started or has named its group.
  std::map<std::string, known_node> nodes_;
  std::map<std::string, known_worker> workers_;
  effect_queue<effect> effects_;
};

} // namespace troupe::cluster

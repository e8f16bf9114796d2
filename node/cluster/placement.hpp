// SPDX-License-Identifier: BSD-3-Clause
// Decides which worker runs which node (docs/cluster.md, "Where nodes run"). Pure. Each worker gets the whole
// list of its nodes, so a lost or repeated message does no harm. That a node never runs twice does not depend
// on this class: the lock of its data directory makes sure of it.
#pragma once

#include "actors/runtime/machine.hpp"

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
  bool operator==(const node_status&) const = default;
};

class placement {
public:
  static constexpr std::size_t workers_max = 1'000; ///< including those that are gone

  struct options {
    std::vector<std::string> nodes;
    /// Nodes start when so many workers have joined, or after settle_max. 0: after `settle`. Until then,
    /// workers can register that still run nodes.
    std::size_t workers = 0;
    std::set<std::string> drained = {}; ///< workers that were drained earlier
    duration settle = std::chrono::seconds{1};
    duration settle_max = std::chrono::seconds{10};
  };

  // Inputs.
  struct joined {
    std::string worker;
    std::string host;
    std::vector<node_status> nodes; ///< that it runs already
  };
  struct reported {
    std::string worker;
    std::vector<node_status> nodes;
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

  // Effects.
  /// These nodes, and no others, should run there.
  struct orders {
    std::string worker;
    std::vector<std::string> nodes;
    std::vector<std::string> peers; ///< addresses of nodes that run, for those that start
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
  struct known_worker {
    std::string host;
    bool present = true;
    std::string gone_why = {};
    std::size_t losses = 0;
    // What it was sent last:
    std::vector<std::string> ordered = {};
    std::size_t peers = 0;
  };

  void place_all();
  void move(node_view& node, const std::string& to, const std::string& why);
  std::string least_loaded() const;
  std::size_t load_of(const std::string& worker) const;
  void give_orders(const std::string& to, bool again);

  options is_;
  bool settled_ = false;
  std::map<std::string, node_view> nodes_;
  std::map<std::string, known_worker> workers_;
  effect_queue<effect> effects_;
};

} // namespace troupe::cluster

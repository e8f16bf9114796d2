// SPDX-License-Identifier: BSD-3-Clause
// The nodes of a run, with their disks and clocks and their current lives. Workloads, faults and checks use
// it; it makes no decisions itself. Runs on the thread that advances time.
#pragma once

#include "tools/lab/cluster/census.hpp"
#include "tools/lab/cluster/lab_clock.hpp"
#include "tools/lab/cluster/lab_log.hpp"
#include "tools/lab/cluster/node_life.hpp"

namespace troupe::lab {

struct cluster_options {
  const scenario* what = nullptr;
  random_stream rng{0}; ///< used by this cluster only
  venue* at = nullptr;
  std::shared_ptr<directory> nodes; ///< the cluster writes the addresses into it
  tunables tuned;
  std::shared_ptr<census> owners;
  std::shared_ptr<witness> tell;
  std::shared_ptr<mark_set> marks;
  bool print_log = false;
  /// Changes the options of a node before each of its lives. May be null.
  std::function<void(life_options&)> prepare = nullptr;
};

class cluster {
public:
  explicit cluster(cluster_options options);
  ~cluster();
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  std::size_t size() const { return nodes_.size(); }
  const directory& who() const { return *directory_; }
  bool up(node_index i) const { return nodes_[i].life != nullptr; }
  bool lies(node_index i) const { return !nodes_[i].role.empty(); }
  /// True if the node refused to start because its disk is damaged or lost. It stays down.
  bool broken(node_index i) const { return !nodes_[i].broken.empty(); }
  const std::string& why_broken(node_index i) const { return nodes_[i].broken; } ///< or empty
  /// The initial members.
  const std::set<node_index>& voters() const { return voters_; }

  /// Adds an honest node that does not vote and knows nobody. It is down until start().
  node_index add();
  /// Starts every node, once all addresses are known.
  void start_all();
  /// Starts a node with its disk. Does nothing if it is up. Returns false if the disk cannot be read.
  bool start(node_index i);
  /// Ends all its actors and connections at once, without telling peers.
  void crash(node_index i);
  void lose_disk(node_index i);
  void flip_bit(node_index i, std::uint64_t drawn);
  void flip_next_record(node_index i);
  /// Flips a bit of its stored checkpoint, if there is one.
  void flip_checkpoint(node_index i, std::uint64_t drawn) { nodes_[i].storage->flip_checkpoint(drawn); }
  void tear_next_record(node_index i);
  /// True if its disk was damaged and stored data was lost.
  bool damaged(node_index i) const { return nodes_[i].damaged; }
  /// Stops all nodes in order. Returns false if one has not stopped within `limit`.
  bool stop_all(duration limit);
  /// Ends everything. Returns the number of actors left over.
  std::size_t finish();

  /// Null while the node is down.
  node_life* life(node_index i) { return nodes_[i].life.get(); }
  const node_life* life(node_index i) const { return nodes_[i].life.get(); }
  lab_log& log(node_index i) { return *nodes_[i].log; }
  lab_clock& clock(node_index i) { return *nodes_[i].clock; }
  disk& storage(node_index i) const { return *nodes_[i].storage; }
  record_faults& faults(node_index i) { return *nodes_[i].faults; }
  void tell(const observation& what) { options_.tell->saw(what); }
  venue& at() const { return *options_.at; }
  const std::shared_ptr<actor_database>& database() const { return database_; }
  const slot_digests& digests() const { return *digests_; }
  const tunables& tuned() const { return options_.tuned; }
  const scenario& what() const { return *options_.what; }

private:
  struct machine {
    std::shared_ptr<disk> storage = std::make_shared<disk>();
    std::shared_ptr<record_faults> faults = std::make_shared<record_faults>();
    std::shared_ptr<lab_clock> clock;
    std::shared_ptr<lab_log> log;
    std::string_view role; ///< empty for an honest node
    std::vector<node_index> contacts;
    std::uint32_t lives = 0;
    bool damaged = false;
    std::string broken; ///< why it does not start, or empty
    network_port port;
    std::unique_ptr<node_life> life;
  };

  void equip(node_index i);
  expected<void, explained> open(node_index i);
  expected<std::unique_ptr<node_life>, explained> born(node_index i);
  bool live(node_index i);
  std::vector<node_index> contacts_of(node_index i) const;

  cluster_options options_;
  std::shared_ptr<directory> directory_;
  std::shared_ptr<slot_digests> digests_ = std::make_shared<slot_digests>();
  std::shared_ptr<actor_database> database_;
  std::set<node_index> voters_;
  std::vector<machine> nodes_;
};

} // namespace troupe::lab

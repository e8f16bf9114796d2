// SPDX-License-Identifier: BSD-3-Clause
// A cluster of worker processes on a server of PostgreSQL, and the faults that a scenario can inflict on it.
// Node 0 is "worker-1". Each worker reaches the server through a proxy. Used by one thread. Throws
// std::runtime_error if something does not start.
#pragma once

#include "tools/lab/processes/link_proxy.hpp"
#include "tools/lab/run/agenda.hpp"
#include "tools/lab/scenario/scenario.hpp"
#include "tools/process/postgres_process.hpp"
#include "tools/process/worker_process.hpp"

#include <deque>
#include <set>

namespace troupe::lab {

class store_cluster {
public:
  store_cluster(const scenario& what, agenda& plan, std::function<duration()> now, random_stream rng);

  const std::string& folder() const { return folder_; }
  std::string store_url() const { return server_.url(); }
  /// Of all workers, with commas between them.
  std::string addresses() const;

  /// Puts the first fault of each kind on the agenda.
  void start_faults();
  /// Stops injecting faults, and repairs everything. An upgrade goes on.
  void mend_all();
  bool is_upgrading() const { return is_upgrading_; }
  const std::vector<fault_record>& faults() const { return faults_; }
  const std::set<fault_kind>& left_out() const { return left_out_; }

private:
  using mend = std::function<void()>;
  struct machine {
    explicit machine(std::uint16_t server) : link(server) {}
    link_proxy link;
    std::optional<worker_process> worker;
    std::uint32_t upgrades = 0;
    bool is_afflicted = false;
  };

  void start_worker(node_index node);
  void plan_next(const fault_spec& spec, std::uint32_t done, duration from);
  void strike(const fault_spec& spec);
  mend inflict(const fault_spec& spec, node_index victim);
  void upgrade(const fault_spec& spec, std::size_t record, node_index node, bool is_stopping);

  const scenario& what_;
  agenda& plan_;
  std::function<duration()> now_;
  random_stream rng_;
  temporary_directory directory_;
  std::string folder_ = directory_.path() + "/cluster";
  postgres_process server_;
  std::deque<machine> machines_;
  std::vector<fault_record> faults_;
  std::map<std::size_t, mend> to_mend_; ///< by the index of the record
  std::set<fault_kind> left_out_;
  bool is_upgrading_ = false;
  bool is_over_ = false;
};

} // namespace troupe::lab

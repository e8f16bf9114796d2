// SPDX-License-Identifier: BSD-3-Clause
// Judges the verdicts of the workload "insured" as `troupe verify` does, compares them with what the
// laboratory knows about the nodes, and tells the checks. Runs on the laboratory's thread.
#pragma once

#include "actors/chunks/custody/judge.hpp"
#include "tools/lab/cluster/cluster.hpp"
#include "tools/lab/services/chunks/insured.hpp"

namespace troupe::lab {

class verdict_book {
public:
  verdict_book(cluster& nodes, const scenario& in, random_stream rng) : nodes_(nodes), in_(in), rng_(rng) {}

  /// `is_final`: the challenge began after all faults.
  void add_verdict(const std::string& file, const chunks::custody::verdict& trial, bool is_final);
  /// The cheats that a correct node knows at the end, and its proof against one of them.
  void add_cheats(node_index by, const std::set<peer_id>& cheats);
  void add_proof(node_index by, const peer_id& cheat, byte_view proof);
  /// Compares the last verdict about a file of `size` chunks with the number of those that no node has.
  void add_losses(const std::string& file, std::size_t size, std::size_t lost);
  /// Returns the proven cheats, which all correct nodes must know by now.
  const std::set<node_index>& convict();
  /// `evicted`: chunks that nodes have deleted to make room. `late`: policies since convict().
  void close(std::uint64_t evicted, std::size_t late) const;

  void complain(insured_rule rule, std::string what) const {
    tell(std::make_shared<insured_event>(rule, std::move(what)));
  }

private:
  void judge_file(const std::string& name, byte_view file, bool is_final);
  void tamper_with(const std::string& file, chunks::custody::verdict trial);
  bool is_blameless(node_index who) const;
  bool has_twin(node_index who) const;
  void tell(std::shared_ptr<const service_event> event) const;

  cluster& nodes_;
  const scenario& in_;
  random_stream rng_;
  std::map<std::string, chunks::custody::tally> last_tallies_; // by file
  std::map<node_index, std::set<peer_id>> noted_by_;
  std::set<node_index> cheats_;
  /// For each node, what it was blamed for, and after how many pointers at most.
  std::map<node_index, std::map<std::string, std::size_t>> blamed_;
  std::size_t verdicts_ = 0;
  std::size_t pointers_ = 0; // in the longest chain to a chunk that is held
  std::size_t chunks_ = 0;
  std::size_t lost_ = 0;
};

} // namespace troupe::lab

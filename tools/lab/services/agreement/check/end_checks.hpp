// SPDX-License-Identifier: BSD-3-Clause
// Checks of the final state, and of what nodes keep in memory during the run.
#pragma once

#include "tools/lab/check/check.hpp"
#include "tools/lab/services/agreement/events.hpp"

namespace troupe::lab {

class validity_check final : public check {
public:
  validity_check() : check("validity") {}
  void saw(const observation& what) override;
  void judge(const final_state& end, duration at) override;

private:
  std::map<slot, std::vector<std::string>> happened_; ///< commands that were delivered anywhere
};

class equal_states_check final : public check {
public:
  equal_states_check() : check("equal-states") {}
  void judge(const final_state& end, duration at) override;
};

class durability_check final : public check {
public:
  durability_check() : check("durability") {}
  void judge(const final_state& end, duration at) override;
};

class bounded_memory_check final : public check {
public:
  bounded_memory_check() : check("bounded-memory") {}
  void look(const cluster& nodes, duration at) override;

private:
  std::size_t most_ = 0;
};

/// A source counts as caught if a correct node confirmed one content of a slot and delivered another one.
/// That node then has both, each signed by the source.
class expelled_check final : public check {
public:
  expelled_check() : check("equivocators-expelled") {}
  void saw(const observation& what) override;
  void judge(const final_state& end, duration at) override;

private:
  std::map<std::pair<node_index, slot>, digest> vouched_; ///< by node and slot; undelivered ones
  /// By source: the first such slot, and the node that has the proof.
  std::map<node_index, std::pair<slot, node_index>> caught_;
};

/// Each join or leave of a workload allows one change of the group. Faulty nodes may leave at any time.
class takeover_check final : public check {
public:
  takeover_check() : check("no-takeover") {}
  void judge(const final_state& end, duration at) override;
};

class history_check final : public check {
public:
  static constexpr std::size_t kept_max = 128;

  history_check() : check("bounded-history") {}
  void look(const cluster& nodes, duration at) override;

private:
  std::size_t most_ = 0;
};

} // namespace troupe::lab

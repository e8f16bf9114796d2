// SPDX-License-Identifier: BSD-3-Clause
// What a simulation consists of: nodes, disks, network and faults of the laboratory (tools/lab), without its
// scenarios. Single-threaded.
#pragma once

#include "tools/lab/branch/run_guide.hpp"
#include "tools/lab/nemesis/nemesis.hpp"
#include "tools/lab/venue/sim_venue.hpp"
#include "tools/lab/venue/sim_wire_faults.hpp"

#include <troupe/test.hpp>

namespace troupe::test {

/// Remembers the first thing that must not happen, such as a crash that no fault has caused.
class trouble_witness final : public lab::witness {
public:
  void saw(const lab::observation& what) override {
    if (const auto* bad = std::get_if<lab::misfortune>(&what.what); bad && first_.empty())
      first_ = bad->what;
    if (listener)
      listener->saw(what);
  }
  void passed(const lab::frame_seen& frame) override {
    if (listener)
      listener->passed(frame);
  }
  const std::string& first() const { return first_; } ///< or empty

  lab::witness* listener = nullptr; ///< hears everything, too

private:
  std::string first_;
};

struct simulation::parts {
  /// What a node keeps in all its lives, besides its disk.
  struct member {
    node_options runs;
    std::set<lab::node_index> contacts = {};
    std::map<std::string, frame_change, std::less<>> changes = {}; ///< by protocol
  };
  using log_lines = std::deque<std::string>;

  explicit parts(std::uint64_t with);

  void pass(duration span);
  /// Starts a node that is down.
  void start(lab::node_index which);
  /// For the faults after a heal().
  void renew_faults();
  std::vector<lab::fault_record> all_faults() const;

  std::uint64_t seed;
  random_stream root{seed};
  random_stream rng = root.split("test");
  lab::scenario nothing; ///< no nodes, no faults: both are added later
  lab::tunables tuned = lab::drawn_tunables(root.split("tunables"), true);
  std::shared_ptr<lab::directory> ids = std::make_shared<lab::directory>(0, root);
  std::shared_ptr<lab::census> owners = std::make_shared<lab::census>();
  std::shared_ptr<trouble_witness> trouble = std::make_shared<trouble_witness>();
  std::shared_ptr<log_lines> lines = std::make_shared<log_lines>();
  std::shared_ptr<lab::mark_set> marks = std::make_shared<lab::mark_set>();
  std::deque<member> members;
  std::vector<lab::fault_record> mended; ///< faults before the last heal()
  std::size_t rounds = 0;                ///< how often renew_faults() was called
  lab::agenda plan;
  lab::sim_venue venue{root, tuned, owners};
  lab::sim_wire_faults wire{*venue.world(), ids};
  lab::cluster cluster;
  std::optional<lab::nemesis> nemesis;
  std::deque<node> nodes;
  lab::branch_path branch;
  std::optional<lab::run_guide> guide; ///< within for_seeds

private:
  void prepare(lab::life_options& of);
  frame_change change_of(const peer_id& from, const std::string& protocol) const;
  peer::lane_spec with_changes(peer::lane_spec lane, lab::node_index to) const;
};

} // namespace troupe::test

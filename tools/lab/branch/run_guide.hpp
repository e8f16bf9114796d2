// SPDX-License-Identifier: BSD-3-Clause
// Leads a simulated run along its branch, takes the marks of users, and keeps the journal. A thread has one
// at a time.
#pragma once

#include "messages/types/branching.hpp"
#include "tools/lab/branch/run_journal.hpp"
#include "tools/lab/cluster/lab_log.hpp"
#include "tools/lab/run/agenda.hpp"
#include "tools/lab/venue/sim_venue.hpp"

namespace troupe::lab {

class run_guide final : public witness, private mark_listener {
public:
  /// `journal` may be null. All must outlive the guide.
  run_guide(sim_venue& venue, agenda& plan, mark_set& marks, branch_path path, run_journal* journal);
  ~run_guide() override;
  run_guide(const run_guide&) = delete;
  run_guide& operator=(const run_guide&) = delete;

  /// Lets time pass. Returns early after a branch point, as that changes the agenda.
  void pass(duration span);
  bool has_taken_all() const { return taken_ == path_.size(); }

  void saw(const observation& seen) override;
  void passed(const frame_seen& frame) override;

private:
  void hit(std::string_view name) override { marks_.hit(std::string{name}); }
  void reach_moment();
  void tell_of_job(caf::resumable& job);
  void tell(happening::kind kind, std::string text) const;

  sim_venue& venue_;
  agenda& plan_;
  mark_set& marks_;
  branch_path path_;
  run_journal* journal_;
  branch_state outer_;
  std::size_t taken_ = 0;
  std::uint64_t timers_told_ = 0;
  run_moment last_;
  std::vector<std::string> new_marks_; // since the last moment
};

} // namespace troupe::lab

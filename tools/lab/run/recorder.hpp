// SPDX-License-Identifier: BSD-3-Clause
// Receives all events of a run. It counts them, passes them to the checks, adds them to the trace hash,
// and keeps those around the first violation for the report. Single-threaded; in local mode a relay
// passes events to this thread.
#pragma once

#include "tools/lab/check/check.hpp"
#include "tools/lab/run/observation.hpp"
#include "tools/lab/trace/trace_file.hpp"
#include "transport/sim/sim_world.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <vector>

namespace troupe::lab {

class recorder final : public witness {
public:
  struct options {
    std::vector<std::unique_ptr<check>> checks;
    std::set<node_index> liars;              ///< nodes that are not reported to the checks
    std::function<void(std::uint64_t)> fold; ///< adds a number to the trace hash; null in local mode
    std::shared_ptr<const directory> nodes;  ///< to name both ends of lost messages
    std::shared_ptr<trace_recorder> trace;   ///< receives everything for the trace file; null: no trace file
    bool keeps_windows = true;               ///< keep events for a report
  };

  /// Messages in the diagram, before and after the first violation together.
  static constexpr std::size_t messages_kept = 600;
  static constexpr std::size_t events_kept = 400;

  explicit recorder(options with);

  void saw(const observation& what) override;
  void passed(const frame_seen& what) override;
  /// Called for what the simulated network delivers and loses.
  void traced(const transport::trace_record& record, byte_view data);

  /// Makes all checks compare all nodes.
  void look(const cluster& nodes, duration at);
  void judge(const final_state& end, duration at);

  /// It hears all observations and frames, too. Null: nobody.
  void pass_on_to(witness* listener) { listener_ = listener; }

  bool violated() const { return violated_; }
  std::uint64_t messages() const { return messages_; } ///< number of messages that arrived
  void fill(run_record& to) const;

private:
  void note_violation();
  void trace(const observation& what);
  bool keeps_on() const { return with_.keeps_windows && after_left_ > 0; }

  options with_;
  witness* listener_ = nullptr;
  std::vector<check*> hear_frames_; ///< those that ask for frames
  std::uint64_t messages_ = 0;
  std::uint64_t bytes_ = 0;
  /// Sending times of the messages being delivered right now.
  std::map<std::pair<node_index, node_index>, duration> sent_;
  std::deque<message_record> message_window_;
  std::deque<event_record> event_window_;
  bool violated_ = false;
  std::size_t after_left_ = messages_kept / 3; ///< messages to keep after the first violation
};

} // namespace troupe::lab

// SPDX-License-Identifier: BSD-3-Clause
// What the web page shows of a run: its connections over time, its messages and its actors. Runs on the
// laboratory's thread.
#pragma once

#include "actors/runtime/trace/actor_table.hpp"
#include "tools/lab/run/observation.hpp"

#include <set>

namespace troupe::lab {

class cluster;

class run_film final : public witness {
public:
  /// Of each list, so that a browser can open all of it.
  static constexpr std::size_t records_max = 20'000;

  struct link_change {
    duration at{};
    std::pair<node_index, node_index> ends;
    bool is_up = false;
  };

  void saw(const observation& seen) override;
  void passed(const frame_seen& frame) override;
  /// Looks at the connections after a new fault, and otherwise now and then.
  void look(const cluster& nodes, std::size_t faults);
  void list_actors(duration now);

  std::shared_ptr<actor_table> live_actors = std::make_shared<actor_table>();
  std::vector<actor_status> actors;
  std::vector<link_change> links;
  std::vector<event_record> lives; ///< starts and stops
  std::vector<event_record> events;
  std::vector<message_record> messages;
  std::set<std::string> cut_lists; ///< those that had more than records_max

private:
  template <class Record>
  void keep(const char* name, std::vector<Record>& list, Record record);

  std::set<std::pair<node_index, node_index>> linked_;
  duration next_look_{};
  std::size_t faults_seen_ = 0;
};

} // namespace troupe::lab

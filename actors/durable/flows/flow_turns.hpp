// SPDX-License-Identifier: BSD-3-Clause
// Runs the flows of one actor during one turn_job: the flow that the job's message begins or wakes, and then
// those whose conditions have come true (docs/protocols/durable.md, "Flows"). It runs on the thread of the
// handler, and changes no record. The shard stores the flow_changes in the commit of the job's state and
// orders.
#pragma once

#include "actors/durable/flows/flow_frame.hpp"
#include "actors/durable/shard/turn_runner.hpp"

namespace troupe::durable {

struct loaded_flow {
  flow_record record;
  /// Null until the journal is replayed, and while the flow is stuck.
  std::shared_ptr<flow_frame> frame = nullptr;
  std::string message = {};           ///< The body of the first turn. It is only known with a frame.
  std::vector<journal_turn> due = {}; ///< Likewise, the turns that have not run.
  flow_story story = {};              ///< Likewise, those that have.

  /// An estimate, as the variables of the user are unknown.
  std::size_t memory() const { return 2'048 + 2 * record.bytes; }
};

/// The flows of one actor that need no replay. Invariant: each one equals the shard's records.
struct flow_frames {
  std::map<std::uint64_t, loaded_flow> by_id;
  std::size_t memory = 0;
};

struct flow_change {
  flow_record record; ///< It has no journal. If the flow answers or ends, it has its story.
  flow_mode mode;
  bool is_new;
  bool was_stuck;
  bool answers; ///< The flow has got its outcome in this job.
};

struct flow_work {
  /// Returns null if a turn of this handler has nothing to do with the actor's flows.
  static std::shared_ptr<flow_work> of(const state_record& actor, const turn_job& job);

  std::uint64_t id = 0; ///< The flow that the message wakes. The shard has to set the id of a new flow.
  open_flows open = {};
  flow_ids watching = {};
  flow_ids asked = {};          ///< For a cancellation_of_ask(), the flows that it may mean.
  state_record own_timers = {}; ///< Has the timers that count for timers_max.
  std::uint64_t kept_ms = 0;    ///< For the record of a new flow, like `is_event`.
  bool is_event = false;
  bool lacks_room = false;  ///< The new flow has failed only because other flows are open.
  std::string trouble = {}; ///< If this is set, that flow becomes stuck without running.
  std::shared_ptr<flow_frames> frames = nullptr; ///< They must be dropped if the job's result is not stored.

  /// The open flow whose code runs now, or 0. The shard reads this after a crash or a hang.
  std::atomic<std::uint64_t> running = 0;

  // A successful run sets these three.
  std::vector<flow_change> changes = {};
  record_changes records = {};
  /// Replaces the answer if the message has begun a flow.
  std::optional<call_outcome> outcome = std::nullopt;
};

/// Passes on the exceptions of the job's handler, and those of a flow's first turn. Later ones make their
/// flow stuck. With `is_strict`, each flow is replayed before it runs, and must repeat even the contents of
/// its steps.
void run_with_flows(turn_job& job, turn_draft& draft, bool is_strict);

} // namespace troupe::durable

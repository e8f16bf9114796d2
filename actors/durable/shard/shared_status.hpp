// SPDX-License-Identifier: BSD-3-Clause
// What a shard publishes for other threads: for metrics and routes, and for those who send to the shard.
#pragma once

#include "actors/durable/shard/shard_messages.hpp"

#include <array>
#include <atomic>
#include <mutex>
#include <set>

namespace troupe::durable {

struct turn_counts {
  /// The runs of handlers that have returned, refused, or thrown something else.
  std::array<std::uint64_t, 3> ended{};
  duration time{};
};

struct shared_status {
  /// Decides whether calls and messages go to this shard or to the router. Every call reads it, so it needs
  /// no lock.
  std::atomic<bool> has_lease{false};
  /// Calls wait in open_calls that the shard has not taken yet.
  std::atomic<bool> has_calls{false};

  std::atomic<bool> has_ended_jobs{false};

  std::mutex guard; ///< Protects all members below.
  /// The jobs that the store has ended and the shard has not taken yet, each with the run of the shard's
  /// actor.
  std::vector<std::pair<std::uint64_t, job_ended>> ended_jobs;
  shard_status status;
  /// The actors with the most turns, as of the last renewal of the shard's lease.
  std::vector<busy_actor> busiest;
  std::set<actor_name> blocked;                     ///< Likewise, the actors that wait for a blocked handler.
  std::map<std::string, std::string> stopped_fills; ///< See index_filler::troubles().
  std::uint64_t turns = 0;
  std::uint64_t blocked_turns = 0;  ///< Turns whose handler has run for more than a second.
  std::vector<turn_counts> by_kind; ///< Indexed like the kinds. Empty until the first turn.
};

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// The store that the durable actors of all nodes of a run share, as machines would share a database. It
// outlives their crashes. It also keeps the calls of the workloads for the checks.
#pragma once

#include "actors/durable/lab_parts.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "tools/lab/disk/disk.hpp"

#include <deque>

namespace troupe::lab {

class actor_database : public std::enable_shared_from_this<actor_database> {
public:
  explicit actor_database(std::shared_ptr<const node_clock> clock) : records_(std::move(clock)) {}

  /// Returns a connection for one run of a node; any thread may use it. While the node's disk has a fault,
  /// the store is full, does not answer, or loses its answers. At other times it loses `lost_per_million` of
  /// a million answers.
  std::shared_ptr<durable::actor_store> connect(std::shared_ptr<disk> faults, std::uint32_t lost_per_million,
                                                random_stream rng);

  // The rest is for the laboratory's thread.

  /// Makes the history, unless the store has messages, tasks, or timers that are due by `due_by_ms` and do
  /// not repeat. Returns what it waits for, or what is wrong with the records.
  std::string take_history(std::size_t shards, std::uint64_t due_by_ms);
  const std::optional<durable::history>& history() const { return history_; }

  std::deque<durable::call_record> calls;

private:
  class connection;

  std::mutex guard_; // guards the next two
  durable::memory_store records_;
  std::deque<durable::shard_commit>
    late_; // commits that have failed for their senders, and are still on their way
  std::optional<durable::history> history_;
};

} // namespace troupe::lab

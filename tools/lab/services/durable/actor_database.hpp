// SPDX-License-Identifier: BSD-3-Clause
// The store that the durable actors of all nodes of a run share, as machines would share a database. It
// outlives their crashes. It also keeps the calls of the workloads for the checks.
#pragma once

#include "actors/durable/api/lab_parts.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "tools/lab/disk/disk.hpp"
#include "tools/lab/run/run_record.hpp"
#include "tools/lab/services/durable/log_readers.hpp"

#include <atomic>
#include <deque>

namespace troupe::lab {

/// In a history, this error replaces the outcome of each call that a rollback of the store may have undone.
constexpr auto undone_call = "the store has gone back";

class actor_watch;
class switchboard;

/// The stored part of a history. The error says what is wrong with the records, or what has to happen first:
/// a message, a task, or a timer that is due by `due_by_ms` and does not repeat.
expected<durable::history, explained> read_history(durable::actor_store& store, std::size_t shards,
                                                   std::uint64_t due_by_ms);

class actor_database : public std::enable_shared_from_this<actor_database> {
public:
  explicit actor_database(std::shared_ptr<const node_clock> clock) : records_(std::move(clock)) {}

  /// Returns a connection for one run of a node; any thread may use it. While the node's disk has a fault,
  /// the store is full, does not answer, or loses its answers. At other times it loses `lost_per_million` of
  /// a million answers.
  std::shared_ptr<durable::actor_store> connect(std::shared_ptr<disk> faults, std::uint32_t lost_per_million,
                                                random_stream rng);

  std::atomic<unsigned> outages{0}; ///< while there are any, it answers nobody

  /// Null in a run without calls. It is set before the first node starts.
  std::shared_ptr<actor_watch> watch;

  // The rest is for the laboratory's thread.

  /// Notes the state of the store, as a standby that stops following does. The result puts the store back to
  /// that state. Both get the time of the run.
  std::function<void(duration now)> begin_lag(duration now);

  /// Makes the history, or returns the error of read_history(). The calls whose commits the store may have
  /// lost by going back count as calls without an answer.
  std::string take_history(std::size_t shards, std::uint64_t due_by_ms);
  const std::optional<durable::history>& history() const { return history_; }

  /// Returns what is stored now, without the calls. Fails while messages or tasks wait.
  expected<durable::history, explained> read(std::size_t shards);
  std::vector<durable::flow_record> open_flows(std::size_t shards);

  std::deque<durable::call_record> calls;
  log_readers readers;
  std::map<node_index, std::uint32_t> upgrades; ///< how much higher the versions of a node's kinds are
  std::shared_ptr<switchboard> links;           ///< between the nodes; null until one needs it

private:
  class connection;
  /// Needs the lock.
  durable::commit_outcome write(const durable::shard_commit& commit);

  std::mutex guard_; // guards the next three
  durable::memory_store records_;
  std::map<std::uint64_t, std::uint64_t> bookmarks_; // their numbers, by their writers
  std::deque<durable::shard_commit>
    late_; // commits that have failed for their senders, and are still on their way
  std::vector<std::pair<duration, duration>> lost_times_;
  std::optional<durable::history> history_;
};

} // namespace troupe::lab

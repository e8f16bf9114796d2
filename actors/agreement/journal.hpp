// SPDX-License-Identifier: BSD-3-Clause
// Writes promises to the log, and holds back what depends on them until they are synced. A promise binds the
// replica as soon as it is written here. Only one write is under way at a time, and a failed one is repeated,
// so the log never has a gap. Pure; owned by the replica.
#pragma once

#include "actors/agreement/outbox.hpp"
#include "actors/agreement/replica_memory.hpp"

namespace troupe::brb {

/// Records that are not synced. At this number, deliveries pause and changes of members are refused.
constexpr std::size_t unsynced_max = 256;
/// Packets that wait for a sync. Further ones are dropped, as on a bad link.
constexpr std::size_t held_packets_max = 4096;
constexpr std::size_t write_records_max = 64; ///< in one write
/// How long a delivery's record may wait for a promise to share its sync.
constexpr duration delivery_linger = std::chrono::milliseconds{10};
constexpr duration write_retry = std::chrono::seconds{1};

class journal {
public:
  /// Records that an earlier replica left unconfirmed are written again.
  journal(replica_memory& memory, outbox& out);

  /// Adds the promise to the memory, and queues its record for the log.
  void write(const promise& what);
  /// Runs `then` when all promises written so far are synced, and never within this call. Tasks run in order.
  void when_synced(outbox::task then);
  /// Sends the packet when all promises written so far are synced.
  void send_when_synced(const peer_id& to, packet what);
  /// Stores a checkpoint and continues the memory from it. Fails if a newer one was stored before.
  void save(stable_checkpoint what, std::function<void(bool stored)> then);

  /// Whether the log has refused the last write, for example because the disk is full.
  bool is_failing() const { return failing_; }
  bool is_full() const { return memory_.unsynced.size() >= unsynced_max; }

  /// Runs the tasks that are due, and starts the next write. Call it after a batch of inputs.
  void flush();

private:
  struct waiter {
    std::uint64_t position; ///< runs when synced_ has reached this
    cause why;
    outbox::task then;
  };

  void start_write();
  void on_written(std::size_t records, bool stored);

  replica_memory& memory_;
  outbox& out_;
  std::uint64_t synced_ = 0; ///< records since this replica started
  std::uint64_t urgent_;     ///< records up to here are written without delay
  bool writing_ = false;
  bool failing_ = false;
  std::deque<waiter> waiting_;
  timer delay_; ///< for delivery_linger or write_retry
};

} // namespace troupe::brb

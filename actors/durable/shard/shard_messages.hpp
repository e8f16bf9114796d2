// SPDX-License-Identifier: BSD-3-Clause
// What a shard takes from the other parts of the service, and what it tells them (docs/protocols/durable.md).
#pragma once

#include "actors/durable/api/limits.hpp"
#include "actors/durable/shard/store_view.hpp"
#include "messages/types/random_stream.hpp"

namespace troupe::durable {

// ---- settings and status

struct shard_options {
  shard_id id = 0;
  std::size_t shards = 1;
  std::uint64_t session = 0;                     ///< Random, and different for each start of the process.
  std::size_t loaded_max = 400;                  ///< How many stored actors the shard keeps in memory.
  duration idle = std::chrono::minutes{5};       ///< An actor that is unused for so long is unloaded.
  std::chrono::seconds keys_kept = answers_kept; ///< How long the answer for an idempotency key is kept.
  std::size_t entry_bytes_max = 512U << 10U;     ///< The size of the cache for the entries of maps and logs.
  /// For the laboratory: the cache often shrinks to a few entries, so that reads miss.
  bool evicts_at_random = false;
  std::chrono::seconds flow_history = stories_kept;
};

struct shard_status {
  std::uint64_t epoch = 0; ///< 0 if the shard has no lease.
  std::uint64_t loaded = 0;
  std::uint64_t messages = 0; ///< Those of the outbox, and those of the mailboxes.
  std::uint64_t tasks = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t keys = 0; ///< Idempotency keys.
  std::uint64_t flows = 0;
  std::uint64_t stuck_flows = 0;
};
struct busy_actor {
  actor_name name;
  std::uint64_t turns; ///< Counted since the actor was loaded.
};

// ---- with callers

/// One try of a call. The calling process repeats the call until it has an answer. All tries have the same
/// session and number, by which the shard recognises a repeat and does not run the handler twice.
struct attempt {
  std::shared_ptr<const call_request> request;
  std::uint64_t session; ///< Identifies the calling process.
  std::uint64_t number;  ///< Counts that process's calls to this shard.
  /// The caller repeats no call below this number, so the shard can drop the answers that it keeps for those.
  std::uint64_t lowest_open;
  time_point deadline;      ///< The shard does not begin the call after this time.
  bool is_doubtful = false; ///< An earlier try may have had an effect.
  // These two identify the attempt in open_calls, which ignores a late answer to an earlier try.
  std::uint64_t entry = 0;
  std::uint32_t tries = 0;

  /// What the first run of the handler has got, if that run has missed an entry. Later runs get the same.
  struct first_run {
    std::uint64_t wall_ms;
    std::uint64_t lead_ms;
    random_stream rng;
    std::size_t misses;
  };
  std::shared_ptr<first_run> missed = nullptr;
  std::string answers_key = {}; ///< The shard keeps answers_key() here, as it needs that hash many times.
};
struct attempt_ended {
  std::uint64_t entry;
  std::uint32_t tries;
  std::optional<call_outcome> outcome; ///< If this is nullopt, the call has to be repeated.
  bool is_doubtful = false;            ///< This try may have had an effect, although it has no answer.
  trace_context trace = {};
};

// ---- with other shards

/// The messages of one shard for another one, with their serials. A transfer begins with the first message
/// that has no receipt, and leaves none out: the receiver only remembers the last serial, so it would take a
/// skipped message for a repeat.
///
/// A transfer without messages is a probe. It asks for a receipt, and whether an earlier transfer has
/// arrived.
struct transfer {
  shard_id from;
  shard_id to;
  std::vector<std::pair<std::uint64_t, shared_letter>> letters;
  // A probe names the earlier transfer by its number and by its last serial.
  std::uint64_t probed_number = 0;
  std::uint64_t probed_serial = 0;
  /// A shard whose epoch has another generation drops the transfer, as the store may have lost the commit
  /// that the transfer comes from (see store/bookmarks.hpp). The number only counts within one process.
  std::uint64_t generation = 0;
};
/// The shard `from` has committed all messages of the shard `to` up to this serial.
struct receipt {
  shard_id from;
  shard_id to;
  std::uint64_t serial;
  /// The number of a transfer that the receiver has lost or never got, or 0. Only then is it sent again.
  std::uint64_t lost_transfer = 0;
  std::uint64_t generation = 0; ///< As in a transfer.
};

// ---- with the keeper of the leases

/// The shard needs a new epoch, because its actor has restarted or one of its commits has failed.
struct lease_wanted {
  shard_id shard;
};
/// Each epoch is granted once. So the store can refuse the late commits of an earlier run of the shard's
/// actor.
struct lease_granted {
  std::uint64_t epoch;
  time_point until;
  /// Until then, the shard tries the messages, timers and tasks from before this grant alone, because one of
  /// them may have crashed the previous process (see quarantine.hpp).
  time_point quarantine_until;
  /// The shard's previous owner has not released the lease, and may have crashed.
  bool was_abandoned = false;
};
/// An epoch of 0 says that the lease is lost.
struct lease_renewed {
  std::uint64_t epoch;
  time_point until;
};
/// After a crash, only one shard at a time may retry a stored message. Another crash then identifies the
/// message. See leases/retry_permit.hpp.
struct retry_permit_wanted {
  shard_id shard;
  bool is_wanted; ///< False returns the permit, or withdraws the request.
};
struct retry_permit_given {};

// ---- with the threads for handlers

/// Asks the shard for the next turn that can begin.
struct turn_wanted {};
/// A handler has run for more than a second. The text is for the log.
struct handler_blocked {
  std::string text;
};
/// A handler or a task has crashed, and the process is about to end. See threads/crash_watch.hpp.
struct process_crashed {
  /// Valid for as long as `hold` exists.
  const letter* culprit;
  /// The process waits until all shards have dropped their copies.
  std::shared_ptr<void> hold;
};

// ---- with the store, and with the threads for tasks

struct job_sent {
  std::uint64_t number;
  store_job job;
};
struct job_ended {
  std::uint64_t number;
  job_result result;
};
struct task_due {
  shard_id shard;
  std::string key;
  shared_letter work;
  bool wants_notice = false; ///< The shard holds further tasks back until this one begins.
};
/// Takes back a task that has not begun. With `stops`, one that runs is asked to stop.
struct task_recalled {
  shard_id shard;
  std::string key;
  bool stops;
  /// The shard waits for the end of a try that runs, and needs an answer even if none does.
  bool wants_end = false;
};
struct task_ran {
  std::string key;
  /// call_errc::paused says that the task was stopped, or with `is_untouched` that it was recalled before it
  /// began. call_errc::running is the notice that it has begun.
  call_outcome result;

  static task_ran recalled(std::string key) {
    return {std::move(key), unexpected(call_error{call_errc::paused, "it has not begun", true})};
  }
  static task_ran begun(std::string key) {
    return {std::move(key), unexpected(call_error{call_errc::running, {}})};
  }
};

} // namespace troupe::durable

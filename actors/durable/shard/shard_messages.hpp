// SPDX-License-Identifier: BSD-3-Clause
// What a shard takes from the other parts of the service, and what it tells them (docs/protocols/durable.md).
#pragma once

#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {

// ---- with callers

/// One try of a call. Its client repeats it until it has an answer.
struct attempt {
  std::shared_ptr<const call_request> request;
  std::uint64_t session;     ///< the client
  std::uint64_t number;      ///< counts the client's calls to this shard
  std::uint64_t lowest_open; ///< the client has all answers below this number
  time_point deadline;       ///< after this the call is not begun
  bool is_doubtful = false;  ///< an earlier try may have had an effect
  // These identify the attempt in open_calls.
  std::uint64_t entry = 0;
  std::uint32_t tries = 0;
};
struct attempt_ended {
  std::uint64_t entry;
  std::uint32_t tries;
  std::optional<call_outcome> outcome; ///< nothing: repeat it
  bool is_doubtful = false;            ///< there is no answer, but it may have had an effect
  trace_context trace = {};
};

// ---- with other shards

/// The messages of one shard for another one, by their serials. It begins with the first one that has no
/// receipt, and leaves none out. One without messages asks for a receipt.
struct transfer {
  shard_id from;
  shard_id to;
  std::vector<std::pair<std::uint64_t, shared_letter>> letters;
};
/// The shard `from` has committed all messages of the shard `to` up to this serial.
struct receipt {
  shard_id from;
  shard_id to;
  std::uint64_t serial;
};

// ---- with the keeper of the leases

struct lease_wanted {
  shard_id shard;
};
/// No other run of the shard's actor gets this epoch.
struct lease_granted {
  std::uint64_t epoch;
  time_point until;
  /// Until then, stored messages and timers from before now are handled alone, as one of them may end the
  /// process.
  time_point careful_until;
};
/// An epoch of 0 says that the lease is lost.
struct lease_renewed {
  std::uint64_t epoch;
  time_point until;
};
/// Only one shard of a process has the floor, so it is known whose message has ended the process.
struct floor_wanted {
  shard_id shard;
  bool is_wanted; ///< false: it gives the floor back
};
struct floor_given {};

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
};
struct task_ran {
  std::string key;
  call_outcome result;
};

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
// The limits that users of durable actors meet (docs/guides/durable-actors.md, "Limits"). Sizes are in bytes.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::durable {

/// The number of shards is part of the stored format, like the hash in shard_of(). With another number,
/// stored actors would be looked for in the wrong shards.
constexpr std::size_t shard_count = 256;

// The kind and the key of an actor must fit into one key of the shared store, which has at most 511 bytes.
constexpr std::size_t kind_name_max = 64;
constexpr std::size_t key_max = 256;
constexpr std::size_t tag_max = 256; ///< Also limits the name of a timer, and an idempotency key.

// States are kept small, as each change encodes and writes the whole state.
constexpr std::size_t state_max = 1U << 20U;
constexpr std::size_t message_max = 1U << 20U; ///< Also limits an answer, a task and a task's result.
/// The most timers of one actor. Their names are stored with the state, so each one makes every write of the
/// actor larger.
constexpr std::size_t timers_max = 100;

/// The most messages, timers and tasks that one turn may order. turn_bytes_max limits the sum of their sizes.
constexpr std::size_t turn_letters_max = 1'000;
constexpr std::size_t turn_bytes_max = 4U << 20U;

/// The most maps, logs and indexes of one kind. key_max and message_max also limit the keys and values of
/// their entries.
constexpr std::size_t collections_max = 16;
/// The most entries that one turn may write or erase. They may have turn_bytes_max together.
constexpr std::size_t turn_writes_max = 1'000;
/// The most reads of collections in one turn. Each read may have to wait for the store.
constexpr std::size_t turn_reads_max = 64;
/// The most entries of one read, and the most bytes of all reads of a turn, which stay in memory until it
/// ends.
constexpr std::size_t read_entries_max = 1'000;
constexpr std::size_t turn_read_bytes_max = 16U << 20U;

/// The most turns of a flow that goes on waiting, and their most bytes. Each replay has to read them all.
constexpr std::size_t flow_turns_max = 50'000;
constexpr std::size_t journal_bytes_max = 50U << 20U;
/// An actor with so many open flows refuses calls that would begin another, as its record lists them all.
constexpr std::size_t actor_flows_max = 10'000;
/// Likewise for those with an open condition. Each turn that may change the state checks them all.
constexpr std::size_t watching_flows_max = 1'000;
/// The most open flows of one end user on an actor that they do not own. One user could otherwise reach the
/// two limits above, and lock all others out.
constexpr std::size_t guest_flows_max = 100;

/// The most lines that one turn may log, and the most bytes of a line. What is beyond that is left out.
constexpr std::size_t turn_log_lines_max = 100;
constexpr std::size_t log_line_max = 4'096;

/// While a shard has this many unconfirmed messages, or this many tasks, it refuses calls that would add
/// more. Otherwise callers could fill the store faster than the actors work the backlog off.
constexpr std::size_t backlog_max = 10'000;
/// The most calls that may wait for one shard. Further calls fail with `overloaded`. As many watches and
/// queries may wait besides.
constexpr std::size_t shard_calls_max = 4'096;
/// The most memory that the waiting calls of a process may take. Further calls fail with `overloaded`.
constexpr std::size_t waiting_bytes_max = 256U << 20U;
/// The size of the answers that a shard keeps for the open calls of one client. All of them are in one
/// record, which each further call writes again.
constexpr std::size_t kept_answers_max = 4U << 20U;
/// The most messages in one mailbox. Further messages for its actor wait at their senders.
constexpr std::size_t mailbox_max = 100'000;
/// The most actors of one shard with a mailbox of their own. Further ones share a mailbox for each kind.
constexpr std::size_t shard_mailboxes_max = 64;
/// The most actors and kinds that can be paused in one shard. All their names are in one record.
constexpr std::size_t shard_pauses_max = 256;
/// The most handlers of one kind that can be blocked in one shard. Each one costs a thread, so the kind's
/// other actors in that shard then wait.
constexpr std::size_t shard_turns_max = 4;
/// The most calls that may wait for an actor whose handler is blocked, and their most bytes. Otherwise they
/// would use up shard_calls_max and waiting_bytes_max, and calls of other actors would be refused. All
/// blocked actors of a shard together have twice these limits.
constexpr std::size_t blocked_calls_max = 1'024;
constexpr std::size_t blocked_bytes_max = 16U << 20U;
/// The most tasks of one kind and shard that wait for a thread. The shard hands more over when these begin.
constexpr std::size_t shard_tasks_max = 16;
/// The most actors without a state in one shard. They cannot be unloaded without losing their members, so
/// further actors are refused.
constexpr std::size_t shard_memory_actors_max = 4'096;

/// How long a shard keeps an answer, so that a repeated call gets it without a second turn. The setting
/// `idempotency_s` changes this for idempotency keys.
constexpr std::chrono::hours answers_kept{24};
/// How long an ended flow is kept, unless the setting `flow_history_s` changes that.
constexpr std::chrono::hours stories_kept{7 * 24};
/// The longest timeout is far below answers_kept. A call that was repeated after the shard had forgotten its
/// answer would take effect twice.
constexpr std::chrono::hours call_timeout_max{1};
/// The shortest period of a repeating timer.
constexpr std::chrono::milliseconds period_min{10};
/// The longest delay of a timer, and the longest time limit of a task. Without a limit, sums of times could
/// overflow.
constexpr std::chrono::hours delay_max{100 * 365 * 24};

} // namespace troupe::durable

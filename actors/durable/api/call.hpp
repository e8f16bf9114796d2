// SPDX-License-Identifier: BSD-3-Clause
// A call of a durable actor from outside, and the ways in which a call can end
// (docs/guides/durable-actors.md, "Errors"). These are plain values, which any thread may own.
#pragma once

#include "actors/durable/store/letter.hpp"
#include "messages/types/expected.hpp"

#include <vector>

namespace troupe::durable {

/// Why a call has no answer. After `timed_out` or `unavailable`, the call may have taken effect. After any
/// other error, a stored actor is unchanged, unless the handler is a flow.
///
/// The numbers are stored with the answers that are kept for repeated calls, so they must never change.
enum class call_errc : std::uint8_t {
  refused = 1,        ///< The handler threw `troupe::refused`.
  failed = 2,         ///< The handler threw something else or broke a limit, or the state is damaged.
  not_found = 3,      ///< There is no such kind, message or dead letter.
  invalid = 4,        ///< The key, the idempotency key or the timeout is beyond its limits.
  too_large = 5,      ///< The message is larger than message_max.
  key_reused = 6,     ///< The idempotency key was already used for another message.
  overloaded = 7,     ///< Too much is waiting. Try again later.
  no_space = 8,       ///< The disk of the store is full.
  timed_out = 9,      ///< No answer came before the timeout.
  unavailable = 10,   ///< The node has stopped, has given up, or is restarting its actors.
  state_changed = 11, ///< The actor's state is not one that call_request::if_match names.
  paused = 12,        ///< An operator has paused the actor or its kind.
  running = 13,       ///< The call has begun a flow, which has not ended before the timeout and goes on.
};

struct call_error {
  call_errc code;
  std::string text; ///< One line for people to read. Programs should look at `code`.
  /// True if the call certainly had no effect, although `code` alone would leave that open. False says
  /// nothing, so ask may_have_happened() instead of reading this flag.
  bool is_untouched = false;
  bool is_uncertain = false;     ///< The refusal is a `troupe::uncertain`.
  std::uint32_t retry_ms = 0;    ///< Only for the runtime: the pause that a task has asked for.
  std::uint64_t flow_id = 0;     ///< After `running`, the flow that the call has begun.
  std::string refusal_code = {}; ///< That of a `troupe::refused`, like the next one.
  unsigned refusal_status = 409;

  /// Returns whether the call may have taken effect in spite of the error, or still may. Repeating such a
  /// call without an idempotency key can apply its message twice.
  bool may_have_happened() const {
    return !is_untouched && (is_uncertain || code == call_errc::timed_out || code == call_errc::unavailable ||
                             code == call_errc::running);
  }
  /// Returns `flow_id` as users see it, or an empty text if it is 0.
  std::string flow() const;
  /// Returns the text, followed by a code_mark, the status and the code if a refusal has a code.
  std::string stored() const;
};
/// Makes an error from the two parts that are stored and sent: its `code`, and stored().
call_error error_from(call_errc code, std::string text);
/// Makes the error for a `troupe::uncertain`. Its text says that the work may have happened.
call_error uncertain_refusal(std::string text);

/// The encoded answer of a handler, or the reason why there is none.
using call_outcome = expected<std::string, call_error>;

/// A call as the runtime sees it. Besides messages for handlers, it carries the requests of an operator,
/// which thereby take their turn at the shard and are committed like any other call.
struct call_request {
  enum class action : std::uint8_t {
    handle,   ///< Gives the message to the actor's handler.
    inspect,  ///< Answers with the actor's encoded state_record.
    forget,   ///< Deletes the actor's state and timers.
    resend,   ///< Sends a dead letter again. `message.tag` is the key of the dead letter's record.
    discard,  ///< Deletes a dead letter. `message.tag` is the key of the dead letter's record.
    activity, ///< Answers with the actor's encoded activity_record.
    pause,    ///< With an empty key, this pauses the actors of the kind in one shard.
    resume,
    interrupt,     ///< Undoes the turn whose handler is running, and lets the actor go on without it.
    remove_timer,  ///< `message.tag` is the name of the timer.
    remove_letter, ///< `message.tag` is the key of the record of a task or a parked message.
    // In these three, `message.tag` names a log or an index.
    read_log, ///< Answers a log_read with a log_page.
    watch,    ///< Like `read_log`, but waits for some seconds if there is nothing new.
    find,     ///< Answers an index_query with found_keys. Any shard will do.
    // In these two, `message.tag` is the id of a flow.
    read_flow,  ///< Answers with the flow_record if the flow has ended, and otherwise fails with `running`.
    await_flow, ///< Like `read_flow`, but waits until its timeout while the flow is open.
  };
  letter message;
  std::string idempotency_key = {}; ///< Empty if the call has no idempotency key.
  action asks = action::handle;
  /// If this is not empty, the call fails with `state_changed` unless the actor has a stored state whose
  /// state_tag() is listed. The tag "*" stands for any stored state.
  std::vector<std::string> if_match = {};
  /// Lets `resend` send a question or a task whose actor has already got a refusal. With `remove_letter`,
  /// the actor itself gets no refusal, which would bring it back after its deletion.
  bool is_forced = false;
  /// If the call begins a flow, it ends with `running` as soon as that is committed. This flag stays in the
  /// caller's process.
  bool is_detached = false;
  /// The call comes from a webhook, whose sender repeats it for days, and until it succeeds. So its key lasts
  /// at least a week, and does not keep an error of a turn without effect.
  bool is_event = false;

  /// Whether no shard ever keeps an answer for this call, so that the call may wait without holding any.
  bool is_unnumbered() const { return asks >= action::read_log && asks <= action::await_flow; }
};

} // namespace troupe::durable

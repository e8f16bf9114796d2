// SPDX-License-Identifier: BSD-3-Clause
// The interface of a pure protocol machine (docs/concepts.md). A machine has no clock, randomness source, I/O
// or log. Time is an argument, and everything it wants done is an effect returned by poll(). Slow work (a
// signature, a synced record) is requested with a ticket. Effects that depend on it are emitted only after
// its result has come back as an input. The shell (actors/runtime/shell) empties poll() after every call;
// effects never call back into the machine.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/fifo.hpp"
#include "messages/types/peer_id.hpp"
#include "messages/types/strong.hpp"
#include "messages/types/time.hpp"

#include <concepts>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe {

// Effects that every machine may use in its variant. Each machine adds its own kinds of send and deliver.

/// Call expire(timer, now) once `after` has passed. Replaces an earlier arm of the same timer.
struct arm {
  timer_id timer;
  duration after;
};
struct cancel {
  timer_id timer;
};
/// Append the records to the promise log, in order, and sync them. Answered with persisted{ticket}.
struct persist {
  ticket id;
  std::vector<bytes> records;
};
/// Check an Ed25519 signature. Answered with verified{ticket, valid}.
struct verify {
  ticket id;
  peer_id signer;
  bytes message;
  bytes signed_by;
};
/// Sign with the node's identity key. Answered with signed_off{ticket, signature}.
struct sign {
  ticket id;
  bytes message;
};
/// Reports an error of a remote peer. `code` is from the subsystem's own error enumeration.
struct report {
  peer_id peer;
  std::uint8_t code;
};
/// A line for the log and the trace, with a constant event name.
struct note {
  enum class level : std::uint8_t { trace, debug, info, warn, error };
  level severity;
  std::string text;
};

// Inputs that answer tickets.
struct persisted {
  ticket id;
  bool stored; ///< false: storing failed, so the message that depends on the promise must not be sent
};
struct verified {
  ticket id;
  bool valid;
};
struct signed_off {
  ticket id;
  bytes signed_by;
};

/// What every machine must have, besides handle() for its inputs.
template <class M>
concept machine = requires(M m, const M c, time_point now, timer_id timer) {
  typename M::effect; // a std::variant
  { m.start(now) };
  { m.expire(timer, now) };
  { m.poll() } -> std::same_as<std::optional<typename M::effect>>;
  { c.snapshot() };
};

/// The queue behind poll(), in FIFO order.
template <class Effect>
class effect_queue {
public:
  void push(Effect effect) { queue_.push_back(std::move(effect)); }
  std::optional<Effect> poll() {
    if (queue_.empty())
      return std::nullopt;
    auto effect = std::move(queue_.front());
    queue_.pop_front();
    return effect;
  }
  bool empty() const { return queue_.empty(); }

private:
  fifo<Effect> queue_;
};

} // namespace troupe

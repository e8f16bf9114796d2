// SPDX-License-Identifier: BSD-3-Clause
// Decides when to dial one peer: at once when asked, and again after a lost connection or a failed dial, with
// capped exponential backoff and random jitter. There is one dial at a time, and no limit on attempts. The
// caller knows the addresses. Pure; used by the peer's actor, and by dial_desk if the peer id is unknown.
#pragma once

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/machine.hpp"

#include <variant>

namespace troupe::peer {

constexpr backoff_options redial_backoff{.min = std::chrono::milliseconds{200},
                                         .max = std::chrono::seconds{30},
                                         .factor = 2,
                                         .jitter_percent = 25,
                                         .healthy_after = std::chrono::seconds{10}};

/// After a failed dial, the wait is at most this long, so that a peer is found soon after a long cut. Longer
/// waits are for peers whose links keep ending, or that refuse this node.
constexpr duration unreachable_wait_max = std::chrono::seconds{4};

class dialler {
public:
  static constexpr timer_id redial_timer{11};

  struct dial {
    bool again; ///< a redial that nobody waits for
  };
  using effect = std::variant<arm, cancel, dial>;

  explicit dialler(random_stream rng, backoff_options options = redial_backoff) : wait_(options, rng) {}

  /// Connects and stays connected. If called again, skips the current backoff delay.
  void keep(time_point now);
  void forget();
  /// The first link came up, whichever side dialled.
  void linked(time_point now);
  /// The last link is gone.
  void unlinked(time_point now);
  /// The peer is banned: no dial before `until`.
  void hold(time_point until, time_point now);
  /// The peer has no room for this node: no dial before `until`, unless the user asks for one.
  void postpone(time_point until) { postponed_until_ = until; }
  /// A dial has succeeded or failed.
  void dial_ended(bool reached, time_point now, bool is_refusal = false);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

private:
  void try_now(time_point now, bool again);
  void wait(duration lasted, time_point now, duration most = duration::max());

  backoff wait_;
  bool kept_ = false;
  bool linked_ = false;
  bool dialling_ = false;
  bool waiting_ = false;
  time_point linked_at_{};
  time_point held_until_{};
  time_point postponed_until_{};
  effect_queue<effect> effects_;
};

} // namespace troupe::peer

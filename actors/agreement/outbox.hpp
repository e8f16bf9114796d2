// SPDX-License-Identifier: BSD-3-Clause
// The only way from the machines of one actor to the outside. They push effects, order signatures and set
// timers here, and the actor polls. A machine passes a callback with slow work; the outbox keeps it under a
// ticket until the result comes. Pure; used on the actor's thread. See docs/decisions/0020-one-replica.md.
#pragma once

#include "actors/agreement/effects.hpp"
#include "actors/runtime/timer_table.hpp"
#include "messages/types/trace_context.hpp"

#include <fmt/format.h>

#include <deque>
#include <functional>

namespace troupe::brb {

/// What led to a piece of work. Effects and callbacks inherit it.
struct cause {
  peer_id peer = {}; ///< is charged if the work crashes; empty: nobody
  trace_context trace = {};
};

/// Signatures in one crypto job. More would leave the other workers idle.
constexpr std::size_t job_signatures_max = 32;

class outbox {
public:
  using task = std::function<void()>;

  // ---- for machines

  time_point now() const { return now_; }
  const cause& current() const { return cause_; }
  /// Runs `work` with another cause.
  void run_for(const cause& why, const task& work);

  void push(effect what) { effects_.push_back({std::move(what), cause_}); }
  void send(const peer_id& to, packet what) { push(send_packet{to, std::move(what)}); }
  void refuse(const peer_id& from, refusal::reason why) { push(refusal{from, why}); }

  /// Whether lines below `warn` are wanted. Each packet has some, so they are only formatted if they are.
  bool verbose = true;
  template <class... Arguments>
  void log(note::level severity, fmt::format_string<Arguments...> form, Arguments&&... arguments) {
    if (verbose || severity >= note::level::warn)
      push(note{severity, fmt::format(form, std::forward<Arguments>(arguments)...)});
  }

  /// `then` is told whether all signatures are valid. Callbacks of verify() and sign() run in the order of
  /// the calls, and never within them. The caller limits how many it has outstanding.
  void verify(std::span<const signature_check> checks, std::function<void(bool valid)> then);
  void sign(const digest& message, std::function<void(const signature&)> then);

  /// A ticket for an order to the store. `then` gets the answer.
  ticket await_store(std::function<void(bool stored)> then);

  // ---- for the actor

  struct entry {
    effect what;
    cause why;
  };
  std::optional<entry> poll();

  void set_time(time_point now) { now_ = now; }
  /// Sends the signatures that were ordered since the last call to the crypto workers. Returns true if
  /// callbacks that needed none have run; then call it again.
  bool flush();
  /// Results that are unknown or repeated are ignored.
  void on_result(const crypto_result& result);
  void on_result(const persisted& result);
  /// Runs the timers that are due. `at` is from next_wake().
  void wake(time_point at);
  /// When to call wake(), unless an earlier call is planned already.
  std::optional<time_point> next_wake() { return deadlines_.wake(); }

private:
  friend class timer;

  struct crypto_callback {
    cause why;
    std::size_t checks;
    std::function<void(bool)> verified;
    std::function<void(const signature&)> signed_off;
  };
  struct job {
    ticket id;
    std::optional<crypto_job> unsent;
    std::vector<crypto_callback> callbacks = {};
    std::optional<crypto_result> result = {};
  };

  job& open_job();
  void finish_jobs();

  time_point now_{};
  cause cause_;
  std::deque<entry> effects_;
  ticket last_ticket_;
  std::deque<job> jobs_; ///< oldest first
  std::map<ticket, std::function<void(bool)>> storing_;
  std::vector<task> timers_; ///< by timer_id
  timer_table deadlines_;
};

/// A timer of a machine. The machine must live as long as the outbox is used.
class timer {
public:
  timer(outbox& out, outbox::task expired);
  timer(const timer&) = delete;
  timer& operator=(const timer&) = delete;

  /// Replaces an earlier deadline.
  void start(duration after);
  void stop();
  bool running() const { return running_; }

private:
  outbox& out_;
  timer_id id_;
  bool running_ = false;
};

} // namespace troupe::brb

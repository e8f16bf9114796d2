// SPDX-License-Identifier: BSD-3-Clause
// Keeps the recent spans of a node in memory, and makes the ids of traces. Nodes of one process may share one
// recorder. Thread-safe: each thread writes to a ring buffer of its own, which overwrites the oldest span.
#pragma once

#include "actors/runtime/trace/span.hpp"

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe {

struct trace_options {
  std::size_t spans_max = 8'192; ///< kept for each thread
  /// Of the messages without a trace, record one in so many; 0: none.
  std::uint64_t sample_every = 1'000;
  /// Record an actor that works for longer without a pause.
  duration slow = std::chrono::milliseconds{20};
};

class trace_recorder {
public:
  /// A loop of messages would otherwise be traced for ever.
  static constexpr std::uint32_t trace_spans_max = 10'000;

  /// The seed makes ids unique. `anchor` gives the date of the spans.
  trace_recorder(std::uint64_t seed, time_anchor anchor, trace_options options = {});

  /// The context of the first span of a new trace.
  trace_context new_trace();
  /// The context of a span that `parent` has caused.
  trace_context child_of(const trace_context& parent);
  /// Counts a message of that trace. Returns false if it has too many, so it must not be traced further.
  bool admit(const trace_context& of);

  void add(trace_span done);

  /// All spans with a number above `after`, in the order in which they begun. Numbers count the recorded
  /// spans from 1. Sets `last`, unless it is null, so that the next call with it continues without a gap.
  std::vector<trace_span> spans(std::uint64_t after = 0, std::uint64_t* last = nullptr) const;
  /// The spans that are `wanted`, in the same order. It is called with a lock held, so it must be quick.
  std::vector<trace_span> spans_if(const std::function<bool(const trace_span&)>& wanted) const;
  std::uint64_t recorded() const { return number_.load(std::memory_order_relaxed); }
  std::uint64_t overwritten() const { return overwritten_.load(std::memory_order_relaxed); }

  const time_anchor& anchor() const { return anchor_; }
  trace_options options() const;
  /// Takes effect at once. If `spans_max` changes, the spans recorded so far are forgotten.
  void configure(const trace_options& options);

  // ---- crashes

  using crash_hook = std::function<void()>;
  static constexpr duration crash_pause = std::chrono::minutes{1};
  /// `hook` is called after an actor has crashed, but not again within crash_pause. It runs on the thread of
  /// a supervisor, so it must not block. It ends with its owner. If there are several, only the first is
  /// called.
  void on_crash(const std::shared_ptr<const crash_hook>& hook);
  /// Supervisors call it.
  void crashed(time_point now);

private:
  struct entry {
    std::uint64_t number;
    trace_span span;
  };
  struct ring {
    mutable std::mutex guard;
    std::vector<entry> entries;
    std::size_t next = 0; // the place to write to, once the ring is full
  };
  struct budget {
    std::atomic<std::uint64_t> trace{0};
    std::atomic<std::uint32_t> spans{0};
  };

  std::uint64_t new_id();
  std::vector<trace_span> copy_if(const std::function<bool(const entry&)>& wanted) const;

  const std::uint64_t seed_;
  const time_anchor anchor_;
  std::atomic<std::size_t> spans_max_;
  std::atomic<std::uint64_t> sample_every_;
  std::atomic<duration> slow_;
  std::atomic<std::uint64_t> ids_{0};
  std::atomic<std::uint64_t> number_{0};
  std::atomic<std::uint64_t> overwritten_{0};
  std::array<ring, 16> rings_; // more threads than rings share them
  std::array<budget, 256> budgets_;
  std::mutex hooks_guard_;
  std::vector<std::weak_ptr<const crash_hook>> hooks_;
  time_point quiet_until_ = time_point::min();
};

} // namespace troupe

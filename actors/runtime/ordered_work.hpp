// SPDX-License-Identifier: BSD-3-Clause
// Lets an actor compute on background threads, so that it keeps no thread of the scheduler from other actors
// (docs/decisions/0038-hashing-in-the-background.md). The process has up to four of these threads, from the
// first job until the last ordered_work that had one is gone. Only its owner may call an ordered_work.
#pragma once

#include "actors/runtime/node_context.hpp"
#include "messages/types/fifo.hpp"

#include <algorithm>
#include <functional>
#include <memory>

namespace troupe {

/// Decides whether a thread lets others go first. It gives away three quarters of its time at most.
class courtesy {
public:
  static constexpr duration lead_max =
    std::chrono::milliseconds{30}; ///< by which others may exceed their share

  void worked(duration time) { lead_ = std::max(lead_ - 3 * time, duration{}); }
  void waited(duration time) { lead_ += std::min(time, lead_max); }
  bool gives_way() const { return lead_ < lead_max; }

private:
  duration lead_{};
};

class ordered_work {
public:
  static constexpr std::size_t jobs_max = 4'096;
  using step = std::function<void()>;
  /// Computes for about 0.1 ms, and returns whether there is more. In between, other threads get the core.
  using slices = std::function<bool()>;

  /// `wake` is called on any thread, but never after the destructor. It must make the owner call go_on().
  /// If it is null, or no thread can start, add() does everything at once.
  ordered_work(step wake, std::shared_ptr<const node_clock> clock);
  ~ordered_work();
  ordered_work(const ordered_work&) = delete;
  ordered_work& operator=(const ordered_work&) = delete;

  /// `work` may be null. It can outlive the owner, so it must own its data, and hold nothing of a node.
  /// `then` runs on the owner, after `work` and after the `then` of all earlier jobs.
  /// Returns false, and does nothing, if there are jobs_max jobs.
  bool add(slices work, step then);
  /// Completes the jobs whose turn it is. Throws what their work has thrown.
  void go_on();
  std::size_t size() const { return jobs_.size(); }

private:
  class threads;
  struct bell;
  struct task;
  struct job {
    std::shared_ptr<task> work;
    step then;
  };

  std::shared_ptr<threads> threads_;
  std::shared_ptr<bell> bell_;
  fifo<job> jobs_;
};

} // namespace troupe

// SPDX-License-Identifier: BSD-3-Clause
// The tasks of the laboratory's own thread, ordered by time and then by when they were added. Times count
// from the start of the run.
#pragma once

#include "tools/lab/run/drawn_time.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace troupe::lab {

class agenda {
public:
  using task = std::function<void()>;
  using timed_task = std::function<void(duration when)>;

  void at(duration when, task what) {
    at(due_time{when}, [work = std::move(what)](duration) { work(); });
  }
  void at(const due_time& due, timed_task work) { tasks_.emplace(due.when, entry{due, std::move(work)}); }
  /// Draws all drawn times again. Their distribution has no memory, so the time already waited does not
  /// count.
  void redraw(duration now, random_stream rng) {
    for (auto& [when, planned] : std::exchange(tasks_, {})) {
      const auto& due = planned.due;
      at(due.mean > duration{0} ? drawn_after(std::max(due.from, now), rng, due.mean) : due,
         std::move(planned.work));
    }
  }
  std::optional<duration> next() const {
    return tasks_.empty() ? std::nullopt : std::optional{tasks_.begin()->first};
  }
  /// Removes and returns the first task if it is due.
  std::optional<task> take(duration now) {
    if (tasks_.empty() || tasks_.begin()->first > now)
      return std::nullopt;
    return [first = std::move(tasks_.extract(tasks_.begin()).mapped())] { first.work(first.due.when); };
  }
  void clear() { tasks_.clear(); }

private:
  struct entry {
    due_time due;
    timed_task work;
  };
  std::multimap<duration, entry> tasks_; // equal times keep their order
};

} // namespace troupe::lab

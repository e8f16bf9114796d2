// SPDX-License-Identifier: BSD-3-Clause
// The store of a worker with its lock, and the counters that the store's actor keeps for the metrics.
#pragma once

#include "actors/durable/store/job_queue.hpp"
#include "actors/runtime/histogram.hpp"

#include <deque>
#include <mutex>

namespace troupe::durable {

struct guarded_store {
  struct further_writer {
    std::mutex guard;
    std::unique_ptr<actor_store> records;
    std::timed_mutex has_group; ///< Held from taking a group until the end of its commit.
  };

  guarded_store(std::shared_ptr<actor_store> opened, std::size_t writers) : records(std::move(opened)) {
    for (std::size_t number = 1; number < writers; ++number)
      if (auto writer = records->open_writer(number))
        further.emplace_back().records = std::move(writer);
  }

  /// Hold this lock for each use of `records`. A store is for one thread at a time, but a killed run of the
  /// store's actor may still be in a commit when the next run starts, and snapshots have their own thread.
  std::mutex guard;
  const std::shared_ptr<actor_store> records;
  std::deque<further_writer> further;
  job_queue jobs;

  // The counters need no lock, so metrics can be read while a commit hangs.
  histogram commit_seconds{{0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5}};
  histogram commit_records{{1, 4, 16, 64, 256, 1024, 4096, 16384}};
  std::atomic<std::uint64_t> failed_commits{0};
};

} // namespace troupe::durable

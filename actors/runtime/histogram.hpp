// SPDX-License-Identifier: BSD-3-Clause
// Counts measurements by their size, for a metric. Thread-safe.
#pragma once

#include "actors/runtime/metric.hpp"
#include "actors/runtime/per_thread.hpp"
#include "messages/types/assert.hpp"

#include <algorithm>
#include <atomic>
#include <limits>

namespace troupe {

class histogram {
public:
  static constexpr std::size_t bounds_max = 15;

  /// The upper ends of the buckets, ascending. One for all larger values is added.
  explicit histogram(std::vector<double> bounds) : bounds_(std::move(bounds)) {
    TROUPE_ASSERT(bounds_.size() <= bounds_max);
  }

  void add(double value) {
    const auto bucket = std::ranges::lower_bound(bounds_, value) - bounds_.begin();
    auto& local = totals_.local();
    local.counts[static_cast<std::size_t>(bucket)].fetch_add(1, std::memory_order_relaxed);
    local.sum.fetch_add(value, std::memory_order_relaxed);
  }

  metric as_metric(std::string name, std::string help) const {
    metric all{
      std::move(name), std::move(help), metric::kind::histogram, {}, totals_.sum([](const totals& each) {
        return each.sum.load();
      })};
    std::uint64_t count = 0;
    for (std::size_t i = 0; i <= bounds_.size(); ++i)
      all.buckets.emplace_back(i < bounds_.size() ? bounds_[i] : std::numeric_limits<double>::infinity(),
                               count +=
                               totals_.sum([i](const totals& each) { return each.counts[i].load(); }));
    return all;
  }

private:
  struct totals {
    std::array<std::atomic<std::uint64_t>, bounds_max + 1> counts;
    std::atomic<double> sum;
  };

  std::vector<double> bounds_;
  per_thread<totals> totals_;
};

} // namespace troupe

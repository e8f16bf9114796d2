// SPDX-License-Identifier: BSD-3-Clause
// Counts measurements by their size, for a metric. Thread-safe.
#pragma once

#include "actors/runtime/metric.hpp"

#include <algorithm>
#include <atomic>
#include <limits>

namespace troupe {

class histogram {
public:
  /// The upper ends of the buckets, ascending. One for all larger values is added.
  explicit histogram(std::vector<double> bounds) : bounds_(std::move(bounds)), counts_(bounds_.size() + 1) {}

  void add(double value) {
    const auto bucket = std::ranges::lower_bound(bounds_, value) - bounds_.begin();
    counts_[static_cast<std::size_t>(bucket)].fetch_add(1, std::memory_order_relaxed);
    sum_.fetch_add(value, std::memory_order_relaxed);
  }

  metric as_metric(std::string name, std::string help) const {
    metric all{std::move(name), std::move(help), metric::kind::histogram, {}, sum_};
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < counts_.size(); ++i)
      all.buckets.emplace_back(i < bounds_.size() ? bounds_[i] : std::numeric_limits<double>::infinity(),
                               count += counts_[i]);
    return all;
  }

private:
  std::vector<double> bounds_;
  std::vector<std::atomic<std::uint64_t>> counts_;
  std::atomic<double> sum_{0};
};

} // namespace troupe

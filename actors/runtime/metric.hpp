// SPDX-License-Identifier: BSD-3-Clause
// A metric for `/metrics`, in the terms of Prometheus.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace troupe {

struct metric {
  enum class kind : unsigned char { counter, gauge, histogram };
  std::string name; ///< such as "troupe_links_open"; those of a service without the prefix "troupe_NAME_"
  std::string help;
  kind what = kind::gauge;
  std::vector<std::pair<std::string, std::string>> labels;
  double value = 0; ///< of a histogram: the sum of its measurements
  /// Of a histogram: upper ends, ascending up to infinity, with how many measurements were not above each.
  std::vector<std::pair<double, std::uint64_t>> buckets = {};
};

inline metric counter(std::string name, std::string help, std::uint64_t value,
                      std::vector<std::pair<std::string, std::string>> labels = {}) {
  return {std::move(name), std::move(help), metric::kind::counter, std::move(labels),
          static_cast<double>(value)};
}

inline metric gauge(std::string name, std::string help, std::uint64_t value) {
  return {std::move(name), std::move(help), metric::kind::gauge, {}, static_cast<double>(value)};
}

} // namespace troupe

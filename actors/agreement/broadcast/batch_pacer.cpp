// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/batch_pacer.hpp"

#include <algorithm>

namespace troupe::brb {

void batch_pacer::add_sample(duration latency, time_point now) {
  if (now >= period_end_) {
    shortest_before_ = shortest_;
    shortest_ = duration::max();
    period_end_ = now + shortest_latency_period;
  }
  shortest_ = std::min(shortest_, latency);
  base_ = std::min(shortest_, shortest_before_);
  const auto most = (latency_ratio_max - 1) * base_; // it falls with the first good sample after an outage
  queueing_ = std::min(queueing_ + (std::min(latency - base_, most) - queueing_) / 8, most);
}

duration batch_pacer::interval(std::size_t sources) const {
  const auto spread = base_ / duration::rep{pipeline_max / 2}; // so that a long round trip leaves no gaps
  return std::min(std::max(queueing_ * static_cast<duration::rep>(sources), spread), interval_max);
}

} // namespace troupe::brb

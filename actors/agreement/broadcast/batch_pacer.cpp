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
  queueing_ += (std::min(latency, latency_ratio_max * base_) - base_ - queueing_) / 8;
}

duration batch_pacer::interval(std::size_t sources) const {
  // The second term spreads the pipeline over a round trip, so that a long one leaves no gaps.
  return std::max(queueing_ * static_cast<duration::rep>(sources), base_ / duration::rep{pipeline_max / 2});
}

} // namespace troupe::brb

// SPDX-License-Identifier: BSD-3-Clause
// Decides how far apart a source starts broadcasts that are not full. Each costs as many signatures as a full
// one, so too many of them use up the CPU and all become slow. The pacer sees that in the latency of our own
// broadcasts: what exceeds the shortest recent one is time spent in queues, as in TCP Vegas. The interval
// grows with that time. Pure; owned by `operations`. See docs/protocols/brb.md, Batches.
#pragma once

#include "messages/types/time.hpp"

#include <cstddef>

namespace troupe::brb {

constexpr std::size_t pipeline_max = 8; ///< slots that a source has under way at once
/// A latency counts as the shortest for one to two of these periods, as the network may become slower.
constexpr duration shortest_latency_period = std::chrono::seconds{10};
/// A partition or a pause says nothing about the CPU, so samples are capped at this multiple of the
/// shortest latency.
constexpr duration::rep latency_ratio_max = 4;
constexpr duration interval_max = std::chrono::milliseconds{250}; ///< as all samples may be of outages

class batch_pacer {
public:
  /// A broadcast of ours took this long from its start to its delivery here.
  void add_sample(duration latency, time_point now);

  /// The least time between two of our broadcasts, if this many sources share the CPU.
  duration interval(std::size_t sources) const;

private:
  duration base_{};     ///< the latency without queues
  duration queueing_{}; ///< moving average
  duration shortest_ = duration::max();
  duration shortest_before_ = duration::max();
  time_point period_end_{};
};

} // namespace troupe::brb

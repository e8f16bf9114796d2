// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/clocks.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace troupe::trace {
namespace {

constexpr duration travel_min = std::chrono::microseconds{1}; // so that a cause is also shown first
constexpr int clock_rounds_max = 64; // each covers at least one more hop; contradictions would never settle

/// For the clocks of a sender and a receiver: how far the second can be ahead of the first, at most.
using clock_leads = std::map<std::pair<std::size_t, std::size_t>, duration>;

clock_leads leads_in(const std::vector<clocked_steps>& clocks) {
  std::map<std::uint64_t, std::pair<std::size_t, time_point>> beginnings;
  for (std::size_t clock = 0; clock < clocks.size(); ++clock)
    for (const auto& span : clocks[clock].spans)
      beginnings.try_emplace(span.context.span, clock, span.begun);
  clock_leads leads;
  for (std::size_t receiver = 0; receiver < clocks.size(); ++receiver)
    for (const auto& span : clocks[receiver].spans) {
      const auto cause = beginnings.find(span.parent);
      if (cause == beginnings.end() || cause->second.first == receiver)
        continue;
      const auto [sender, begun] = cause->second;
      auto& lead = leads.try_emplace({sender, receiver}, duration::max()).first->second;
      lead = std::min(lead, span.queued - begun - travel_min);
    }
  return leads;
}

} // namespace

void align_clocks(std::vector<clocked_steps>& clocks) {
  const auto leads = leads_in(clocks);
  bool has_changed = false;
  const auto set = [&](duration& offset, duration value) {
    has_changed |= std::exchange(offset, value) != value;
  };
  const auto settle = [&](const auto& adjust) {
    for (int round = 0; round == 0 || (std::exchange(has_changed, false) && round < clock_rounds_max);
         ++round)
      for (const auto& [ends, lead] : leads)
        adjust(clocks[ends.first], clocks[ends.second], lead);
  };
  settle([&](clocked_steps& sender, clocked_steps& receiver, duration lead) {
    set(receiver.range.most, std::clamp(sender.range.most + lead, receiver.range.least, receiver.range.most));
    set(sender.range.least, std::clamp(receiver.range.least - lead, sender.range.least, sender.range.most));
  });
  for (auto& clock : clocks)
    clock.ahead = clock.range.likely();
  // Each of these choices is possible, but perhaps not all of them together.
  settle([&](const clocked_steps& sender, clocked_steps& receiver, duration lead) {
    set(receiver.ahead, std::clamp(sender.ahead + lead, receiver.range.least, receiver.ahead));
  });
  for (auto& clock : clocks)
    for (auto& span : clock.spans)
      for (auto* time : {&span.queued, &span.begun, &span.ended})
        *time = std::clamp(*time - clock.ahead, time_point{}, latest_date);
}

} // namespace troupe::trace

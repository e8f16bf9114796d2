// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/explorer.hpp"

#include <algorithm>

namespace troupe::lab {

std::vector<branch_order> explorer::next_round() {
  const auto seeds = std::min<std::uint64_t>(seeds_per_round, seeds_ - seeds_played_);
  std::vector<branch_order> round;
  while (round.size() < seeds_per_round && branches_ < seeds_played_) {
    auto* const next = least_visited();
    if (!next)
      break;
    round.push_back(next->starts[next->branches++ % next->starts.size()]);
    round.back().path.back().seed = ++branches_;
  }
  for (std::uint64_t i = 0; i < seeds; ++i)
    round.push_back({first_seed_ + seeds_played_++, {}});
  return round;
}

explorer::goal* explorer::least_visited() {
  // Most seeds get to a common mark by themselves, so branches from there add little.
  constexpr std::uint64_t seeds_per_common_branch = 8;
  const bool takes_common = branches_ * seeds_per_common_branch < seeds_played_;
  goal* least = nullptr;
  for (auto& [marks, each] : goals_)
    if ((!least || each.arrivals + each.branches < least->arrivals + least->branches) &&
        (takes_common || std::ranges::all_of(marks, [this](const auto& mark) { return is_rare(mark); })))
      least = &each;
  return least;
}

bool explorer::is_rare(const std::string& mark) const {
  const auto counted = seeds_with_.find(mark);
  return counted == seeds_with_.end() || 4 * counted->second <= seeds_played_;
}

void explorer::learn(const std::vector<branch_order>& round, const std::vector<branch_outcome>& outcomes) {
  for (std::size_t i = 0; i < round.size(); ++i)
    for (const auto& mark : outcomes[i].marks)
      if (round[i].path.empty() && (seeds_with_.size() < goals_max || seeds_with_.contains(mark.name)))
        ++seeds_with_[mark.name];
  for (std::size_t i = 0; i < round.size(); ++i) {
    if (!outcomes[i].failure.empty())
      continue; // its branches would find the same failure again
    const auto& [seed, path] = round[i];
    mark_names rare;
    for (const auto& [name, event] : outcomes[i].marks) {
      if (is_rare(name))
        rare.insert(name);
      else if (!rare.empty())
        continue;
      if (path.empty() || event > path.back().event)
        arrive(rare.empty() ? mark_names{name} : rare, {seed, branched(path, {event, 0})});
    }
  }
}

void explorer::arrive(const mark_names& marks, branch_order start) {
  if (goals_.size() == goals_max && !goals_.contains(marks))
    return;
  auto& reached = goals_[marks];
  ++reached.arrivals;
  if (reached.starts.size() == starts_max)
    reached.starts.erase(reached.starts.begin());
  reached.starts.push_back(std::move(start));
}

} // namespace troupe::lab

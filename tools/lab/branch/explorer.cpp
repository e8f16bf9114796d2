// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/explorer.hpp"

#include <algorithm>

namespace troupe::lab {

std::vector<branch_order> explorer::next_round() {
  const auto seeds = std::min<std::uint64_t>(seeds_per_round, seeds_ - seeds_played_);
  std::vector<branch_order> round;
  while (round.size() < branches_per_round && branches_ < seeds_played_) {
    auto* const next = most_promising();
    if (!next)
      break;
    round.push_back(next->starts[next->branches++ % next->starts.size()]);
    round.back().path.back().seed = ++branches_;
  }
  for (std::uint64_t i = 0; i < seeds; ++i)
    round.push_back({first_seed_ + seeds_played_++, {}});
  return round;
}

explorer::goal* explorer::most_promising() {
  // The more seeds get to a goal by themselves, the less a branch from there adds.
  constexpr double seeds_per_common_branch = 32;
  goal* best = nullptr;
  auto least_effort = static_cast<double>(seeds_played_) / seeds_per_common_branch;
  for (auto& [marks, candidate] : goals_) {
    double rarest = 1;
    for (const auto& mark : marks)
      rarest = std::min(rarest, share_with(mark));
    if (const auto effort = static_cast<double>(candidate.branches) * rarest; effort < least_effort) {
      least_effort = effort;
      best = &candidate;
    }
  }
  return best;
}

double explorer::share_with(const std::string& mark) const {
  const auto counted = seeds_with_.find(mark);
  return static_cast<double>(counted == seeds_with_.end() ? 1 : counted->second) /
         static_cast<double>(std::max<std::uint64_t>(seeds_played_, 1));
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
      if (share_with(name) <= rare_share)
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
  if (reached.starts.size() == starts_max)
    reached.starts.erase(reached.starts.begin());
  reached.starts.push_back(std::move(start));
}

} // namespace troupe::lab

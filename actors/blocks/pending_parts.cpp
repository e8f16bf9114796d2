// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/pending_parts.hpp"

#include <algorithm>

namespace troupe::blocks {

void pending_parts::set(std::uint32_t number, state to) {
  auto& now = parts_[number].now;
  stored_ = stored_ + (to == state::stored ? 1 : 0) - (now == state::stored ? 1 : 0);
  now = to;
  begin_ = std::min(begin_, number);
  skip_unneeded();
}

void pending_parts::want(part_ranges ranges) {
  wanted_ = std::move(ranges);
  begin_ = size();
  for (const auto& range : wanted_)
    begin_ = std::min(begin_, range.first);
  skip_unneeded();
}

void pending_parts::skip_unneeded() {
  while (begin_ < size() && (parts_[begin_].now == state::stored || !contains(wanted_, begin_)))
    ++begin_;
}

std::optional<std::uint32_t> pending_parts::choose(const std::vector<bool>& has,
                                                   std::optional<std::uint32_t> first,
                                                   const std::function<bool(std::uint32_t)>& accepts,
                                                   std::uint32_t from) {
  const auto fits = [&](std::uint32_t number) {
    return parts_[number].now == state::missing && has[number] && contains(wanted_, number) &&
           (!accepts || accepts(number));
  };
  if (first && *first < size() && fits(*first))
    return first;
  std::vector<std::uint32_t> rarest;
  from = std::max(from, begin_);
  while (from < size() && parts_[from].now == state::stored)
    ++from;
  const auto end = std::min<std::uint64_t>(std::uint64_t{from} + ahead_max, size());
  for (auto i = from; i < end; ++i) {
    if (!fits(i))
      continue;
    if (!rarest.empty() && parts_[i].holders > parts_[rarest.front()].holders)
      continue;
    if (!rarest.empty() && parts_[i].holders < parts_[rarest.front()].holders)
      rarest.clear();
    rarest.push_back(i);
  }
  if (rarest.empty())
    return std::nullopt;
  return rarest[rng_.below(rarest.size())];
}

} // namespace troupe::blocks

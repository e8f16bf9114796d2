// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/segment_usage.hpp"

#include <algorithm>

namespace troupe::store {
namespace {

constexpr std::uint64_t records_share = 8;   // records seldom take more than an eighth of a segment
constexpr std::uint64_t smallest_share = 16; // of a full segment; freeing less is not worth its syncs

} // namespace

void segment_usage::add(const value_index::value& one) {
  if (one.at.segment == 0)
    return;
  segments_[one.at.segment].used += one.size;
  used_ += one.size;
  ++values_;
}

void segment_usage::remove(const value_index::value& one) {
  if (one.at.segment == 0)
    return;
  auto& in = segments_[one.at.segment];
  in.used -= one.size;
  set_deleted(in, in.deleted + one.size);
  used_ -= one.size;
  --values_;
}

void segment_usage::add_copy(std::uint32_t segment, std::uint64_t size) {
  segments_[segment].records += size;
  segments_[segment].looked_at = segment;
}

void segment_usage::put_off(std::uint32_t segment, const value_log& in) {
  auto& counted = segments_[segment];
  counted.records = std::max<std::uint64_t>(in.size_of(segment), in.segment_size());
  counted.looked_at = in.end().segment;
  set_deleted(counted, 0);
}

void segment_usage::erase(std::uint32_t segment) {
  set_deleted(segments_[segment], 0);
  segments_.erase(segment);
}

void segment_usage::estimate_deleted(const value_log& in) {
  for (const auto segment : in.segments())
    segments_.try_emplace(segment);
  for (auto& [segment, counted] : segments_) {
    const auto size = in.size_of(segment);
    const auto unused = size - std::min(size, counted.used + value_log::empty_size);
    set_deleted(counted, unused >= size / records_share ? unused : std::min(unused, counted.deleted));
  }
}

std::vector<std::uint32_t> segment_usage::worth_freeing(const value_log& in, choice which) const {
  const auto last = in.end().segment;
  const std::uint64_t needed_max = which == choice::quarter_unused ? 3 : 2; // quarters
  const auto size_min =
    which == choice::any_deleted ? value_log::empty_size + 1 : in.segment_size() / smallest_share;
  std::vector<std::pair<std::uint64_t, std::uint32_t>> found;
  for (const auto one : in.segments()) {
    const auto counted = of(one);
    // A segment that was ended early counts as a full one, so that small ones are joined.
    const auto size = std::max<std::uint64_t>(in.size_of(one), one == last ? 0 : in.segment_size());
    // Records that were copied lately count as needed. Otherwise, a segment with nothing but records would be
    // copied again and again. They are looked at again when all segments after them are new.
    const bool is_recent = last - counted.looked_at <= in.segments().size();
    const auto needed = counted.used + (is_recent ? counted.records : 0);
    const bool is_sparse = needed * 4 <= size * needed_max && size >= size_min;
    if (is_sparse || (which == choice::any_deleted && counted.deleted > 0))
      found.emplace_back(needed, one);
  }
  std::ranges::sort(found);
  std::vector<std::uint32_t> made;
  for (const auto& [needed, one] : found)
    made.push_back(one);
  return made;
}

bool segment_usage::adds_up() const {
  counts sum;
  for (const auto& [segment, counted] : segments_) {
    sum.used += counted.used;
    sum.deleted += counted.deleted;
  }
  return sum.used == used_ && sum.deleted == deleted_;
}

segment_usage::counts segment_usage::of(std::uint32_t segment) const {
  const auto found = segments_.find(segment);
  return found == segments_.end() ? counts{} : found->second;
}

void segment_usage::set_deleted(counts& in, std::uint64_t size) {
  deleted_ = deleted_ - in.deleted + size;
  in.deleted = size;
}

} // namespace troupe::store

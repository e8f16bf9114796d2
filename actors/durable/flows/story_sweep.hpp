// SPDX-License-Identifier: BSD-3-Clause
// Erases the stories of ended flows when they have expired (docs/protocols/durable.md, "Flows"). Like the
// key_sweep, it reads through all of them from time to time, one page with each job. Pure.
#pragma once

#include "actors/durable/shard/key_sweep.hpp"

namespace troupe::durable {

class story_sweep {
public:
  /// `pause` is the least time until the next sweep.
  explicit story_sweep(std::chrono::milliseconds pause)
    : pause_ms_(static_cast<std::uint64_t>(pause.count())) {}

  const key_range& next_page() const { return rest_; }
  /// The shard must name the stories that it writes meanwhile, as the sweep may have passed their places.
  void keep(std::uint64_t expiry_ms) { first_expiry_ms_ = std::min(first_expiry_ms_, expiry_ms); }

  /// Returns false after the last page, when `head` has the time of the next sweep.
  bool take_page(const record_page& page, const shard_clock& clock, record_cache<kept_answers>& cache,
                 head_record& head, store_job& next) {
    for (const auto& [key, value] : page.records) {
      const auto kept = decode<answers_record>(value);
      if (const auto* const cached = cache.entries().find(key);
          !kept || (cached != nullptr && cached->is_dirty))
        continue;
      if (const auto expiry_ms = clock.expiry_of(*kept); expiry_ms > clock.time_ms()) {
        keep(expiry_ms);
      } else {
        next.commit.changes[key] = std::nullopt;
        cache.note_erased(key);
      }
    }
    rest_.from = page.next;
    if (rest_.from != rest_.until)
      return true;
    head.story_sweep_at_ms =
      first_expiry_ms_ == UINT64_MAX ? 0 : std::max(first_expiry_ms_, clock.time_ms() + pause_ms_);
    return false;
  }

private:
  /// Pages are small, as the calls of the shard wait for each.
  static constexpr std::size_t page_bytes = 64U << 10U;

  key_range rest_ = range_of({story_prefix}, page_bytes);
  std::uint64_t pause_ms_;
  std::uint64_t first_expiry_ms_ = UINT64_MAX;
};

} // namespace troupe::durable

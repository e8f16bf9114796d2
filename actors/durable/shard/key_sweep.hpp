// SPDX-License-Identifier: BSD-3-Clause
// Erases the idempotency keys of a shard that have expired (docs/protocols/durable.md, "Repeated calls"). A
// timer for each key would double what a call writes, and what the store holds. So the shard reads through
// all its keys from time to time, one page with each job. A key that has expired counts as absent even before
// that. On its way, a sweep builds the shard's next key_filter. Pure.
#pragma once

#include "actors/durable/shard/key_filter.hpp"
#include "actors/durable/shard/shard_clock.hpp"
#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {

struct kept_answers : answers_record {
  using stored = answers_record;
};

class key_sweep {
public:
  /// `pause` is the least time until the next sweep.
  key_sweep(std::chrono::milliseconds pause, std::uint64_t keys)
    : pause_ms_(static_cast<std::uint64_t>(pause.count())), seen_(keys) {}

  const key_range& next_page() const { return rest_; }
  /// The shard must add the keys that it writes meanwhile, as the sweep may have passed their places.
  key_filter& seen() { return seen_; }
  /// How many of the records are missing in the head's count: sessions, and the keys of the release 0.3.0.
  std::uint64_t uncounted() const { return uncounted_; }

  /// Returns false after the last page, when `head` has the time of the next sweep.
  bool take_page(const record_page& page, const shard_clock& clock, record_cache<kept_answers>& cache,
                 head_record& head, store_job& next) {
    for (const auto& [key, value] : page.records) {
      seen_.add(key);
      const auto kept = decode<answers_record>(value);
      uncounted_ += kept && kept->is_counted_key ? 0U : 1U;
      const auto* const cached = cache.entries().find(key);
      // A key that was used again since the page was read has a newer record.
      if (!kept || !kept->is_counted_key || (cached != nullptr && cached->is_dirty))
        continue;
      if (const auto expiry_ms = clock.expiry_of(*kept); expiry_ms > clock.time_ms()) {
        first_expiry_ms_ = first_expiry_ms_ == 0 ? expiry_ms : std::min(first_expiry_ms_, expiry_ms);
        continue;
      }
      next.commit.changes[key] = std::nullopt;
      cache.note_erased(key);
      head.keys -= std::min<std::uint64_t>(head.keys, 1);
    }
    rest_.from = page.next;
    if (rest_.from != rest_.until)
      return true;
    head.sweep_at_ms = std::max(first_expiry_ms_, clock.time_ms() + pause_ms_);
    return false;
  }

private:
  /// Pages are small, as the calls of the shard wait for each.
  static constexpr std::size_t page_bytes = 16U << 10U;

  key_range rest_ = range_of({answers_prefix}, page_bytes);
  std::uint64_t pause_ms_;
  key_filter seen_;
  std::uint64_t uncounted_ = 0;
  std::uint64_t first_expiry_ms_ = 0; // 0 until a key is found that has not expired.
};

} // namespace troupe::durable

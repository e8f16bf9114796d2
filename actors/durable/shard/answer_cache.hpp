// SPDX-License-Identifier: BSD-3-Clause
// The answers that a shard keeps: for sessions, for idempotency keys, and as the stories of flows. It knows
// which keys need no load, and erases what has expired. Part of shard_data. Pure.
#pragma once

#include "actors/durable/flows/story_sweep.hpp"

namespace troupe::durable {

class answer_cache : public record_cache<kept_answers> {
public:
  static bool owns(const std::string& key) {
    return key.front() == answers_prefix || key.front() == story_prefix;
  }

  entry* find(const std::string& key, store_job& next, time_point now);
  void take_loaded(const std::string& key, const std::optional<std::string>& value);
  /// Adds the changes and the next page of a sweep to the job.
  void write(store_job& next);

  /// Adds an answer to a record, and gives the record a new expiry.
  void add(const std::string& key, entry& kept, std::uint64_t number, call_outcome outcome,
           std::uint64_t expires_ms, const shard_clock& clock);
  void put_story(const std::string& key, std::string story, std::uint64_t expires_ms,
                 const shard_clock& clock, head_record& head);

  void begin_sweep(std::chrono::milliseconds pause, const head_record& head) {
    sweep_.emplace(pause, head.keys + uncounted_keys_);
  }
  void begin_story_sweep(std::chrono::milliseconds pause) { story_sweep_.emplace(pause); }
  bool is_sweeping() const { return sweep_ || story_sweep_; }
  /// Whether the loads that a new key_filter would have saved have cost as much as the sweep that builds it.
  bool wants_key_filter(const head_record& head) const {
    const auto keys = head.keys + uncounted_keys_;
    return keys <= key_filter::keys_max && vain_loads_ > 2 + keys / 8;
  }
  /// Takes the page of a sweep. Returns whether `head` has changed.
  bool take_page(const std::string& from, const record_page& page, const shard_clock& clock,
                 head_record& head, store_job& next);

private:
  std::optional<key_sweep> sweep_;
  std::optional<story_sweep> story_sweep_;
  std::optional<key_filter> stored_keys_; // Empty until the first sweep has ended.
  std::uint64_t vain_loads_ = 0;     // The loads of answers since the last sweep that have found nothing.
  std::uint64_t uncounted_keys_ = 0; // As of the last sweep.
};

} // namespace troupe::durable

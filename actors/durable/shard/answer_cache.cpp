// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/answer_cache.hpp"

namespace troupe::durable {

answer_cache::entry* answer_cache::find(const std::string& key, store_job& next, time_point now) {
  if (stored_keys_ && key.front() == answers_prefix && !entries().contains(key) &&
      !stored_keys_->may_contain(key))
    overwrite(key);
  return record_cache::find(key, next, now);
}

void answer_cache::take_loaded(const std::string& key, const std::optional<std::string>& value) {
  record_cache::take_loaded(key, value);
  vain_loads_ += !value && key.front() == answers_prefix ? 1U : 0U;
}

void answer_cache::write(store_job& next) {
  record_cache::write(next.commit.changes);
  // The filters need each written key, or a repeat would run again once the cache has dropped its answer.
  for (const auto& [key, value] : next.commit.changes) {
    if (stored_keys_ && key.front() == answers_prefix)
      stored_keys_->add(key);
    if (sweep_ && key.front() == answers_prefix)
      sweep_->seen().add(key);
    if (!value && key.front() == story_prefix) // It may have been garbage.
      note_erased(key);
  }
  if (sweep_)
    next.scans.push_back(sweep_->next_page());
  if (story_sweep_)
    next.scans.push_back(story_sweep_->next_page());
}

void answer_cache::add(const std::string& key, entry& kept, std::uint64_t number, call_outcome outcome,
                       std::uint64_t expires_ms, const shard_clock& clock) {
  kept.record.expires_ms = expires_ms;
  kept.record.unobserved_ms = clock.unobserved_ms();
  kept.record.answers.emplace(number, std::move(outcome));
  mark_changed(key, kept);
}

void answer_cache::put_story(const std::string& key, std::string story, std::uint64_t expires_ms,
                             const shard_clock& clock, head_record& head) {
  auto& kept = overwrite(key);
  kept.record.fingerprint.bytes.resize(message_hashes::stored_size);
  kept.record.is_counted_key = true; // for the short encoding
  add(key, kept, 0, std::move(story), expires_ms, clock);
  head.story_sweep_at_ms =
    head.story_sweep_at_ms == 0 ? expires_ms : std::min(head.story_sweep_at_ms, expires_ms);
  if (story_sweep_)
    story_sweep_->keep(expires_ms);
}

bool answer_cache::take_page(const std::string& from, const record_page& page, const shard_clock& clock,
                             head_record& head, store_job& next) {
  const auto keys_before = head.keys;
  if (from.front() == story_prefix) {
    if (!story_sweep_ || from != story_sweep_->next_page().from) // The page is garbage.
      return false;
    if (!story_sweep_->take_page(page, clock, *this, head, next))
      story_sweep_.reset();
  } else if (!sweep_->take_page(page, clock, *this, head, next)) {
    stored_keys_ = std::move(sweep_->seen());
    uncounted_keys_ = sweep_->uncounted();
    sweep_.reset();
    vain_loads_ = 0;
  }
  return !is_sweeping() || head.keys != keys_before;
}

} // namespace troupe::durable

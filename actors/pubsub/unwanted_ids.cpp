// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/unwanted_ids.hpp"

#include <algorithm>

namespace troupe::pubsub {

void unwanted_ids::reset(random_stream rng) {
  const std::scoped_lock lock{guard_};
  rng.fill(hash_key_);
  by_heartbeat_.clear();
  heartbeats_ = 0;
  has_any_ = false;
}

void unwanted_ids::keep_for(std::size_t heartbeats) {
  const std::scoped_lock lock{guard_};
  heartbeats_ = std::max(heartbeats_, heartbeats);
}

void unwanted_ids::add(std::span<const byte_view> ids) {
  std::vector<std::uint64_t> keys(ids.size()); // made first, as topics wait for the lock
  std::ranges::transform(ids, keys.begin(), [this](byte_view id) { return key_of(id); });
  const std::scoped_lock lock{guard_};
  if (heartbeats_ == 0)
    return;
  if (!has_any_.exchange(true))
    by_heartbeat_.emplace_back();
  by_heartbeat_.back().insert(keys.begin(), keys.end());
}

void unwanted_ids::shift() {
  const std::scoped_lock lock{guard_};
  if (!has_any_)
    return;
  by_heartbeat_.emplace_back();
  while (!by_heartbeat_.empty() && (by_heartbeat_.size() > heartbeats_ || by_heartbeat_.front().empty()))
    by_heartbeat_.erase(by_heartbeat_.begin());
  has_any_ = !by_heartbeat_.empty();
}

bool unwanted_ids::contains(byte_view id, std::size_t heartbeats) const {
  if (!has_any_)
    return false;
  const std::scoped_lock lock{guard_};
  return std::ranges::any_of(std::span{by_heartbeat_}.last(std::min(heartbeats, by_heartbeat_.size())),
                             [key = key_of(id)](const auto& keys) { return keys.contains(key); });
}

std::uint64_t unwanted_ids::key_of(byte_view id) const {
  const received_id parsed{id};
  return short_hash(parsed.standard.empty() ? id : byte_view{parsed.standard}, hash_key_);
}

} // namespace troupe::pubsub

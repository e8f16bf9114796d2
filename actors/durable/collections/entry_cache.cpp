// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/collections/entry_cache.hpp"

#include <algorithm>
#include <utility>

namespace troupe::durable {

std::size_t entry_cache::size_of(const node_map::value_type& each) {
  constexpr std::size_t overhead = 224; // The map's node and its allocations take about so much.
  return overhead + 2 * each.first.size() + (each.second.value ? each.second.value->size() : 0);
}

entry_cache::node_map::iterator entry_cache::erase(node_map::iterator at) {
  bytes_ -= size_of(*at);
  return nodes_.erase(at);
}

void entry_cache::insert(interval known) {
  if (known.until <= known.key)
    return;
  const std::scoped_lock lock{guard_};
  auto at = nodes_.lower_bound(known.key);
  auto* const before = at == nodes_.begin() ? nullptr : &std::prev(at)->second;
  // The part of an older interval behind the new one has no entry, so the new interval takes that part over.
  if (before != nullptr && before->until > known.key)
    known.until = std::max(known.until, std::exchange(before->until, known.key));
  for (; at != nodes_.end() && at->first < known.until; at = erase(at))
    known.until = std::max(known.until, at->second.until);
  // Otherwise each read of a map that is used as a queue would have to pass all keys that were erased.
  if (!known.value && before != nullptr && before->until == known.key)
    before->until = std::move(known.until);
  else
    bytes_ += size_of(
      *nodes_.emplace_hint(at, std::move(known.key), node{std::move(known.until), std::move(known.value)}));
}

std::optional<entry_cache::interval> entry_cache::find(const std::string& key, bool is_backward) {
  const std::scoped_lock lock{guard_};
  const auto behind = is_backward ? nodes_.lower_bound(key) : nodes_.upper_bound(key);
  if (behind == nodes_.begin())
    return std::nullopt;
  auto& [first, found] = *std::prev(behind);
  if (is_backward ? found.until < key : found.until <= key)
    return std::nullopt;
  found.was_read = true;
  return interval{first, found.until, found.value};
}

void entry_cache::limit(std::size_t bytes_max) {
  if (bytes_ <= bytes_max)
    return;
  const std::scoped_lock lock{guard_};
  auto at = nodes_.lower_bound(hand_);
  while (bytes_ > bytes_max) {
    at = at == nodes_.end() ? nodes_.begin() : at;
    at = std::exchange(at->second.was_read, false) ? std::next(at) : erase(at);
  }
  hand_ = at == nodes_.end() ? "" : at->first;
}

} // namespace troupe::durable

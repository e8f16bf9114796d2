// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {
namespace {

std::size_t memory_of(const letter& value) {
  return sizeof(letter) + value.body.size();
}

} // namespace

letter_queue::letter_queue(std::string prefix, filter is_left_out)
  : prefix_(std::move(prefix)), rest_(range_of(prefix_, window_bytes / 4)),
    is_left_out_(std::move(is_left_out)) {}

void letter_queue::put(const std::string& key, letter value, store_job& next) {
  next.commit.changes[key] = encode(value);
  // A letter behind the window comes with a later page. Here it would overtake those that are not loaded.
  if (key >= rest_.from)
    return;
  insert(key, std::move(value));
  trim();
}

void letter_queue::erase(const std::string& key, store_job& next) {
  next.commit.changes[key] = std::nullopt;
  skip(key);
}

void letter_queue::refill(store_job& next) const {
  if (wants_refill())
    next.scans.push_back(rest_);
}

std::vector<std::string> letter_queue::take_page(const std::string& from, const record_page& page,
                                                 const store_job& next) {
  std::vector<std::string> damaged;
  // If the window was trimmed or reloaded since the scan was sent, the page would leave a gap behind it.
  if (from != rest_.from)
    return damaged;
  const auto take = [&](const std::string& key, const std::string& value) {
    auto decoded = decode<letter>(value);
    decoded ? insert(key, *std::move(decoded)) : damaged.push_back(key);
  };
  const auto& newer = next.commit.changes;
  for (const auto& [key, value] : page.records)
    if (!newer.contains(key))
      take(key, value);
  for (auto at = newer.lower_bound(from); at != newer.end() && at->first < page.next; ++at)
    if (at->second)
      take(at->first, *at->second);
  rest_.from = page.next;
  trim();
  return damaged;
}

void letter_queue::insert(const std::string& key, letter value) {
  skip(key);
  if (is_left_out_ && is_left_out_(value))
    return;
  bytes_ += memory_of(value);
  window_.emplace(key, std::make_shared<const letter>(std::move(value)));
}

void letter_queue::skip(const std::string& key) {
  if (const auto gone = window_.extract(key))
    bytes_ -= memory_of(*gone.mapped());
}

/// Moves the last letters out of a window that is too large. It leaves the window full, because refill()
/// would otherwise load the same large letter again and again.
void letter_queue::trim() {
  while (!window_.empty() && bytes_ - memory_of(*window_.rbegin()->second) >= bytes_max_) {
    rest_.from = window_.rbegin()->first;
    skip(rest_.from);
  }
}

} // namespace troupe::durable

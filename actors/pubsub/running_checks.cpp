// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/running_checks.hpp"

#include <algorithm>

namespace troupe::pubsub {

bool running_checks::has_room_for(const message& next) const {
  return checks_.size() < count_max_ && bytes_ + next.encoded().size() <= bytes_max_;
}

void running_checks::begin(ticket id, check next) {
  bytes_ += next.what->encoded().size();
  by_key_.emplace(next.what->key(), id);
  checks_.emplace(id, std::move(next));
}

bool running_checks::join(const standing_ptr& from, std::uint64_t key, const message_view& copy) {
  constexpr std::size_t compared_max = 8; // so that many forgeries of one message cost no more
  auto [version, last] = by_key_.equal_range(key);
  for (std::size_t compared = 0; version != last && compared < compared_max; ++version, ++compared) {
    auto& running = checks_.at(version->second);
    if (!std::ranges::equal(running.what->encoded(), copy.encoded))
      continue;
    if (std::ranges::none_of(running.senders,
                             [&](const auto& sender) { return sender->peer() == from->peer(); }))
      running.senders.push_back(from);
    return true;
  }
  return false;
}

std::optional<running_checks::check> running_checks::end(ticket id) {
  auto known = checks_.extract(id);
  if (!known)
    return std::nullopt;
  const auto [first, last] = by_key_.equal_range(known.mapped().what->key());
  by_key_.erase(std::find_if(first, last, [id](const auto& entry) { return entry.second == id; }));
  bytes_ -= known.mapped().what->encoded().size();
  return std::move(known.mapped());
}

void running_checks::give_up(time_point begun_until) {
  for (auto next = checks_.begin(); next != checks_.end();)
    if (const auto& [id, running] = *next++; running.begun <= begun_until)
      end(id);
}

std::size_t running_checks::load() const {
  return std::max(100 * checks_.size() / count_max_, 100 * bytes_ / bytes_max_);
}

} // namespace troupe::pubsub

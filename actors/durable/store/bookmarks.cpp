// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/bookmarks.hpp"

#include <algorithm>

namespace troupe::durable {

bookmarks::bookmarks(random_stream rng) : rng_(rng) {
  for (auto& each : last_)
    each = {rng_.next(), 0};
}

std::uint64_t bookmarks::generation() const {
  const std::scoped_lock lock{guard_};
  return generation_;
}

bookmarks::of_generation bookmarks::own() const {
  const std::scoped_lock lock{guard_};
  of_generation found{generation_};
  for (const auto& [writer, number] : required_)
    if (std::ranges::count(last_, writer, &bookmark::writer) > 0)
      found.marks.push_back({writer, number});
  return found;
}

std::uint64_t bookmarks::require(std::span<const bookmark> of_sender) {
  const std::scoped_lock lock{guard_};
  for (const auto& [writer, number] : of_sender)
    required_[writer] = std::max(required_[writer], number);
  return generation_;
}

std::vector<bookmark> bookmarks::required() const {
  const std::scoped_lock lock{guard_};
  std::vector<bookmark> all;
  for (const auto& [writer, number] : required_)
    all.push_back({writer, number});
  return all;
}

bookmark bookmarks::next(std::size_t connection) {
  const std::scoped_lock lock{guard_};
  ++last_.at(connection).number;
  return last_.at(connection);
}

void bookmarks::confirm(bookmark written, std::span<const bookmark> checked) {
  const std::scoped_lock lock{guard_};
  for (const auto& [writer, number] : checked)
    if (const auto found = required_.find(writer); found != required_.end() && found->second <= number)
      required_.erase(found);
  required_[written.writer] = written.number;
}

/// The writers get new ids. With the old ones, the numbers of lost writes would turn up in the store again.
void bookmarks::begin_generation() {
  const std::scoped_lock lock{guard_};
  ++generation_;
  required_.clear();
  for (auto& each : last_)
    each = {rng_.next(), 0};
}

std::uint64_t bookmarks::from_store(std::uint64_t epoch) const {
  return epoch == 0 ? 0 : generation() << stored_epoch_bits | epoch;
}

std::uint64_t bookmarks::to_store(std::uint64_t epoch) const {
  const auto current = generation();
  return generation_of(epoch) == current ? epoch - (current << stored_epoch_bits) : 0;
}

} // namespace troupe::durable

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/chunk_space.hpp"

#include <algorithm>
#include <tuple>

namespace troupe::chunks {

std::uint64_t chunk_space::excess(std::uint64_t coming) const {
  return std::max(values_.used() + coming, values_.quota()) - values_.quota();
}

/// Whether a group belongs on other nodes, and has got there. They do not count on this node in turn.
bool chunk_space::is_passed_on(const place& at) const {
  return at.first < depth() && is_within(at, safe_);
}

bool chunk_space::would_come_back(const place& at) const {
  return serves_ && at.first >= depth() && is_within(at, copied_);
}

store_result<> chunk_space::make_room_for_peer(std::uint64_t coming) {
  const auto in_reserve = coming - std::min(coming, values_.room(store::writer::peer));
  return make_room(std::max(excess(coming), in_reserve), store::writer::peer);
}

/// Only chunks of others give way, as a peer can lie about its copy. Those that belong on this node only give
/// way to its owner, or neighbours that are all full would delete the same ones.
store_result<> chunk_space::make_room(std::uint64_t bytes, store::writer by, std::uint64_t possible) {
  using role = group_table::role;
  if (bytes == 0)
    return {};
  std::vector<std::tuple<std::size_t, std::uint64_t, place>> ranked; // the farthest first, then the oldest
  for (const auto& [at, group] : groups_.all()) {
    if (group.use != role::held)
      continue;
    if (!serves_)
      ranked.emplace_back(0, group.age, at);
    else if (by == store::writer::owner ? is_within(at, safe_) : is_passed_on(at))
      ranked.emplace_back(std::min(at.first, depth()), group.age, at);
  }
  std::ranges::sort(ranked);
  std::vector<place> places;
  std::vector<digest> ids;
  for (const auto& [rank, age, at] : ranked) {
    places.push_back(at);
    ids.push_back(groups_.all().at(at).id);
  }
  const auto needed = values_.audit().count_to_free(ids, std::max(bytes, possible));
  if (!needed)
    return unexpected(needed.error());
  const auto tenth = std::min(values_.used(), values_.quota()) / 10;
  places.resize(values_.audit().count_to_free(ids, bytes + tenth).value_or(*needed));
  if (serves_ && withdrawal_.expired() &&
      !std::ranges::all_of(places, [&](const place& at) { return is_passed_on(at); }))
    return unexpected(store::store_errc::relied_on);
  const auto before = values_.size();
  const auto done = delete_groups(places);
  deleted_ += before - values_.size();
  return done;
}

store_result<> chunk_space::collect_garbage(bool all) {
  std::vector<place> garbage;
  for (const auto& [at, group] : groups_.all())
    if (group.use == group_table::role::held && (all || !serves_ || is_passed_on(at)))
      garbage.push_back(at);
  return delete_groups(garbage);
}

/// First notes the loss, so that no progress claims the chunks after a crash.
store_result<> chunk_space::delete_groups(std::span<const place> places) {
  if (places.empty())
    return {};
  std::bitset<bin_count> losing;
  for (const auto& at : places)
    losing.set(is_passed_on(at) ? at.first : bin_count - 1);
  auto done = ledger_.note_loss(losing);
  for (auto at = places.begin(); done && at != places.end(); ++at)
    done = groups_.remove(*at);
  return done;
}

} // namespace troupe::chunks

// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/chunk_space.hpp"

#include <algorithm>
#include <ranges>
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
std::vector<chunk_space::place> chunk_space::dispensable(store::writer by) const {
  using role = group_table::role;
  // The unwanted ones come first, and then the farthest. Among equals, the oldest goes first.
  std::vector<std::tuple<std::size_t, std::uint64_t, place>> ranked;
  for (const auto& [at, group] : groups_.all()) {
    if (group.use != role::held)
      continue;
    if (groups_.is_unwanted(group))
      ranked.emplace_back(0, group.age, at);
    else if (!serves_)
      ranked.emplace_back(1, group.age, at);
    else if (by == store::writer::owner ? is_within(at, safe_) : is_passed_on(at))
      ranked.emplace_back(1 + std::min(at.first, depth()), group.age, at);
  }
  std::ranges::sort(ranked);
  return {std::from_range, std::views::elements<2>(ranked)};
}

store_result<> chunk_space::make_room(std::uint64_t bytes, store::writer by, std::uint64_t possible) {
  if (bytes == 0)
    return {};
  auto places = dispensable(by);
  std::vector<digest> ids;
  for (const auto& at : places)
    ids.push_back(groups_.all().at(at).id);
  const auto needed = values_.audit().count_to_free(ids, std::max(bytes, possible));
  refusals_ += needed ? 0U : 1U;
  if (!needed)
    return unexpected(needed.error());
  const auto unwanted =
    static_cast<std::size_t>(std::ranges::count_if(places, std::bind_front(&chunk_space::is_unwanted, this)));
  if (*needed <= unwanted)
    ids.resize(unwanted);
  const auto tenth = std::min(values_.used(), values_.quota()) / 10;
  places.resize(values_.audit().count_to_free(ids, bytes + tenth).value_or(std::max(*needed, unwanted)));
  if (serves_ && withdrawal_.expired() &&
      !std::ranges::all_of(places, [&](const place& at) { return is_unwanted(at) || is_passed_on(at); }))
    return unexpected(store::store_errc::relied_on);
  const auto before = values_.size();
  const auto done = delete_groups(places);
  deleted_ += before - values_.size();
  return done;
}

store_result<> chunk_space::collect_garbage(bool all) {
  std::vector<place> garbage;
  for (const auto& [at, group] : groups_.all())
    if (group.use == group_table::role::held && (all || !serves_ || is_unwanted(at) || is_passed_on(at)))
      garbage.push_back(at);
  return delete_groups(garbage);
}

bool chunk_space::has_lists_beyond(std::uint64_t quota) const {
  return groups_.listed() > quota / sizeof(digest) ||
         groups_.all().size() > (2 * unwanted_max) + (quota / chunk_size);
}

store_result<> chunk_space::check_lists() const {
  if (has_lists_beyond(values_.quota()))
    return unexpected(store::store_errc::quota_exceeded);
  return {};
}

store_result<> chunk_space::give_up(const digest& file, bool ends_claims) {
  std::vector<place> ending, held, unneeded;
  if (const auto known = groups_.by_file().find(file); known != groups_.by_file().end())
    for (const auto& at : known->second)
      (ends_claims && groups_.all().at(at).claim != no_claim ? ending
       : would_come_back(at)                                 ? held
                                                             : unneeded)
        .push_back(at);
  auto done = groups_.drop_pin(file).and_then([&] { return delete_groups(unneeded); });
  for (const auto& at : ending)
    done = done.and_then([&] { return groups_.remove(at); });
  for (const auto& at : held)
    done = done.and_then([&] { return groups_.change_use(at, group_table::role::held); });
  return done;
}

store_result<> chunk_space::limit_unwanted() {
  std::vector<place> unwanted;
  for (const auto& [claim, claimed] : groups_.by_claim())
    if (claimed.has_ended)
      std::ranges::copy_if(claimed.places, std::back_inserter(unwanted),
                           std::bind_front(&chunk_space::is_unwanted, this));
  const bool has_long_lists = has_lists_beyond(values_.quota() / 2);
  std::ranges::sort(unwanted, {}, [this](const place& at) { return groups_.all().at(at).age; });
  // Each version of a site lists the unchanged chunks again, and making room has to read all these lists.
  constexpr std::uint64_t lists_per_chunk_max = 2;
  const auto addresses_max = has_long_lists ? 0 : (lists_per_chunk_max * values_.size()) + unwanted_max;
  auto surplus = unwanted.size();
  for (std::uint64_t addresses = 0; surplus > 0 && unwanted.size() - surplus < unwanted_max; --surplus) {
    const auto& at = unwanted[surplus - 1];
    if (addresses += groups_.all().at(at).last - at.second + 1; addresses > addresses_max)
      break;
  }
  return delete_groups(std::span{unwanted}.first(surplus));
}

/// First notes the loss, so that no progress claims the chunks after a crash. Nobody counts on unwanted
/// groups.
store_result<> chunk_space::delete_groups(std::span<const place> places) {
  std::bitset<bin_count> losing;
  for (const auto& at : places)
    if (!is_unwanted(at))
      losing.set(is_passed_on(at) ? at.first : bin_count - 1);
  auto done = losing.any() ? ledger_.note_loss(losing) : store_result<>{};
  for (auto at = places.begin(); done && at != places.end(); ++at)
    done = groups_.remove(*at);
  return done;
}

} // namespace troupe::chunks

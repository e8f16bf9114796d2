// SPDX-License-Identifier: BSD-3-Clause
#include "actors/overlay/gossip.hpp"

#include <boost/endian/conversion.hpp>

namespace troupe::overlay {
namespace {

/// An address is a hash, so it would take 2^64 keys to get the prefix of another node.
std::uint64_t address_prefix(const node_record& record) {
  return boost::endian::load_big_u64(record.at.data());
}

} // namespace

void gossip::joined(const peer_id& who, const address& at, time_point now) {
  const auto [known, is_new] = listeners_.try_emplace(
    who, listener{.at = at, .out = {told_per_minute, now}, .in = {heard_per_minute, now}});
  if (is_new)
    return;
  known->second.depth.reset(); // it may have restarted, and forgotten everything
  known->second.knows.clear();
}

bool gossip::set_depth(const peer_id& who, std::uint8_t depth) {
  const auto known = listeners_.find(who);
  if (known == listeners_.end())
    return false;
  const auto before = std::exchange(known->second.depth, depth);
  return !before || depth < *before;
}

bool gossip::needs(const listener& who, const node_record& what) const {
  const auto known = who.knows.find(address_prefix(what));
  if (what.at == who.at || (known != who.knows.end() && known->second >= what.number))
    return false;
  return proximity(who.at, what.at) >= who.depth.value_or(0) || is_closer(what.at, self_, who.at);
}

void gossip::add(listener& to, const record_ptr& what) {
  if (!needs(to, *what))
    return;
  const auto place = std::ranges::partition_point(
    to.waiting, [&](const record_ptr& other) { return is_closer(what->at, other->at, to.at); });
  if (place != to.waiting.end() && (*place)->at == what->at)
    *place = what;
  else
    to.waiting.insert(place, what);
  if (to.waiting.size() > waiting_max)
    to.waiting.erase(to.waiting.begin());
}

void gossip::announce(const record_ptr& what) {
  std::vector<listener*> needy;
  for (auto& [who, to] : listeners_)
    if (needs(to, *what))
      needy.push_back(&to);
  if (with_.relay_peers > 0 && needy.size() > with_.relay_peers) {
    std::ranges::sort(needy, [&](const auto* a, const auto* b) { return is_closer(a->at, b->at, what->at); });
    needy.resize(with_.relay_peers);
  }
  for (auto* to : needy)
    add(*to, what);
}

void gossip::offer(const peer_id& to, const record_ptr& what) {
  if (const auto known = listeners_.find(to); known != listeners_.end())
    add(known->second, what);
}

bool gossip::admits(const peer_id& from, std::size_t records, time_point now) {
  const auto known = listeners_.find(from);
  if (known == listeners_.end() || known->second.in.left(now) < records)
    return false;
  known->second.in.take(static_cast<std::uint32_t>(records));
  return true;
}

void gossip::heard(const peer_id& from, const record_ptr& what) {
  const auto known = listeners_.find(from);
  if (known == listeners_.end())
    return;
  auto& knows = known->second.knows;
  auto& number = knows[address_prefix(*what)];
  number = std::max(number, what->number);
  if (knows.size() > remembered_max)
    knows.erase(knows.begin());
}

void gossip::release_spares() {
  for (auto& [who, to] : listeners_)
    to.holds_spares = false;
}

/// `allowed`: the number of records that the peer may get now.
bool gossip::is_due(const listener& to, std::size_t allowed) const {
  return !to.waiting.empty() &&
         (!to.holds_spares || proximity(to.at, to.waiting.back()->at) >= to.depth.value_or(0) ||
          std::min(to.waiting.size(), allowed) >= with_.records_per_message);
}

std::vector<gossip::message> gossip::flush(time_point now) {
  std::vector<message> made;
  for (auto& [who, to] : listeners_) {
    if (!is_due(to, to.out.left(now)))
      continue;
    peers_message next;
    while (!to.waiting.empty() && next.records.size() < with_.records_per_message && to.out.left(now) > 0) {
      const auto what = std::move(to.waiting.back());
      to.waiting.pop_back();
      if (!needs(to, *what)) // any more
        continue;
      to.out.take(1);
      heard(who, what);
      next.records.push_back(what->envelope);
    }
    if (to.waiting.size() <= to.waiting.capacity() / 4)
      to.waiting.shrink_to_fit();
    if (next.records.empty())
      continue;
    to.holds_spares = true;
    made.push_back({who, std::move(next)});
  }
  return made;
}

bool gossip::has_more() const {
  return std::ranges::any_of(listeners_,
                             [this](const auto& one) { return is_due(one.second, told_per_minute); });
}

} // namespace troupe::overlay

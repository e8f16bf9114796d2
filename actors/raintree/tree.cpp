// SPDX-License-Identifier: BSD-3-Clause
#include "actors/raintree/tree.hpp"

#include "messages/codec/uvarint.hpp"

#include <algorithm>
#include <utility>

namespace troupe::raintree {
namespace {

constexpr timer_id ack_timer{1};
constexpr std::size_t seen_max = 65'536;
constexpr duration seen_for = std::chrono::minutes{2};

request_options watch(const tree::options& how) {
  return {
    .timeout = how.ack_within, .timeout_max = how.ack_within, .attempts_max = 1, .open_max = how.open_max};
}

digest hash_of(const std::vector<peer_id>& members) {
  bytes all;
  for (const auto& one : members)
    append_length_prefixed(all, one.multihash());
  return sha256(all);
}

} // namespace

tree::tree(options how, random_stream rng) : is_(how), seen_(seen_max, seen_for), open_(watch(how)) {
  rng.fill(hash_key_);
}

void tree::handle(members_changed to, time_point) {
  std::ranges::sort(to.now.members);
  const auto twice = std::ranges::unique(to.now.members);
  to.now.members.erase(twice.begin(), twice.end());
  list_ = std::move(to.now);
  list_hash_ = hash_of(list_.members);
  self_ = position_of(is_.self);
  open_ = requests<request_id, hand_over>{watch(is_)}; // they name positions of the old list
}

std::optional<std::size_t> tree::position_of(const peer_id& who) const {
  const auto at = std::ranges::lower_bound(list_.members, who);
  if (at == list_.members.end() || *at != who)
    return std::nullopt;
  return static_cast<std::size_t>(at - list_.members.begin());
}

// ---- sending

void tree::handle(const broadcast& what, time_point now) {
  if (!self_)
    return;
  seen_.insert(key_of(*what.data), now);
  if (is_.mode == tree_mode::pocket)
    spread_levels(what.data, levels(list_.members.size()));
  else
    spread(what.data, *self_, {0, list_.members.size()}, now);
}

void tree::spread_levels(const bytes_ptr& data, std::size_t level) {
  const auto n = list_.members.size();
  for (; level > 0; --level)
    for (const auto ahead : targets(n, level)) {
      if (ahead == 0)
        continue;
      auto next = message_for(data, *self_);
      next.level = static_cast<std::uint32_t>(level);
      effects_.push(send_message{list_.members[(*self_ + ahead) % n], std::move(next)});
    }
}

void tree::spread(const bytes_ptr& data, std::size_t origin, range mine, time_point now) {
  for (const auto& part : hand_overs(mine))
    find_taker({data, origin, part, is_.candidates}, now);
  wait(now);
}

/// Tries the next members of the part. Those without a session need no time.
void tree::find_taker(hand_over what, time_point now) {
  while (what.tries > 0 && what.part.size() > 0) {
    const auto& to = list_.members[(what.origin + what.part.first) % list_.members.size()];
    ++what.part.first;
    --what.tries;
    if (!connected_.contains(to))
      continue;
    const auto id = open_.next_id();
    auto next = message_for(what.data, what.origin);
    next.hand_over = id.value();
    next.end = static_cast<std::uint32_t>(what.part.end);
    effects_.push(send_message{to, std::move(next)});
    if (!open_.open(id, to, now, std::move(what)))
      observe(happened::what::too_many_open);
    return;
  }
  observe(happened::what::lost_part);
}

message tree::message_for(const bytes_ptr& data, std::size_t origin) const {
  return {
    .epoch = list_.epoch, .members = list_hash_, .origin = static_cast<std::uint32_t>(origin), .data = data};
}

// ---- receiving

void tree::handle(const received& came, time_point now) {
  const auto& what = came.what;
  if (!position_of(came.from))
    return observe(happened::what::not_a_member);
  const bool same_list = self_ && what.epoch == list_.epoch && what.members == list_hash_;
  const auto n = list_.members.size();
  if (same_list && (what.origin >= n || what.end > n))
    return observe(happened::what::other_list); // no honest member sends this
  const bool is_new = seen_.insert(key_of(*what.data), now);
  if (what.level == 0)
    effects_.push(send_ack{came.from, {what.hand_over, same_list}});
  if (is_new)
    effects_.push(deliver{came.from, what.data});
  if (!same_list)
    return observe(happened::what::other_list);
  if (what.level > 0)
    return spread_levels(what.data, std::min<std::size_t>(what.level, levels(n)) - 1);
  const auto position = (*self_ + n - what.origin) % n;
  if (is_new && position < what.end)
    spread(what.data, what.origin, {position, what.end}, now);
}

void tree::handle(const acknowledged& by, time_point now) {
  auto done = open_.close(request_id{by.what.hand_over}, by.from);
  if (done && !by.what.taken)
    find_taker(std::move(done->context), now);
  wait(now);
}

void tree::handle(const left& who, time_point now) {
  connected_.erase(who.peer);
  for (auto& lost : open_.forget(who.peer)) {
    observe(happened::what::sent_again);
    find_taker(std::move(lost.context), now);
  }
  wait(now);
}

void tree::expire(timer_id, time_point now) {
  for (auto& late : open_.expire(now)) {
    observe(happened::what::sent_again);
    find_taker(std::move(late.context), now);
  }
  wait(now);
}

/// All hand-overs have the same timeout, so the one with the lowest id is due first.
void tree::wait(time_point now) {
  if (const auto& open = open_.all(); !open.empty())
    effects_.push(arm{ack_timer, std::max(open.begin()->second.deadline - now, duration::zero())});
}

std::vector<peer_id> tree::receivers() const {
  const auto n = list_.members.size();
  std::set<std::size_t> ahead;
  // Ranges have about the sizes n, n/3, n/9 and so on. Rounding moves their thirds by one position.
  if (self_)
    for (const auto& part : hand_overs({0, n}))
      for (auto position = part.first - 1; position <= part.first + is_.candidates && position < n;
           ++position)
        ahead.insert(position);
  ahead.erase(0);
  std::vector<peer_id> all;
  for (const auto position : ahead)
    all.push_back(list_.members[(*self_ + position) % n]);
  return all;
}

tree::status tree::snapshot() const {
  const auto connected =
    std::ranges::count_if(list_.members, [this](const peer_id& one) { return connected_.contains(one); });
  return {list_.epoch, list_.members.size(), static_cast<std::size_t>(connected), self_.has_value()};
}

} // namespace troupe::raintree

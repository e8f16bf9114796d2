// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/feeds/feed_exchange.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr timer_id feed_deadline_timer{1};

/// Returns false if the list is full.
bool renew_subscription(std::map<digest, time_point>& list, const digest& feed, time_point now) {
  const auto is_over = [now](const auto& each) {
    return now - each.second >= feed_exchange::subscription_lasts;
  };
  if (list.size() >= feed_exchange::subscriptions_max && !list.contains(feed) &&
      std::erase_if(list, is_over) == 0)
    return false;
  list[feed] = now;
  return true;
}

} // namespace

feed_update feed_exchange::latest_of(const digest& feed, const feed_update& stored) const {
  const auto seen = remembered_.find(feed);
  return seen != remembered_.end() && seen->second.number > stored.number ? seen->second : stored;
}

/// Returns the peers to which a subscription or an update goes next. What has come from a peer only goes to a
/// closer node, as it could otherwise travel in a circle.
std::vector<peer_id> feed_exchange::next_hops(const digest& feed, bool is_own) const {
  if (!table_ || (!is_own && table_->as != overlay::role::full))
    return {};
  std::map<overlay::address, peer_id> by_distance;
  for (const auto& member : table_->members)
    if (member.as == overlay::role::full && lanes_.contains(member.who) &&
        (is_own || overlay::is_closer(member.at, table_->table.self(), feed)))
      by_distance.emplace(overlay::distance(member.at, feed), member.who);
  std::vector<peer_id> hops;
  for (const auto& [distance, peer] : by_distance)
    if (hops.size() < (is_own ? first_hops : 1))
      hops.push_back(peer);
  return hops;
}

// ---- the ends of orders

void feed_exchange::end_after(std::uint64_t order, duration limit, time_point now) {
  if (const auto added = deadlines_.emplace(now + limit, order); added == deadlines_.begin())
    effects_.push(arm{feed_deadline_timer, limit});
}

void feed_exchange::expire(timer_id, time_point now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    end(deadlines_.extract(deadlines_.begin()).mapped());
  if (!deadlines_.empty())
    effects_.push(arm{feed_deadline_timer, deadlines_.begin()->first - now});
}

void feed_exchange::end(std::uint64_t order) {
  if (const auto asked = questions_.extract(order))
    effects_.push(answer{order, asked.mapped().found});
  else if (followers_.erase(order) > 0)
    effects_.push(answer{order, {{}, false}});
}

// ---- questions

void feed_exchange::handle(const ask& order, time_point now) {
  std::multimap<overlay::address, peer_id> by_distance;
  for (const auto& [peer, lane] : lanes_)
    by_distance.emplace(overlay::distance(overlay::address_of(peer).value_or(digest{}), order.feed), peer);
  auto& asked =
    questions_.emplace(order.order, question{order.feed, latest_of(order.feed, order.stored)}).first->second;
  for (const auto& [distance, peer] : by_distance)
    if (asked.silent.size() < asked_peers_max && asked.silent.insert(peer).second)
      effects_.push(send{peer, feed_question_frame(order.order, order.feed)});
  asked.silent.empty() ? end(order.order) : end_after(order.order, order.within, now);
}

void feed_exchange::handle(const question_came& came, time_point) {
  const auto latest = latest_of(came.feed, came.stored);
  effects_.push(
    send{came.from, feed_update_frame(came.id, latest.number > 0 ? encode_update(latest) : bytes{})});
}

void feed_exchange::handle(const update_came& came, time_point now) {
  const auto& update = came.update;
  if (const auto open = questions_.find(came.id);
      open != questions_.end() && open->second.silent.erase(came.from) > 0) {
    auto& [feed, ours, found, silent] = open->second;
    found.is_answered = true;
    // Another update with the same number wins, as that tells an owner that it has used the number twice.
    const bool is_other = update.number == found.latest.number && update.content != ours.content;
    if (update.number > 0 && update.feed() == feed && (update.number > found.latest.number || is_other))
      found.latest = update;
    if (silent.empty())
      end(came.id);
  }
  if (update.number > 0)
    spread(update, came.from, false, now);
}

void feed_exchange::handle(const lane_changed& lane, time_point) {
  if (lane.is_open) {
    if (lanes_.try_emplace(lane.peer).second)
      effects_.push(peer_came{});
    return;
  }
  lanes_.erase(lane.peer);
  std::vector<std::uint64_t> over;
  for (auto& [order, asked] : questions_)
    if (asked.silent.erase(lane.peer) > 0 && asked.silent.empty())
      over.push_back(order);
  for (const auto order : over)
    end(order);
}

// ---- subscriptions and pushes

void feed_exchange::subscribe(const digest& feed, bool is_own, time_point now) {
  for (const auto& peer : next_hops(feed, is_own))
    if (auto& ours = lanes_.at(peer).ours;
        (!ours.contains(feed) || now - ours.at(feed) >= renewed_every) && renew_subscription(ours, feed, now))
      effects_.push(send{peer, feed_follow_frame(feed)});
}

void feed_exchange::handle(const follower_came& came, time_point now) {
  if (lanes_.contains(came.from) && renew_subscription(lanes_.at(came.from).theirs, came.feed, now))
    subscribe(came.feed, false, now);
}

void feed_exchange::handle(const await& order, time_point now) {
  subscribe(order.feed, true, now);
  if (auto latest = latest_of(order.feed); latest.number > order.after)
    return effects_.push(answer{order.order, {std::move(latest), true}});
  followers_.emplace(order.order, order);
  end_after(order.order, awaited_for, now);
}

/// `from` is the peer that has sent the update, or nothing if it comes from this node's store.
void feed_exchange::spread(const feed_update& update, const std::optional<peer_id>& from, bool is_own,
                           time_point now) {
  const auto feed = update.feed();
  if (update.number <= latest_of(feed).number)
    return;
  if (remembered_.size() == remembered_feeds_max && !remembered_.contains(feed)) {
    const auto next = remembered_.upper_bound(feed); // Ids are random, so this is any other feed.
    remembered_.erase(next == remembered_.end() ? remembered_.begin() : next);
  }
  remembered_[feed] = update;
  std::erase_if(followers_, [&](const auto& entry) {
    const bool is_news = entry.second.feed == feed && update.number > entry.second.after;
    if (is_news)
      effects_.push(answer{entry.first, {update, true}});
    return is_news;
  });
  const auto hops = next_hops(feed, is_own);
  const auto frame = feed_update_frame(0, encode_update(update));
  for (const auto& [peer, lane] : lanes_) {
    const auto wish = lane.theirs.find(feed);
    const bool follows = wish != lane.theirs.end() && now - wish->second < subscription_lasts;
    if (peer != from && (follows || std::ranges::count(hops, peer) > 0))
      effects_.push(send{peer, frame});
  }
}

} // namespace troupe::chunks

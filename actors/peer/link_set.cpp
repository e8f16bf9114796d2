// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/link_set.hpp"

#include <algorithm>

namespace troupe::peer {

using transport::transport_errc;

std::vector<link_set::entry>::iterator link_set::find(link_id link) {
  return std::ranges::find(links_, link, &entry::link);
}

void link_set::up(link_id link, bool dialled_by_us, time_point, bool is_relayed) {
  for (const auto& known : links_)
    effects_.push(probe{known.link});
  if (links_.size() == links_max) {
    const auto oldest = std::ranges::find_if(links_, [&](const entry& one) { return one.link != bound_; });
    effects_.push(close{oldest->link, transport_errc::too_many_connections});
    links_.erase(oldest);
  }
  links_.push_back({link, dialled_by_us == we_are_smaller_, !is_relayed});
  choose();
}

void link_set::down(link_id link, time_point) {
  const auto gone = find(link);
  if (gone == links_.end())
    return;
  links_.erase(gone);
  choose();
}

void link_set::followed(link_id link, time_point) {
  const auto chosen = find(link);
  if (chosen == links_.end() || bound_ == link || chosen->closing)
    return;
  const bool dialled_by_us = chosen->preferred == we_are_smaller_;
  const auto now = find(*bound_);
  if (dialled_by_us || now->rank() != chosen->rank())
    return;
  std::rotate(chosen, chosen + 1, links_.end()); // make it the newest
  choose();
}

void link_set::choose() {
  const entry* best = nullptr;
  for (const auto& candidate : links_)
    if (!candidate.closing && (!best || candidate.rank() >= best->rank()))
      best = &candidate;
  if (!best) {
    if (std::exchange(bound_, std::nullopt))
      effects_.push(unbind{});
    return;
  }
  if (links_.size() > 1) {
    waiting_ = true;
    effects_.push(arm{surplus_timer, surplus_after});
  }
  if (bound_ == best->link)
    return;
  settled_ = false;
  bound_ = best->link;
  effects_.push(bind{best->link});
  is_seeking_ = false;
  if (!best->is_direct)
    effects_.push(arm{direct_timer, direct_again_after});
}

void link_set::identified() {
  if (!is_seeking_)
    seek_if_relayed();
}

void link_set::seek_if_relayed() {
  is_seeking_ = bound_ && !find(*bound_)->is_direct;
  if (!is_seeking_)
    return;
  effects_.push(seek_direct{});
  effects_.push(arm{direct_timer, direct_again_after});
}

bool link_set::settled() {
  if (std::exchange(settled_, true))
    return false;
  if (bound_)
    find(*bound_)->was_settled = true;
  if (!waiting_)
    close_surplus();
  return true;
}

void link_set::established(incarnation boot) {
  if (std::exchange(remote_boot_, boot).value_or(boot) == boot || settled_)
    return;
  for (auto& one : links_)
    if (one.was_settled && one.link != bound_)
      close_one(one, transport_errc::connection_lost);
}

void link_set::greeted(link_id link, incarnation boot) {
  const auto fresh = find(link);
  if (remote_boot_.value_or(boot) == boot || fresh == links_.end() || fresh->closing || fresh->was_settled)
    return;
  for (auto older = links_.begin(); older != fresh; ++older)
    if (older->was_settled)
      close_one(*older, transport_errc::connection_lost);
  choose();
}

void link_set::expire(timer_id timer, time_point) {
  if (timer == direct_timer)
    seek_if_relayed();
  if (timer != surplus_timer)
    return;
  waiting_ = false;
  if (settled_)
    close_surplus();
}

void link_set::close_surplus() {
  for (auto& one : links_)
    if (one.link != bound_)
      close_one(one, transport_errc::superseded);
}

void link_set::close_all(transport_errc why) {
  for (auto& one : links_)
    close_one(one, why);
}

void link_set::close_one(entry& which, transport_errc why) {
  which.closing = true;
  effects_.push(close{which.link, why, why == transport_errc::superseded && !which.is_direct});
}

} // namespace troupe::peer

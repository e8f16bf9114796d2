// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/dial_desk.hpp"

#include <algorithm>
#include <utility>

namespace troupe::peer {

bool dial_desk::add(asked what, bool again) {
  if (waiting_.size() >= waiting_max || what.request.addresses.empty())
    return false;
  const dial_id id{next_dial_++};
  what.request.id = id;
  asked_.emplace(id, std::move(what));
  if (again)
    waiting_.push_back(id);
  else
    waiting_.push_front(id);
  start_some();
  return true;
}

void dial_desk::start_some() {
  while (under_way_ < under_way_max_ && !waiting_.empty()) {
    const auto at = asked_.find(waiting_.front());
    waiting_.pop_front();
    if (at == asked_.end())
      continue;
    at->second.started = true;
    ++under_way_;
    effects_.push(std::move(at->second.request));
  }
}

bool dial_desk::dial(kind why, const peer_id& who, std::vector<multiaddr> addresses, bool again) {
  return add({{why, who, {}}, 0, false, {{}, who, std::move(addresses)}}, again);
}

void dial_desk::keep_unknown(const std::vector<multiaddr>& addresses, time_point now) {
  auto known =
    std::ranges::find_if(unknown_, [&](const auto& one) { return one.second.addresses == addresses; });
  if (known == unknown_.end()) {
    if (unknown_.size() == unknown_max) {
      effects_.push(cancel{timer_id{unknown_.begin()->first}});
      unknown_.erase(unknown_.begin());
    }
    const auto number = next_unknown_++;
    known = unknown_.emplace(number, stranger{dialler{rng_.split(std::to_string(number))}, addresses}).first;
  }
  known->second.when.keep(now);
  drain(known->first);
}

std::vector<std::vector<multiaddr>> dial_desk::unknown() const {
  std::vector<std::vector<multiaddr>> all;
  for (const auto& [number, one] : unknown_)
    all.push_back(one.addresses);
  return all;
}

void dial_desk::drain(std::uint64_t number) {
  const auto at = unknown_.find(number);
  if (at == unknown_.end())
    return;
  auto& [when, addresses] = at->second;
  while (auto made = when.poll()) {
    if (const auto* dial = std::get_if<dialler::dial>(&*made)) {
      if (!add({{kind::unknown, {}, {}}, number, false, {{}, std::nullopt, addresses}}, dial->again))
        when.dial_ended(false, {});
    } else if (const auto* timer = std::get_if<arm>(&*made)) {
      effects_.push(arm{timer_id{number}, timer->after});
    } else {
      effects_.push(cancel{timer_id{number}});
    }
  }
}

std::optional<dial_desk::asked> dial_desk::take(dial_id which) {
  auto found = asked_.extract(which);
  if (found.empty())
    return std::nullopt;
  if (found.mapped().started)
    --under_way_;
  start_some();
  return std::move(found.mapped());
}

std::optional<dial_desk::owner> dial_desk::reached(dial_id which, const peer_id& who, time_point) {
  auto found = take(which);
  if (!found)
    return std::nullopt;
  auto by = std::move(found->by);
  if (by.what == kind::unknown)
    if (auto known = unknown_.extract(found->unknown))
      by.addresses = std::move(known.mapped().addresses);
  by.who = who;
  return by;
}

std::optional<dial_desk::owner> dial_desk::missed(dial_id which, transport::transport_errc why,
                                                  time_point now, bool is_refusal) {
  auto found = take(which);
  if (!found)
    return std::nullopt;
  if (const auto known = unknown_.find(found->unknown); known != unknown_.end()) {
    found->by.addresses = known->second.addresses;
    if (why == transport::transport_errc::self_dial) {
      unknown_.erase(known);
    } else {
      known->second.when.dial_ended(false, now, is_refusal);
      drain(found->unknown);
    }
  }
  return std::move(found->by);
}

/// If such a dial still succeeds, its link is treated like an inbound one.
template <class Which>
void dial_desk::forget_dials(Which which) {
  for (auto at = asked_.begin(); at != asked_.end();) {
    const bool forgotten = which(at->second);
    if (forgotten && at->second.started)
      --under_way_;
    at = forgotten ? asked_.erase(at) : std::next(at);
  }
  start_some();
}

void dial_desk::forget_peer(const peer_id& who) {
  // A restarted peer actor asks for its dials again.
  forget_dials([&](const asked& one) { return one.by.what == kind::peer && one.by.who == who; });
}

void dial_desk::forget_unknown(const std::vector<multiaddr>& addresses) {
  const auto known =
    std::ranges::find_if(unknown_, [&](const auto& one) { return one.second.addresses == addresses; });
  if (known == unknown_.end())
    return;
  const auto number = known->first;
  effects_.push(cancel{timer_id{number}});
  unknown_.erase(known);
  forget_dials([&](const asked& one) { return one.unknown == number; });
}

void dial_desk::expire(timer_id timer, time_point now) {
  if (const auto known = unknown_.find(timer.value()); known != unknown_.end()) {
    known->second.when.expire(dialler::redial_timer, now);
    drain(timer.value());
  }
}

} // namespace troupe::peer

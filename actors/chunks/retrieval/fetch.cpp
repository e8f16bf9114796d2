// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/retrieval/fetch.hpp"

#include <algorithm>
#include <array>

namespace troupe::chunks {

const char* describe(fetch_errc code) {
  constexpr std::array texts{"no node that was asked has the chunk", "no node has sent the chunk in time",
                             "too many chunks are being looked for: try again later", "the reader has left",
                             "a part of the node has restarted: try again"};
  return texts.at(static_cast<std::size_t>(code) - 1);
}

fetch::fetch(const digest& chunk, std::shared_ptr<const surroundings> now, duration patience,
             std::uint64_t first_id)
  : chunk_(chunk), around_(std::move(now)), patience_(patience), next_id_(first_id),
    end_id_(first_id + asked_max) {}

// ---- waiters

void fetch::handle(const wait& what, time_point now) {
  if (is_over_)
    return;
  if (waiters_.size() >= waiters_max)
    return effects_.push(missed{what.who, fetch_errc::busy});
  waiters_.emplace(what.who, what);
  // Requests get lost, and updates appear later. Waiters that overlap must not keep a fetch from asking anew.
  if (!open_.empty() && now >= ask_again_at_ + progress_within / 2) {
    cancel_requests();
    asked_.clear();
    offers_.assign(offerers_.begin(), offerers_.end());
    refusals_ = 0;
    next_id_ = end_id_ - asked_max; // a late answer is about the same chunk
  }
  go_on(now);
}

void fetch::handle(const leave& what, time_point) {
  if (waiters_.erase(what.who) > 0 && waiters_.empty())
    end({});
}

/// How close to the chunk a node must be to answer for this waiter. If it were not closer than the waiter's
/// origin, two nodes that ask each other would both wait for the other one's answer.
std::size_t fetch::needs(const wait& who) const {
  const bool is_own = !who.origin && who.hops == 0;
  if (who.hops >= hops_max || (!is_own && refusals_ >= refusals_max))
    return has_chunk;
  return who.origin ? overlay::proximity(chunk_, *who.origin) + 1 : 0;
}

// ---- what other nodes say

void fetch::handle(const offered& what, time_point now) {
  if (offerers_.size() >= asked_max || !offerers_.insert(what.by).second)
    return;
  const auto asked = std::ranges::find_if(open_, [&](const auto& one) { return one.second.to == what.by; });
  if (asked == open_.end())
    offers_.push_back(what.by);
  else
    asked->second.proximity = has_chunk;
  go_on(now);
}

void fetch::handle(const answered& what, time_point now) {
  const auto answer = open_.extract(what.id);
  if (answer.empty())
    return;
  const auto& asked = answer.mapped();
  if (what.chunk) {
    effects_.push(measured{now - asked.since, asked.to});
    waiters_.clear();
    return end(what.chunk);
  }
  if (asked.proximity != has_chunk)
    ++refusals_;
  ask_again_at_ = now;
  go_on(now);
}

void fetch::handle(const progress& news, time_point now) {
  if (std::ranges::none_of(open_, [&](const auto& open) { return open.second.to == news.by; }))
    return;
  ask_again_at_ = std::max(ask_again_at_, now + progress_within / 2);
  for (auto& [who, waiter] : waiters_)
    waiter.until = std::max(waiter.until, now + progress_within);
  go_on(now);
}

void fetch::handle(const failed& what, time_point now) {
  std::erase(offers_, what.who);
  if (std::erase_if(open_, [&](const auto& one) { return one.second.to == what.who; }) == 0)
    return;
  ask_again_at_ = now;
  go_on(now);
}

void fetch::handle(const moved& what, time_point now) {
  // A peer that has left does not answer. If none is left, that says nothing about the chunk.
  std::erase_if(open_, [&](const auto& one) {
    return around_->place_of(one.second.to) && !what.now->place_of(one.second.to) && !what.now->full.empty();
  });
  around_ = what.now;
  go_on(now);
}

// ---- requests

void fetch::go_on(time_point now) {
  if (waiters_.empty())
    return;
  // One node that has the chunk is enough. The next one is asked if it is slow.
  if (!is_asking(has_chunk))
    ask_offerer(now);
  std::erase_if(waiters_, [&](const auto& one) {
    if (is_asking(needs(one.second)) || ask_for(one.second, now))
      return false;
    effects_.push(missed{one.first, fetch_errc::not_found});
    return true;
  });
  if (waiters_.empty())
    return rest(now);
  // The more nodes have not found it, the more are asked at once, as it is probably true.
  while ((now >= ask_again_at_ || open_.size() < refusals_) && ask_another(now)) {
  }
  auto next = ask_again_at_ > now ? ask_again_at_ : time_point::max();
  for (const auto& [who, one] : waiters_)
    next = std::min(next, one.until);
  arm_for(next, now);
}

/// Whether a node is asked that is at least so close to the chunk.
bool fetch::is_asking(std::size_t proximity) const {
  return std::ranges::any_of(open_, [&](const auto& one) { return one.second.proximity >= proximity; });
}

/// Returns false if nobody is left who may be asked for this waiter.
bool fetch::ask_for(const wait& who, time_point now) {
  if (next_id_ == end_id_ || needs(who) == has_chunk)
    return false;
  const auto to = next_hop(*around_, chunk_, who.origin, asked_);
  if (!to)
    return false;
  ask(*to, overlay::proximity(chunk_, *around_->place_of(*to)), who.hops + 1, now);
  return true;
}

bool fetch::ask_offerer(time_point now) {
  if (next_id_ == end_id_ || offers_.empty())
    return false;
  ask(offers_.front(), has_chunk, hops_max, now); // it must not forward the request
  offers_.pop_front();
  return true;
}

bool fetch::ask_another(time_point now) {
  if (ask_offerer(now))
    return true;
  const auto least =
    std::ranges::min_element(waiters_, {}, [&](const auto& one) { return needs(one.second); });
  return ask_for(least->second, now);
}

void fetch::ask(const peer_id& to, std::size_t proximity, std::uint8_t hops, time_point now) {
  asked_.insert(to);
  open_.emplace(next_id_, open_request{to, proximity, now});
  effects_.push(request{to, next_id_++, hops});
  ask_again_at_ = now + patience_;
}

void fetch::cancel_requests() {
  for (const auto& [id, one] : open_)
    effects_.push(cancelled{one.to, id});
  open_.clear();
}

// ---- time and end

void fetch::arm_for(time_point when, time_point now) {
  if (armed_for_ == when)
    return;
  armed_for_ = when;
  effects_.push(arm{next_step, std::max(when - now, duration::zero())});
}

void fetch::expire(timer_id, time_point now) {
  armed_for_.reset();
  std::erase_if(waiters_, [&](const auto& one) {
    if (one.second.until > now)
      return false;
    effects_.push(missed{one.first, fetch_errc::too_late});
    return true;
  });
  if (!waiters_.empty())
    go_on(now);
  else if (!is_over_)
    end({});
}

/// Nothing was found. If nobody was asked, there is nothing to remember.
void fetch::rest(time_point now) {
  if (asked_.empty() || (rests_until_ && now >= *rests_until_))
    return end({});
  cancel_requests();
  if (!rests_until_)
    rests_until_ = now + remembered;
  arm_for(*rests_until_, now);
}

void fetch::end(std::optional<bytes> chunk) {
  cancel_requests();
  if (armed_for_)
    effects_.push(cancel{next_step});
  effects_.push(over{std::move(chunk)});
  is_over_ = true;
}

// ---- answer_times

void answer_times::add(duration one) {
  latest_.push_back(one);
  if (latest_.size() > kept)
    latest_.pop_front();
}

duration answer_times::patience() const {
  using namespace std::chrono_literals;
  if (latest_.size() < 8)
    return 500ms;
  std::vector<duration> sorted{latest_.begin(), latest_.end()};
  const auto at = sorted.begin() + static_cast<std::ptrdiff_t>((sorted.size() * 95 + 99) / 100 - 1);
  std::ranges::nth_element(sorted, at);
  return std::clamp<duration>(2 * *at, 20ms, 2s);
}

} // namespace troupe::chunks

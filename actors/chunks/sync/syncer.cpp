// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/syncer.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr timer_id live_timer{1};
constexpr timer_id history_timer{2};
constexpr timer_id progress_timer{3};
/// No stream has so many chunks. Larger numbers could overflow.
constexpr std::uint64_t numbers_end = std::uint64_t{1} << 63;

/// By stream_errc, with the points that each costs.
constexpr std::array<std::pair<const char*, std::uint32_t>, 9> faults{{
  {"offered more chunks than the range can have", 20},
  {"offered another range of a stream than was requested", 20},
  {"offers nothing again and again", 20},
  {"offered a chunk that does not belong to the stream", 20},
  {"sent a malformed chunk", 50},
  {"sent a chunk that was not requested", 20},
  {"does not send the chunks that it has offered", 5}, // an honest peer may be busy
  {"offered chunks that do not belong to the file", 50},
  {"offered a file without having all of it", 5}, // or have a damaged disk
}};

} // namespace

const char* describe(stream_errc code) {
  return faults.at(static_cast<std::size_t>(code) - 1).first;
}

std::uint32_t cost_of(stream_errc code) {
  return faults.at(static_cast<std::size_t>(code) - 1).second;
}

syncer::syncer(options with)
  : with_(std::move(with)), done_(std::move(with_.done)), newest_(with_.last),
    subscriptions_{subscription{with_.first_id, live_timer},
                   subscription{with_.first_id + 1, history_timer}} {}

void syncer::start(time_point) {
  if (with_.last >= numbers_end)
    return end(refuse{stream_errc::wrong_range});
  auto& [live, history] = subscriptions_;
  if (with_.live)
    subscribe(live, {with_.last + 1, 0});
  if (const auto gap = after(history, 0))
    subscribe(history, *gap);
  if (is_over())
    end(ended{quit_reason::complete});
}

bool syncer::is_over() const {
  return std::ranges::none_of(subscriptions_, &subscription::is_active);
}

syncer::subscription* syncer::find(std::uint32_t id) {
  const auto found =
    std::ranges::find_if(subscriptions_, [&](const auto& one) { return one.is_active && one.id == id; });
  return found == subscriptions_.end() ? nullptr : &*found;
}

/// What a subscription needs behind this number. Nothing if it is complete.
std::optional<interval> syncer::after(const subscription& of, std::uint64_t number) const {
  if (&of == &subscriptions_.front())
    return interval{number + 1, 0};
  auto covered = done_;
  covered.add({0, number});
  const auto gap = covered.next();
  if (gap.first > with_.last)
    return std::nullopt;
  return interval{gap.first, gap.last == 0 ? with_.last : std::min(gap.last, with_.last)};
}

void syncer::subscribe(subscription& on, interval range) {
  on.is_active = true;
  on.asked = range;
  effects_.push(send{subscribe_frame(on.id, with_.stream, range.first, range.last)});
}

void syncer::handle(const flat<wire::StreamQuit>& quit, time_point now) {
  const auto why = static_cast<quit_reason>(quit->why());
  auto* const on = find(quit->id());
  if (!on)
    return;
  if (on->is_leaving) {
    if (why != quit_reason::unsubscribed)
      return; // it was sent before the peer knew
    const auto again = after(*on, on->batch->first - 1);
    on->is_leaving = false;
    on->batch.reset();
    on->coming.clear();
    return subscribe(*on, *again);
  }
  if (why != quit_reason::complete)
    return end(ended{why});
  on->asked.reset();
  go_on(*on, now);
}

void syncer::end(effect why) {
  for (auto& on : subscriptions_) {
    if (!std::exchange(on.is_active, false) || on.is_leaving)
      continue;
    if (on.batch)
      effects_.push(release{on.id});
    effects_.push(send{unsubscribe_frame(on.id)});
  }
  if (is_unsaved_)
    save_done();
  effects_.push(std::move(why));
}

// ---- offers

std::optional<stream_errc> syncer::fault_in(const wire::StreamOffered& offer, subscription& on) {
  const auto hashes = hashes_in(offer);
  const bool fits = on.asked && offer.first() == on.asked->first && offer.last() >= offer.first() &&
                    (on.asked->last == 0 || offer.last() <= on.asked->last);
  if (!fits || offer.last() >= numbers_end || offer.newest() >= numbers_end)
    return stream_errc::wrong_range;
  const auto covered = offer.last() - offer.first() + 1;
  if (hashes.size() > std::min<std::uint64_t>(batch_max, covered))
    return stream_errc::wrong_hashes;
  // Many chunks in a row may have been deleted, but the peer skips them in large steps.
  const bool is_small_step = hashes.empty() && offer.last() != on.asked->last && covered < batch_max;
  on.small_steps = is_small_step ? on.small_steps + 1 : 0;
  if ((hashes.empty() && on.asked->last == 0) || on.small_steps > small_steps_max)
    return stream_errc::endless_stream;
  if (with_.fits && !std::ranges::all_of(hashes, with_.fits))
    return stream_errc::wrong_bin;
  return std::nullopt;
}

void syncer::handle(const flat<wire::StreamOffered>& offer, time_point now) {
  auto* const on = find(offer->id());
  if (!on || on->is_leaving)
    return;
  if (!on->coming.empty() && offer->hashes()->size() == 0 &&
      on->batch == interval{offer->first(), offer->last()}) {
    on->coming.clear(); // the peer has deleted them
    return go_on(*on, now);
  }
  if (const auto fault = fault_in(*offer, *on))
    return end(refuse{*fault});
  newest_ = std::max({newest_, offer->newest(), offer->last()});
  on->asked.reset();
  on->next = offer;
  go_on(*on, now);
}

/// Ends the batch if all of its chunks are stored, and looks at the next offer.
void syncer::go_on(subscription& on, time_point now) {
  if (on.is_leaving || !on.unchecked.empty() || !on.coming.empty() || on.storing > 0)
    return;
  if (on.batch) {
    effects_.push(release{on.id});
    add_done(*std::exchange(on.batch, std::nullopt));
  }
  if (with_.keeps && on.next && on.next->hashes()->size() == 0 && !std::exchange(is_kept_, true)) {
    on.storing = 1;
    return effects_.push(keep{on.id});
  }
  if (on.next) {
    const interval range{on.next->first(), on.next->last()};
    auto claims = claims_in(*on.next);
    on.unchecked = hashes_in(*std::exchange(on.next, {}));
    if (on.unchecked.empty()) {
      add_done(range);
      return answer(on, range.last, {}, now);
    }
    on.batch = range;
    effects_.push(check{on.id, on.unchecked, std::move(claims)});
  } else if (!on.asked) {
    on.is_active = false;
    if (is_unsaved_)
      save_done();
    if (is_over())
      end(ended{quit_reason::complete});
  }
}

void syncer::handle(const checked& what, time_point now) {
  auto* const on = find(what.id);
  if (!on || on->unchecked.empty())
    return;
  std::vector<bool> wanted(on->unchecked.size());
  for (std::size_t i = 0; i < std::min(wanted.size(), what.missing.size()); ++i)
    wanted[i] = what.missing[i] && on->coming.insert(on->unchecked[i]).second;
  on->unchecked.clear();
  on->heard_at = now;
  if (!on->coming.empty())
    watch(*on, now);
  answer(*on, on->batch->last, wanted, now);
}

void syncer::answer(subscription& on, std::uint64_t covered, const std::vector<bool>& wanted,
                    time_point now) {
  on.asked = after(on, covered);
  const auto next = on.asked.value_or(interval{0, 0});
  effects_.push(send{wanted_frame(on.id, wanted, next.first, next.last, on.asked.has_value())});
  go_on(on, now);
}

// ---- chunks

bool syncer::handle(const delivered& what, time_point now) {
  if (is_over())
    return false;
  auto* const on = find(what.id);
  if (!on || on->coming.erase(what.address) == 0) {
    end(refuse{stream_errc::unrequested_chunk});
    return false;
  }
  ++on->storing;
  on->heard_at = now;
  on->pauses = 0;
  return true;
}

void syncer::handle(const stored& what, time_point now) {
  auto* const on = find(what.id);
  if (!on)
    return;
  on->storing -= std::min(on->storing, what.count);
  go_on(*on, now);
}

void syncer::add_done(interval range) {
  done_.add(range);
  is_unsaved_ = true;
  if (!is_saved_lately_)
    save_done();
}

void syncer::save_done() {
  is_unsaved_ = false;
  is_saved_lately_ = true;
  effects_.push(save{done_});
  effects_.push(arm{progress_timer, saved_every});
}

// ---- peers that are too slow

/// Sets the timer, unless it is set already. It then waits on if a chunk has come in the meantime.
void syncer::watch(subscription& on, time_point now) {
  if (!std::exchange(on.is_timed, true))
    effects_.push(arm{on.timer, on.heard_at + chunk_within - now});
}

void syncer::handle(reassured, time_point now) {
  for (auto& on : subscriptions_) {
    on.heard_at = now;
    on.pauses = 0;
  }
}

void syncer::expire(timer_id timer, time_point now) {
  if (timer == progress_timer) {
    is_saved_lately_ = false;
    if (is_unsaved_)
      save_done();
    return;
  }
  auto& on = subscriptions_[timer == live_timer ? 0 : 1];
  on.is_timed = false;
  if (!on.is_active || (on.coming.empty() && !on.is_leaving))
    return;
  if (now - on.heard_at >= chunk_within) {
    if (++on.pauses > pauses_max)
      return end(refuse{stream_errc::too_slow});
    if (!on.is_leaving)
      leave(on);
    on.heard_at = now;
  }
  watch(on, now);
}

/// Gives up the batch, so that others can get the chunks. What still comes of it is stored.
void syncer::leave(subscription& on) {
  on.is_leaving = true;
  on.asked.reset();
  on.next = {};
  effects_.push(release{on.id});
  effects_.push(send{unsubscribe_frame(on.id)});
}

syncer::view syncer::snapshot() const {
  std::uint64_t covered = 0;
  for (const auto& one : done_.ranges())
    if (one.first <= newest_)
      covered += std::min(one.last, newest_) - std::max<std::uint64_t>(one.first, 1) + 1;
  return {newest_, newest_ - covered, newest_ == covered, done_.complete_to()};
}

} // namespace troupe::chunks

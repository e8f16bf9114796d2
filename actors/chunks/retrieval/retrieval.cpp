// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/retrieval/retrieval.hpp"

#include "messages/codec/hex.hpp"
#include "messages/types/overloaded.hpp"

#include <fmt/format.h>

namespace troupe::chunks {

// ---- those who wait

void retrieval::handle(const want& order, time_point now) {
  if (const auto known = recent_.find(order.chunk); known != recent_.end() && !order.is_probe)
    return effects_.push(answer{order.id, known->second});
  add(order.chunk, {{}, order.within, order.id, order.reader, order.is_probe}, now);
}

void retrieval::add(const digest& chunk, waiter who, time_point now) {
  const waiter_key key{chunk, who.how.who = ++last_waiter_};
  who.how.until = now + who.within;
  if (who.request)
    requests_.emplace(*who.request, key);
  waiters_.emplace(key, who);
  const bool has_to_queue = fetches_.size() >= fetches_max && !fetches_.contains(chunk);
  if (waiters_.size() > waiters_max || (has_to_queue && (who.request || queued_.size() >= waiters_max)))
    end_wait(key, unexpected(fetch_errc::busy));
  else if (has_to_queue)
    queued_.push_back(chunk);
  else
    fetches_.contains(chunk) ? tell(chunk, who.how) : look_for(chunk);
}

std::vector<retrieval::waiter_key> retrieval::waiting_for(const digest& chunk) const {
  std::vector<waiter_key> keys;
  for (auto at = waiters_.lower_bound({chunk, 0}); at != waiters_.end() && at->first.first == chunk; ++at)
    keys.push_back(at->first);
  return keys;
}

void retrieval::end_wait(const waiter_key& who, found_chunk chunk) {
  const auto gone = waiters_.extract(who);
  if (!gone)
    return;
  const auto& request = gone.mapped().request;
  if (!request)
    return effects_.push(answer{gone.mapped().user, std::move(chunk)});
  if (requests_.erase(*request) > 0) // otherwise it was cancelled
    reply(*request, std::move(chunk).value_or(bytes{}));
}

/// An empty chunk was not found.
void retrieval::reply(const request_key& request, const bytes& chunk) {
  effects_.push(send{request.first, answer_frame(request.second, chunk.empty() ? nullptr : &chunk)});
}

void retrieval::handle(const leave& reader, time_point) {
  for (auto next = waiters_.begin(); next != waiters_.end();)
    if (const auto at = next++;
        at->second.reader == reader.reader &&
        (reader.only.empty() || std::ranges::count(reader.only, at->first.first) > 0)) {
      tell(at->first.first, fetch::leave{at->first.second});
      end_wait(waiter_key{at->first}, unexpected(fetch_errc::cancelled));
    }
}

// ---- requests of peers

void retrieval::handle(const from_peer<wire::ChunkRequest>& request, time_point) {
  const auto id = request.message->id();
  if (const auto known = recent_.find(address_in(*request.message)); known != recent_.end())
    reply({request.peer, id}, known->second);
  else if (request.message->hops() == 0 || requests_.contains({request.peer, id}))
    effects_.push(send{request.peer, answer_frame(id, nullptr)});
  else
    effects_.push(look_up{request});
}

bool retrieval::handle(const looked_up& found, time_point now) {
  const auto& [peer, request] = found.request;
  const auto open =
    std::distance(requests_.lower_bound({peer, 0}), requests_.upper_bound({peer, ~std::uint64_t{0}}));
  const bool is_answered = !found.chunk.empty() || open >= std::ptrdiff_t{requests_max};
  if (is_answered)
    reply({peer, request->id()}, found.chunk);
  if (is_answered || requests_.contains({peer, request->id()}))
    return false;
  const auto* const origin = around_->place_of(peer);
  const fetch::wait how{0, {}, origin ? std::optional{*origin} : std::nullopt, request->hops()};
  add(address_in(*request), {how, forwarded_within, 0, 0, false, request_key{peer, request->id()}}, now);
  return true;
}

void retrieval::handle(const from_peer<wire::ChunkCancel>& cancel, time_point) {
  if (const auto gone = requests_.extract({cancel.peer, cancel.message->id()})) {
    tell(gone.mapped().first, fetch::leave{gone.mapped().second});
    waiters_.erase(gone.mapped());
  }
}

// ---- fetches

/// Starts a fetch if somebody waits for the chunk, and there is none.
void retrieval::look_for(const digest& chunk) {
  if (waiting_for(chunk).empty() || fetches_.contains(chunk))
    return;
  const auto key = fmt::format("{}-{}", to_hex(byte_view{chunk}.first(4)), ++last_waiter_);
  fetches_.emplace(chunk, open_fetch{key});
  effects_.push(start_fetch{key, chunk});
}

/// The time of those who wait begins now, as they may have been queued.
retrieval::plan retrieval::handle(const starting& next, time_point now) {
  auto& open = fetches_.at(next.chunk);
  by_id_.erase(std::exchange(open.first_id, next_id_ += fetch::asked_max));
  open.started_at = now;
  by_id_.emplace(open.first_id, next.chunk);
  plan first{fetch{next.chunk, around_, times_.patience(), open.first_id}, {}};
  for (const auto& key : waiting_for(next.chunk)) {
    auto& who = waiters_.at(key);
    who.how.until = now + who.within;
    first.second.push_back(who.how);
  }
  return first;
}

void retrieval::tell(const digest& chunk, decltype(tell_fetch::input) input) {
  if (const auto known = fetches_.find(chunk); known != fetches_.end())
    effects_.push(tell_fetch{known->second.key, std::move(input)});
}

void retrieval::handle(const moved& to, time_point) {
  around_ = to.now;
  for (const auto& [chunk, open] : fetches_)
    tell(chunk, to);
}

void retrieval::handle(const offered& offer, time_point) {
  for (const auto& chunk : offer.chunks)
    tell(chunk, fetch::offered{offer.by});
}

std::string retrieval::fetch_of(std::uint64_t request) const {
  const auto after = by_id_.upper_bound(request);
  return after == by_id_.begin() ? std::string{} : fetches_.at(std::prev(after)->second).key;
}

void retrieval::handle(const report& told, time_point now) {
  std::visit(overloaded{[&](const fetch::missed& missed) {
                          end_wait({told.chunk, missed.who}, unexpected(missed.why));
                        },
                        [&](const fetch::measured& measured) { note_answer(told.chunk, measured, now); },
                        [&](const fetch::over& over) { end_fetch(told.chunk, over.chunk); }},
             told.news);
}

/// A transfer only fails when it makes no progress. Each fetch has a limited number of earlier ones, so a
/// peer cannot keep it waiting for ever.
void retrieval::note_answer(const digest& chunk, const fetch::measured& timing, time_point now) {
  constexpr std::chrono::milliseconds slow{200};
  constexpr std::chrono::seconds together{1}; // fetches that start within this time may ask in any order
  times_.add(timing.latency);
  const auto open = fetches_.find(chunk);
  if (open == fetches_.end())
    return;
  open->second.is_kept =
    std::ranges::any_of(waiting_for(chunk), [&](const auto& key) { return !waiters_.at(key).is_probe; });
  if (timing.latency < slow)
    return;
  std::erase_if(progress_told_, [&](const auto& told) { return now - told.second >= together; });
  if (progress_told_.emplace(timing.by, now).second)
    for (const auto& [address, later] : fetches_)
      if (later.started_at + together >= open->second.started_at)
        tell(address, fetch::progress{timing.by});
}

/// All waiters get the chunk. Without one, those that came too late for this fetch get a new one.
void retrieval::end_fetch(const digest& address, const std::optional<bytes>& chunk) {
  const auto gone = fetches_.extract(address);
  if (!gone)
    return;
  by_id_.erase(gone.mapped().first_id);
  effects_.push(stop_fetch{gone.mapped().key});
  if (chunk) {
    for (const auto& who : waiting_for(address))
      end_wait(who, *chunk);
    if (gone.mapped().is_kept && recent_.emplace(address, *chunk).second)
      recent_order_.push_back(address);
    for (; recent_order_.size() > recent_max; recent_order_.pop_front())
      recent_.erase(recent_order_.front());
    effects_.push(retrieved{address, *chunk, gone.mapped().is_kept && is_responsible(*around_, address)});
  }
  look_for(address);
  for (; !queued_.empty() && fetches_.size() < fetches_max; queued_.pop_front())
    look_for(queued_.front());
}

} // namespace troupe::chunks

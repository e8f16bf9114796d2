// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/files/downloads.hpp"

#include "actors/chunks/sync/file_stream.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

constexpr timer_id silence_timer{1};
constexpr std::chrono::seconds silence_looked_for_every{1};

} // namespace

// ---- readers

void downloads::handle(const want& what, time_point now) {
  if (const auto known = readings_.find(what.reader); known != readings_.end()) {
    known->second.is_waiting = true;
    return go_on(known, now);
  }
  if (around_->full.empty() || readings_.size() >= readers_max)
    return effects_.push(failed{what.reader});
  readings_.emplace(what.reader, reading{what.file, what.first, what.end});
  effects_.push(look{what.reader, what.file});
  if (readings_.size() == 1)
    effects_.push(arm{silence_timer, silence_looked_for_every});
}

void downloads::handle(const found& what, time_point now) {
  const auto at = readings_.find(what.reader);
  if (at == readings_.end())
    return;
  auto& one = at->second;
  one.size = what.size.value_or(0);
  one.end = std::min(one.end, one.size);
  if (one.size > chunk_size && one.next < one.end)
    return ask_next(at, now);
  effects_.push(failed{what.reader}); // if the file is a single chunk, that one has just come
  readings_.erase(at);
}

void downloads::handle(const leave& who, time_point) {
  const auto at = readings_.find(who.reader);
  if (at == readings_.end())
    return;
  stop(at->second);
  if (at->second.is_waiting)
    effects_.push(failed{who.reader});
  readings_.erase(at);
}

/// Gives the reader what is there, and requests the next batch if there is room.
void downloads::go_on(entry at, time_point now) {
  auto& one = at->second;
  if (one.is_waiting && !one.ready.empty()) {
    one.is_waiting = false;
    effects_.push(piece{at->first, std::exchange(one.ready, {})});
  }
  if (one.offer && one.batch.empty() && one.ready.size() < ahead_max)
    answer(one, now);
  const bool is_complete = one.next >= one.end;
  if (!one.is_waiting || (one.from && !is_complete))
    return;
  stop(one);
  effects_.push(is_complete ? effect{piece{at->first, {}}} : effect{failed{at->first}});
  readings_.erase(at);
}

// ---- whom to ask

void downloads::handle(const moved& to, time_point now) {
  around_ = to.now;
  std::erase_if(left_, [&](const auto& one) {
    if (is_gone(one.first))
      return false;
    effects_.push(send{one.first, unsubscribe_frame(one.second)});
    return true;
  });
  for (auto next = readings_.begin(); next != readings_.end();) {
    const auto at = next++;
    // They can be asked again when they come back.
    std::erase_if(at->second.asked, [&](const peer_id& who) { return is_gone(who); });
    if (at->second.from && is_gone(*at->second.from))
      ask_next(at, now);
  }
}

downloads::entry downloads::find(const peer_id& from, std::uint32_t id) {
  return std::ranges::find_if(
    readings_, [&](const auto& item) { return item.second.from == from && item.second.id == id; });
}

/// All streams of a node share a lane, so one that seems to be silent may only wait behind the others. That
/// includes those that have just ended.
void downloads::heard(const peer_id& from, time_point now) {
  for (auto& [reader, one] : readings_)
    if (one.from == from)
      one.heard_at = now;
}

/// Unsubscribes, unless everything has come: then the peer ends the stream itself.
void downloads::stop(reading& one) {
  if (const auto from = std::exchange(one.from, std::nullopt); from && one.next < one.end) {
    effects_.push(send{*from, unsubscribe_frame(one.id)});
    // Perhaps only this node's lane has closed. Then the peer would keep the subscription, and it has room
    // for only so many.
    if (is_gone(*from))
      left_.emplace_back(*from, one.id);
    if (left_.size() > left_max)
      left_.pop_front();
  }
  one.due = 0;
  one.offer = {};
  one.batch.clear();
  one.chunks.clear();
}

/// Goes on with the stream of another node, from the batch on that the reader needs next, if it needs one.
void downloads::ask_next(entry at, time_point now) {
  auto& one = at->second;
  stop(one);
  std::erase_if(avoided_, [&](const auto& item) { return item.second <= now; });
  auto without = one.asked;
  for (const auto& [who, until] : avoided_)
    without.insert(who);
  if (one.next < one.end)
    one.from = next_hop(*around_, one.file, std::nullopt, without);
  if (!one.from)
    return go_on(at, now);
  one.asked.insert(*one.from);
  one.id = next_id_++;
  one.due = one.next / batch_bytes * chunk_branches + 1;
  one.heard_at = now;
  effects_.push(
    send{*one.from, subscribe_frame(one.id, stream_of_file(one.file), one.due, last_in_stream(one.size))});
}

void downloads::avoid(entry at, time_point now) {
  avoided_[*at->second.from] = now + avoided_for;
  ask_next(at, now);
}

void downloads::blame(entry at, stream_errc why, time_point now) {
  effects_.push(refuse{*at->second.from, why});
  avoid(at, now);
}

void downloads::expire(timer_id, time_point now) {
  for (auto next = readings_.begin(); next != readings_.end();) {
    const auto at = next++;
    const auto& one = at->second;
    const bool has_to_send = one.from && (one.due != 0 || !one.batch.empty());
    if (has_to_send && now - one.heard_at >= patience)
      avoid(at, now);
  }
  if (!readings_.empty())
    effects_.push(arm{silence_timer, silence_looked_for_every});
}

// ---- streams

void downloads::handle(const from_peer<wire::StreamOffered>& offer, time_point now) {
  heard(offer.peer, now);
  const auto at = find(offer.peer, offer.message->id());
  if (at == readings_.end()) // the peer has not noticed yet that nobody reads any more
    return effects_.push(send{offer.peer, unsubscribe_frame(offer.message->id())});
  auto& one = at->second;
  if (offer.message->hashes()->size() == 0)
    return ask_next(at, now); // the peer cannot find some of the chunks
  const auto size = check_offer(one.file, *offer.message);
  if (!size)
    return blame(at, size.error(), now);
  if (offer.message->first() != one.due)
    return blame(at, stream_errc::wrong_range, now);
  one.due = 0;
  one.offer = offer.message;
  go_on(at, now);
}

/// Requests those chunks of the offer that the reader needs, and the next offer.
void downloads::answer(reading& one, time_point now) {
  const auto offer = std::exchange(one.offer, {});
  const auto hashes = hashes_in(*offer);
  std::vector<bool> wanted(hashes.size());
  auto offset = (offer->first() - 1) * chunk_size;
  for (std::size_t i = 0; i < wanted.size(); ++i, offset += chunk_size)
    if (offset + chunk_size > one.next && offset < one.end) {
      one.batch.push_back(hashes[i]);
      wanted[i] = one.chunks.try_emplace(hashes[i]).second; // a chunk can occur several times
    }
  const bool more = offset < one.end;
  one.due = more ? offer->last() + 1 : 0;
  one.heard_at = now;
  effects_.push(
    send{*one.from, wanted_frame(one.id, wanted, one.due, more ? last_in_stream(one.size) : 0, more)});
}

void downloads::handle(const delivered& what, time_point now) {
  heard(what.from, now);
  const auto at = find(what.from, what.stream);
  if (at == readings_.end())
    return;
  auto& one = at->second;
  if (!checked_span(what.chunk))
    return blame(at, stream_errc::false_chunk, now);
  const auto known = one.chunks.find(address_of_chunk(what.chunk));
  if (known == one.chunks.end() || !known->second.empty())
    return blame(at, stream_errc::unrequested_chunk, now);
  known->second = to_bytes(what.chunk);
  if (!join(one))
    stop(one);
  go_on(at, now);
}

/// Moves chunks to `ready`, in the order of the file. Returns false if the span of one is wrong. The file was
/// made that way, so no other node can help.
bool downloads::join(reading& one) {
  for (; !one.batch.empty(); one.batch.pop_front()) {
    const auto& chunk = one.chunks.at(one.batch.front());
    if (chunk.empty())
      return true;
    const auto skipped = one.next % chunk_size;
    if (*checked_span(chunk) != std::min<std::uint64_t>(chunk_size, one.size - (one.next - skipped)))
      return false;
    const auto content = byte_view{chunk}.subspan(span_size + skipped);
    one.ready += as_text(content);
    one.next += content.size();
  }
  one.chunks.clear();
  return true;
}

void downloads::handle(const from_peer<wire::StreamQuit>& quit, time_point now) {
  const auto at = find(quit.peer, quit.message->id());
  if (at == readings_.end())
    return;
  at->second.from.reset(); // it needs no StreamUnsubscribe
  ask_next(at, now);
}

} // namespace troupe::chunks

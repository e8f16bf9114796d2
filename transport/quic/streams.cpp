// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/streams.hpp"

#include <algorithm>
#include <utility>

namespace troupe::transport::quic {
namespace {

constexpr std::size_t turn_size = 16 * 1024;
// Other libraries stop a stream with 0 when they merely close it. So our resets have another code.
constexpr std::uint64_t reset_code = 1;

// QUIC counts streams from 0, which is no stream_id.

stream_id lane_of(std::int64_t id) {
  return static_cast<stream_id>(id) + 1;
}

std::int64_t quic_id_of(stream_id id) {
  return static_cast<std::int64_t>(id) - 1;
}

} // namespace

void stream_set::attach(ngtcp2_conn* conn, stream_events& events) {
  conn_ = conn;
  events_ = &events;
}

stream_set::stream* stream_set::find(std::int64_t id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : &found->second;
}

stream_set::stream* stream_set::find_live(std::int64_t id) {
  auto* of = find(id);
  return of && of->window ? of : nullptr;
}

// The caller has reserved its window.
void stream_set::add(std::int64_t id) {
  streams_.try_emplace(id, sends_).first->second.window.emplace(windows_);
}

void stream_set::end_lane(std::int64_t id, stream& of) {
  of.window.reset();
  if (ngtcp2_conn_is_local_stream(conn_, id) != 0)
    --outbound_;
}

void stream_set::end_if_finished(std::int64_t id) {
  if (auto* of = find_live(id); of && of->finish_sent && of->finish_received) {
    end_lane(id, *of);
    events_->stream_ended(lane_of(id), transport_errc::none);
  }
}

// ---- muxer

stream_id stream_set::open() {
  if (outbound_ >= options_.streams.outbound_max || !windows_.reserve(initial_window))
    return 0;
  std::int64_t id = 0;
  if (ngtcp2_conn_open_bidi_stream(conn_, &id, nullptr) != 0) {
    windows_.release(initial_window);
    return 0;
  }
  add(id);
  ++outbound_;
  return lane_of(id);
}

void stream_set::limit_window(stream_id id, std::uint32_t size_max) {
  if (auto* of = find_live(quic_id_of(id)))
    of->window->limit(size_max);
}

bool stream_set::write(stream_id id, chunk_ptr data) {
  auto* of = find_live(quic_id_of(id));
  if (!of || of->finish_wanted || data->size() == 0)
    return true;
  if (of->unsent + data->size() > options_.send_queue_max || !of->memory.reserve(data->size()))
    return false;
  of->unsent += data->size();
  of->chunks.push_back(std::move(data));
  make_ready(quic_id_of(id), *of);
  return true;
}

bool stream_set::grant(stream_id id, std::size_t n, time_point now) {
  auto* of = find_live(quic_id_of(id));
  if (!of)
    return false;
  const auto round_trip = std::chrono::nanoseconds{statistics_of(conn_).smoothed_rtt};
  const auto credit = of->window->give_back(n, now, round_trip);
  return credit && ngtcp2_conn_extend_max_stream_offset(conn_, quic_id_of(id), *credit) == 0;
}

void stream_set::finish(stream_id id) {
  if (auto* of = find_live(quic_id_of(id)); of && !std::exchange(of->finish_wanted, true))
    make_ready(quic_id_of(id), *of);
}

void stream_set::reset(stream_id id) {
  auto* of = find_live(quic_id_of(id));
  if (!of)
    return;
  end_lane(quic_id_of(id), *of);
  of->is_reset = true;
  // ngtcp2 may still read the chunks that it has been given.
  of->chunks.resize(of->next_chunk + (of->next_offset > 0 ? 1 : 0));
  of->memory.release(std::exchange(of->unsent, 0));
  to_reset_.push_back(quic_id_of(id));
}

void stream_set::probe(duration limit, time_point now) {
  wants_ping = true;
  answer_due = std::min(answer_due.value_or(time_point::max()), now + limit);
}

// ---- events

void stream_set::confirmed() {
  if (events_ && !std::exchange(confirmed_, true))
    events_->heard();
}

void stream_set::opened(std::int64_t id) {
  if (!events_)
    return;
  confirmed();
  if (!windows_.reserve(initial_window)) {
    to_reset_.push_back(id);
    return events_->stream_refused();
  }
  add(id);
  events_->stream_opened(lane_of(id));
}

void stream_set::received(std::int64_t id, byte_view data, bool is_last) {
  if (!events_)
    return;
  // The connection gets its credit back at once. Otherwise a stream that is not read would stop the others.
  ngtcp2_conn_extend_max_offset(conn_, data.size());
  auto* of = find_live(id);
  if (!of)
    return;
  of->window->take(static_cast<std::uint32_t>(data.size())); // ngtcp2 has checked the credit
  events_->deliver(lane_of(id), data);
  if (!is_last || !of->window || std::exchange(of->finish_received, true))
    return;
  events_->stream_finished(lane_of(id));
  end_if_finished(id);
}

void stream_set::acknowledged(std::int64_t id, std::size_t n) {
  auto* of = find(id);
  if (!of)
    return;
  of->memory.release(n);
  if (n > 0)
    of->unacknowledged_since.reset();
  for (of->acknowledged += n; of->next_chunk > 0 && of->acknowledged >= of->chunks.front()->size();
       --of->next_chunk) {
    of->acknowledged -= of->chunks.front()->size();
    of->chunks.pop_front();
  }
}

void stream_set::unblocked(std::int64_t id) {
  if (auto* of = find(id))
    make_ready(id, *of);
}

// In QUIC a reset ends one direction, but a lane ends in both.
void stream_set::reset_by_peer(std::int64_t id) {
  if (!find_live(id))
    return;
  reset(lane_of(id));
  events_->stream_ended(lane_of(id), transport_errc::lane_reset);
}

// If the lane is still open, the peer has finished its direction and stopped ours.
void stream_set::closed(std::int64_t id, bool has_failed) {
  if (!events_)
    return;
  if (auto* of = find_live(id)) {
    const bool is_whole = !has_failed && of->finish_received && of->unsent == 0;
    end_lane(id, *of);
    events_->stream_ended(lane_of(id), is_whole ? transport_errc::none : transport_errc::lane_reset);
  }
  streams_.erase(id);
  // The limit of QUIC counts all streams that were ever opened.
  if (ngtcp2_conn_is_local_stream(conn_, id) == 0)
    ngtcp2_conn_extend_max_streams_bidi(conn_, 1);
}

// ---- writing packets

void stream_set::send_resets() {
  for (const auto id : std::exchange(to_reset_, {}))
    shut_down_stream(conn_, id, reset_code);
}

void stream_set::make_ready(std::int64_t id, stream& of) {
  if (of.has_output() && !std::exchange(of.is_ready, true))
    ready_.push_back(id);
}

stream_set::stream& stream_set::leave_ready() {
  auto& of = streams_.at(ready_.front());
  of.is_ready = false;
  ready_.pop_front();
  turn_used_ = 0;
  return of;
}

void stream_set::next_offer(stream_offer& offer) {
  offer.id = -1;
  offer.count = offer.size = 0;
  offer.finishes = false;
  while (!ready_.empty() && !find_live(ready_.front()))
    ready_.pop_front();
  if (ready_.empty())
    return;
  offer.id = ready_.front();
  const auto& of = streams_.at(offer.id);
  auto skipped = of.next_offset;
  for (auto i = of.next_chunk;
       i < of.chunks.size() && offer.count < offer.pieces.size() && offer.size < packet_max; ++i) {
    const auto size = of.chunks[i]->size() - skipped;
    offer.pieces[offer.count++] = {of.chunks[i]->data() + std::exchange(skipped, 0), size};
    offer.size += size;
  }
  offer.finishes = of.finish_wanted && offer.size == of.unsent;
}

void stream_set::taken(const stream_offer& offer, std::size_t n) {
  auto& of = streams_.at(offer.id);
  of.unsent -= n;
  for (of.next_offset += n;
       of.next_chunk < of.chunks.size() && of.next_offset >= of.chunks[of.next_chunk]->size();)
    of.next_offset -= of.chunks[of.next_chunk++]->size();
  of.finish_sent = offer.finishes && n == offer.size;
  events_->sent(lane_of(offer.id), n);
  turn_used_ += n;
  if (!of.has_output() || turn_used_ >= turn_size)
    make_ready(offer.id, leave_ready());
  if (of.finish_sent)
    end_if_finished(offer.id);
}

void stream_set::blocked() {
  leave_ready();
}

// The peer may still be answering. If data of ours is lost, the lane is reset when that answer has ended.
void stream_set::stopped() {
  const auto id = ready_.front();
  auto& of = leave_ready();
  of.is_stopped = true;
  of.finish_sent = of.unsent == 0;
  end_if_finished(id);
}

bool stream_set::has_unacknowledged() const {
  return std::ranges::any_of(streams_, [](const auto& entry) {
    const stream& of = entry.second;
    return !of.is_reset && (of.memory.used() > 0 || of.has_output());
  });
}

bool stream_set::is_stuck(duration limit, time_point now) {
  for (auto& [id, of] : streams_) {
    if (of.is_reset || of.is_stopped || of.memory.used() == of.unsent)
      continue;
    of.unacknowledged_since = of.unacknowledged_since.value_or(now);
    if (now - *of.unacknowledged_since >= limit)
      return true;
  }
  return false;
}

} // namespace troupe::transport::quic

// SPDX-License-Identifier: BSD-3-Clause
#include "transport/mplex/mplex_muxer.hpp"

#include "messages/codec/uvarint.hpp"
#include "transport/multistream/message.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::transport::mplex {
namespace {

// Each side numbers the streams that it opens from 0. So an id has the number and the side.

stream_id id_of_stream(std::uint64_t number, bool is_inbound) {
  return 2 * number + (is_inbound ? 2 : 1);
}

bool is_inbound(stream_id id) {
  return id % 2 == 0;
}

constexpr std::uint64_t flag_invalid = 7;

} // namespace

// The flag is 0 to open. The other kinds have two each: an odd one for the side that did not open the stream.
bytes mplex_muxer::header_of(stream_id id, frame_kind kind, std::size_t length) {
  const auto flag = 2 * static_cast<std::uint64_t>(kind) - (is_inbound(id) ? 1 : 0);
  bytes header;
  append_uvarint(header, (id - 1) / 2 << 3 | flag);
  append_uvarint(header, length);
  return header;
}

// ---- streams

mplex_muxer::stream* mplex_muxer::find(stream_id id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : &found->second;
}

// Returns false if a limit is reached.
bool mplex_muxer::add(stream_id id) {
  const auto& limits = options_.streams;
  if (is_inbound(id) ? inbound_ >= limits.inbound_max : streams_.size() - inbound_ >= limits.outbound_max)
    return false;
  if (!streams_.try_emplace(id, windows_, sends_).first->second.memory.reserve(initial_window)) {
    streams_.erase(id);
    return false;
  }
  inbound_ += is_inbound(id) ? 1u : 0u;
  return true;
}

void mplex_muxer::erase(stream_id id) {
  inbound_ -= is_inbound(id) ? 1u : 0u;
  streams_.erase(id);
  holding_.erase(id);
  overdue_at_.erase(id);
}

stream_id mplex_muxer::open() {
  const auto id = id_of_stream(next_number_++, false);
  if (!add(id))
    return 0;
  control_.push_back(header_of(id, frame_kind::open, 0));
  return id;
}

bool mplex_muxer::write(stream_id id, chunk_ptr data) {
  auto* of = find(id);
  if (!of || of->finish_wanted || data->size() == 0)
    return true;
  if (of->queue.bytes() + data->size() > options_.send_queue_max || !of->queue.push(std::move(data)))
    return false;
  make_ready(id, *of);
  return true;
}

bool mplex_muxer::grant(stream_id id, std::size_t n, time_point) {
  auto* of = find(id);
  if (!of)
    return false;
  of->credit += std::min<std::size_t>(n, initial_window - of->credit);
  return !of->held.empty();
}

void mplex_muxer::finish(stream_id id) {
  if (auto* of = find(id); of && !std::exchange(of->finish_wanted, true))
    make_ready(id, *of);
}

void mplex_muxer::reset(stream_id id) {
  if (!find(id))
    return;
  control_.push_back(header_of(id, frame_kind::reset, 0));
  erase(id);
}

void mplex_muxer::end_if_finished(stream_id id) {
  if (const auto* of = find(id); of && of->finish_sent && of->finish_delivered) {
    erase(id);
    events_.stream_ended(id, transport_errc::none);
  }
}

// ---- sending

void mplex_muxer::make_ready(stream_id id, stream& of) {
  if (!std::exchange(of.is_ready, true))
    ready_.push_back(id);
}

void mplex_muxer::produce(record_writer& to) {
  for (; !to.is_full() && !control_.empty(); control_.pop_front())
    to.write(control_.front());
  while (!to.is_full() && !ready_.empty()) {
    const auto id = ready_.front();
    ready_.pop_front();
    auto* of = find(id);
    if (!of || !std::exchange(of->is_ready, false))
      continue;
    if (of->queue.empty()) {
      to.write(header_of(id, frame_kind::close, 0));
      of->finish_sent = true;
      end_if_finished(id);
      continue;
    }
    const auto length = std::min(of->queue.front_left(), yamux::frame_payload_max);
    to.write(header_of(id, frame_kind::data, length), *of->queue.front(), of->queue.offset(), length);
    of->queue.advance(length);
    events_.sent(id, length);
    if (!of->queue.empty() || of->finish_wanted)
      make_ready(id, *of);
  }
}

// ---- signs of life

// mplex has no ping. But every libp2p peer answers the first line of multistream on a new stream.
void mplex_muxer::open_probe() {
  if (probe_ != 0)
    control_.push_back(header_of(probe_, frame_kind::reset, 0));
  probe_ = id_of_stream(next_number_++, false);
  bytes line;
  multistream::append_message(line, multistream::header_text);
  control_.push_back(header_of(probe_, frame_kind::open, 0));
  control_.push_back(header_of(probe_, frame_kind::data, line.size()));
  control_.push_back(std::move(line));
}

void mplex_muxer::probe(duration limit, time_point now) {
  if (!answer_due_)
    open_probe();
  answer_due_ = std::min(answer_due_.value_or(time_point::max()), now + limit);
}

void mplex_muxer::note_arrival(time_point now) {
  heard_at_ = now;
  answer_due_.reset();
}

transport_errc mplex_muxer::tick(time_point now) {
  for (const auto& [id, due] : std::map{overdue_at_})
    if (now >= due)
      overflow(id);
  if (answer_due_ && now >= *answer_due_)
    return transport_errc::keepalive_timeout;
  if (!answer_due_ && now - heard_at_ >= options_.keepalive_idle)
    probe(options_.keepalive_timeout, now);
  return transport_errc::none;
}

// ---- receiving

transport_errc mplex_muxer::read(secure_channel& from, time_point now) {
  for (bool more = true; more;) {
    if (payload_left_ > 0)
      more = read_payload(from, now);
    else if (const auto why = read_header(from, now, more); why != transport_errc::none)
      return why;
  }
  return transport_errc::none;
}

// Reads one byte, as the size of a header is not known before its end.
transport_errc mplex_muxer::read_header(secure_channel& from, time_point now, bool& more) {
  std::array<std::uint8_t, 1> next{};
  more = from.read(next) == 1;
  if (!more)
    return transport_errc::none;
  header_.push_back(next.front());
  const auto tag = read_uvarint(header_);
  const auto length = tag ? read_uvarint(byte_view{header_}.subspan(tag->size)) : tag;
  if (!length)
    return length.error() == uvarint_errc::truncated ? transport_errc::none : transport_errc::mux_violation;
  if ((tag->value & 7) == flag_invalid || length->value > payload_max)
    return transport_errc::mux_violation;
  // A peer that never reads could make answers pile up.
  const auto owed_max = options_.control_max + options_.streams.inbound_max + options_.streams.outbound_max;
  if (control_.size() > owed_max || ready_.size() > owed_max)
    return transport_errc::memory_exceeded;
  header_.clear();
  note_arrival(now);
  if (!std::exchange(heard_, true))
    events_.heard();
  return receive_frame(tag->value, length->value);
}

transport_errc mplex_muxer::receive_frame(std::uint64_t tag, std::size_t length) {
  const auto flag = tag & 7;
  const auto kind = static_cast<frame_kind>((flag + 1) / 2);
  const auto id = id_of_stream(tag >> 3, flag % 2 == 0);
  auto* of = find(id);
  payload_left_ = length;
  payload_of_ = kind == frame_kind::data && of && !of->finish_received ? id : 0;
  if (id == probe_) {
    control_.push_back(header_of(std::exchange(probe_, 0), frame_kind::reset, 0));
  } else if (kind == frame_kind::open) {
    if (of)
      return transport_errc::mux_violation;
    if (add(id)) {
      events_.stream_opened(id);
    } else {
      control_.push_back(header_of(id, frame_kind::reset, 0));
      events_.stream_refused();
    }
  } else if (of && kind == frame_kind::close) {
    of->finish_received = true;
    deliver(id);
  } else if (of && kind == frame_kind::reset) {
    erase(id);
    events_.stream_ended(id, transport_errc::lane_reset);
  }
  return transport_errc::none;
}

// Returns false if the channel has no more data.
bool mplex_muxer::read_payload(secure_channel& from, time_point now) {
  note_arrival(now);
  auto* of = find(payload_of_);
  if (of && (!of->held.empty() || of->credit == 0)) {
    std::array<std::uint8_t, 4096> buffer; // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it
    const auto room = std::span{buffer}.first(std::min(buffer.size(), payload_left_));
    const auto got = from.read(room);
    payload_left_ -= got;
    hold(payload_of_, *of, room.first(got), now);
    return got == room.size();
  }
  const auto room = of ? events_.prepare(payload_of_, std::min(payload_left_, of->credit))
                       : events_.prepare(0, payload_left_);
  const auto got = from.read(room);
  payload_left_ -= got;
  if (of = find(payload_of_); of) // the handler may have reset it
    of->credit -= got;
  events_.commit(got);
  return got == room.size();
}

void mplex_muxer::hold(stream_id id, stream& of, byte_view data, time_point now) {
  if (data.empty())
    return;
  if (!of.memory.reserve(data.size()))
    return overflow(id);
  of.held.insert(of.held.end(), data.begin(), data.end());
  holding_.insert(id);
  if (of.held.size() >= backlog_max)
    overdue_at_.try_emplace(id, now + pause_max);
}

void mplex_muxer::overflow(stream_id id) {
  reset(id);
  events_.stream_ended(id, transport_errc::memory_exceeded);
}

void mplex_muxer::deliver_held() {
  if (holding_.empty())
    return;
  for (const auto id : std::set{holding_})
    deliver(id);
}

// The handler may reset the stream in each call, so it is looked up again after each one.
void mplex_muxer::deliver(stream_id id) {
  auto* of = find(id);
  for (; of && !of->held.empty() && of->credit > 0; of = find(id)) {
    const auto room = events_.prepare(id, std::min(of->held.size(), of->credit));
    if (of = find(id); !of)
      return events_.commit(0);
    const auto end = of->held.begin() + static_cast<std::ptrdiff_t>(room.size());
    std::copy(of->held.begin(), end, room.begin());
    of->held.erase(of->held.begin(), end);
    of->memory.release(room.size());
    of->credit -= room.size();
    events_.commit(room.size());
  }
  if (of && of->held.size() <= backlog_max / 2)
    overdue_at_.erase(id);
  if (!of || !of->held.empty())
    return;
  holding_.erase(id);
  if (of->finish_received && !std::exchange(of->finish_delivered, true)) {
    events_.stream_finished(id);
    end_if_finished(id);
  }
}

} // namespace troupe::transport::mplex

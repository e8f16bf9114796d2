// SPDX-License-Identifier: BSD-3-Clause
#include "transport/yamux/yamux_muxer.hpp"

#include <algorithm>
#include <utility>

namespace troupe::transport::yamux {

void yamux_muxer::limit_window(stream_id id, std::uint32_t size_max) {
  session_.limit_window(narrow(id), std::min(size_max, window_max_));
  // The credit for the negotiation goes out with its answer, so that the handler gets a whole window.
  session_.announce(narrow(id));
}

bool yamux_muxer::grant(stream_id id, std::size_t n, time_point now) {
  session_.grant(narrow(id), n, now);
  return session_.wants_to_send();
}

void yamux_muxer::go_away(transport_errc why) {
  if (why == transport_errc::none)
    session_.go_away(go_away_reason::normal);
  else if (why == transport_errc::mux_violation)
    session_.go_away(go_away_reason::protocol_error);
}

transport_errc yamux_muxer::read(secure_channel& from, time_point now) {
  for (bool more = true; more;) {
    const auto why = payload_.length == 0 ? read_header(from, now, more) : read_payload(from, more);
    if (why != transport_errc::none)
      return why;
  }
  return transport_errc::none;
}

transport_errc yamux_muxer::read_header(secure_channel& from, time_point now, bool& more) {
  const auto missing = std::span{header_}.subspan(header_have_);
  const auto got = from.read(missing);
  header_have_ += got;
  more = got == missing.size();
  if (!more)
    return transport_errc::none;
  header_have_ = 0;
  const auto payload = session_.receive(header_.data(), now);
  if (!payload)
    return payload.error();
  if (!std::exchange(heard_, true))
    events_.heard();
  payload_ = *payload;
  return pass_events();
}

transport_errc yamux_muxer::read_payload(secure_channel& from, bool& more) {
  const auto room = events_.prepare(payload_.stream, payload_.length);
  const auto got = from.read(room);
  more = got == room.size();
  payload_.length -= static_cast<std::uint32_t>(got);
  events_.commit(got);
  if (payload_.length > 0)
    return transport_errc::none;
  session_.payload_done();
  return pass_events();
}

void yamux_muxer::produce(record_writer& to) {
  outbound_frame frame;
  std::array<std::uint8_t, header_size> header{};
  while (!to.is_full() && session_.next(frame)) {
    encode(frame.head, header.data());
    if (!frame.body) {
      to.write(header);
      continue;
    }
    to.write(header, *frame.body, frame.offset, frame.head.length);
    events_.sent(frame.head.stream, frame.head.length);
  }
  pass_events();
}

transport_errc yamux_muxer::pass_events() {
  while (const auto next = session_.poll()) {
    switch (next->kind) {
    case event_kind::opened:
      session_.accept(next->stream);
      events_.stream_opened(next->stream);
      break;
    case event_kind::finished:
      events_.stream_finished(next->stream);
      break;
    case event_kind::ended:
      events_.stream_ended(next->stream, transport_errc::none);
      break;
    case event_kind::reset:
      events_.stream_ended(next->stream, transport_errc::lane_reset);
      break;
    case event_kind::refused:
      events_.stream_refused();
      break;
    case event_kind::gone_away:
      if (next->value != 0)
        return next->value == 1 ? transport_errc::mux_violation : transport_errc::closed_remotely;
      events_.peer_leaving();
      break;
    }
  }
  return transport_errc::none;
}

} // namespace troupe::transport::yamux

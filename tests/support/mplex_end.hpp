// SPDX-License-Identifier: BSD-3-Clause
// One end of mplex, whose peer is played by a test or a fuzz target.
#pragma once

#include "messages/codec/uvarint.hpp"
#include "tests/support/stream_recorder.hpp"
#include "transport/mplex/mplex_muxer.hpp"

#include <utility>

namespace troupe::test {

inline bytes mplex_frame(std::uint64_t stream, std::uint64_t flag, byte_view payload = {}) {
  bytes frame;
  append_uvarint(frame, stream << 3 | flag);
  append_length_prefixed(frame, payload);
  return frame;
}

struct mplex_end {
  explicit mplex_end(transport::yamux::session_options limits = {}, std::size_t budget = 64u << 20)
    : options(limits), windows(budget), sends(budget) {}

  transport::transport_errc take(byte_view frames) {
    channel.feed(frames);
    return muxer.read(channel, now);
  }
  bytes output() {
    bytes staging;
    transport::record_writer writer{channel, channel.out, staging, SIZE_MAX};
    muxer.produce(writer);
    writer.flush();
    return std::exchange(channel.out.outgoing, {});
  }

  transport::yamux::session_options options;
  transport::byte_budget windows, sends;
  time_point now{};
  stream_recorder events;
  plain_channel channel;
  transport::mplex::mplex_muxer muxer{options, windows, sends, events, now};
};

} // namespace troupe::test

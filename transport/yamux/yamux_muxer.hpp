// SPDX-License-Identifier: BSD-3-Clause
// Runs a yamux session over a secure channel. It reads a 12-byte header, and then decrypts the payload
// directly into the buffer of the stream's handler.
#pragma once

#include "transport/tcp/framed_muxer.hpp"
#include "transport/yamux/session.hpp"

#include <array>

namespace troupe::transport::yamux {

class yamux_muxer final : public framed_muxer {
public:
  /// `sends` must be the budget of this connection alone. It, `windows` and `events` must outlive the muxer.
  yamux_muxer(role ours, const session_options& options, byte_budget& windows, byte_budget& sends,
              stream_events& events, time_point now)
    : session_(ours, options, windows, sends, now), sends_(sends), events_(events),
      window_max_(options.skip_max) {}

  stream_id open() override { return session_.open(); }
  void limit_window(stream_id id, std::uint32_t size_max) override;
  bool write(stream_id id, chunk_ptr data) override { return session_.write(narrow(id), std::move(data)); }
  bool grant(stream_id id, std::size_t n, time_point now) override;
  void finish(stream_id id) override { session_.finish(narrow(id)); }
  void reset(stream_id id) override { session_.reset(narrow(id)); }
  void probe(duration limit, time_point now) override { session_.probe(limit, now); }

  /// The ping also measures the round trip.
  void greet(time_point now) override { session_.ping(now); }
  transport_errc read(secure_channel& from, time_point now) override;
  void produce(record_writer& to) override;
  bool wants_to_send() const override { return session_.wants_to_send(); }
  bool has_queued() const override { return sends_.used() > 0; }
  void go_away(transport_errc why) override;
  bool expects_end() const override { return session_.peer_gone(); }
  void note_arrival(time_point now) override { session_.note_arrival(now); }
  transport_errc tick(time_point now) override { return session_.tick(now); }

private:
  static std::uint32_t narrow(stream_id id) { return static_cast<std::uint32_t>(id); }
  transport_errc read_header(secure_channel& from, time_point now, bool& more);
  transport_errc read_payload(secure_channel& from, bool& more);
  transport_errc pass_events();

  session session_;
  const byte_budget& sends_;
  stream_events& events_;
  std::uint32_t window_max_; ///< a larger payload could not be skipped after a reset
  std::array<std::uint8_t, header_size> header_{};
  std::size_t header_have_ = 0;
  inbound_payload payload_;
  bool heard_ = false;
};

} // namespace troupe::transport::yamux

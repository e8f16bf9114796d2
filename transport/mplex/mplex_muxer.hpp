// SPDX-License-Identifier: BSD-3-Clause
// mplex, the muxer of nim-libp2p and Codex (docs/protocols/mplex.md). It has no flow control, so a peer can
// send more than a consumer has credit for. That rest is held back. If it grows to a limit, the connection is
// not read for a moment, and the stream is reset unless its consumer catches up. Pure: `now` is an argument.
#pragma once

#include "messages/types/fifo.hpp"
#include "transport/tcp/framed_muxer.hpp"
#include "transport/yamux/session.hpp"

#include <deque>
#include <map>
#include <set>

namespace troupe::transport::mplex {

constexpr std::size_t payload_max = 1u << 20; ///< of a frame, by the specification
/// With so much held back for one stream, the connection pauses. It goes on when half of that is left.
constexpr std::size_t backlog_max = 4u << 20;
constexpr duration pause_max = std::chrono::seconds{1};

class mplex_muxer final : public framed_muxer {
public:
  /// `sends` must be the budget of this connection alone. It and the other references must outlive the muxer.
  mplex_muxer(const yamux::session_options& options, byte_budget& windows, byte_budget& sends,
              stream_events& events, time_point now)
    : options_(options), windows_(windows), sends_(sends), events_(events), heard_at_(now) {}

  stream_id open() override;
  /// The window never grows, as the peer does not wait for it.
  void limit_window(stream_id, std::uint32_t) override {}
  bool write(stream_id id, chunk_ptr data) override;
  bool grant(stream_id id, std::size_t n, time_point now) override;
  void finish(stream_id id) override;
  void reset(stream_id id) override;
  void probe(duration limit, time_point now) override;

  void greet(time_point) override { open_probe(); }
  transport_errc read(secure_channel& from, time_point now) override;
  void produce(record_writer& to) override;
  bool wants_to_send() const override { return !control_.empty() || !ready_.empty(); }
  bool has_queued() const override { return sends_.used() > 0; }
  void go_away(transport_errc) override {}
  /// mplex has no goodbye, so the peer may close between any two frames.
  bool expects_end() const override { return heard_ && header_.empty() && payload_left_ == 0; }
  void note_arrival(time_point now) override;
  transport_errc tick(time_point now) override;

  void deliver_held() override;
  bool holds_data() const override { return !holding_.empty(); }
  bool takes_input() const override { return overdue_at_.empty(); }

private:
  enum class frame_kind : std::uint8_t { open, data, close, reset };

  struct stream {
    stream(byte_budget& windows, byte_budget& sends) : memory(windows.max(), &windows), queue(sends) {}

    byte_budget memory; ///< the window and what is held back
    send_queue queue;
    std::deque<std::uint8_t> held;
    std::size_t credit = initial_window; ///< what the consumer can take now
    bool finish_wanted = false;
    bool finish_sent = false;
    bool finish_received = false;
    bool finish_delivered = false;
    bool is_ready = false; ///< is in ready_
  };

  static bytes header_of(stream_id id, frame_kind kind, std::size_t length);
  stream* find(stream_id id);
  bool add(stream_id id);
  void erase(stream_id id);
  void make_ready(stream_id id, stream& of);
  void open_probe();

  transport_errc read_header(secure_channel& from, time_point now, bool& more);
  transport_errc receive_frame(std::uint64_t tag, std::size_t length);
  bool read_payload(secure_channel& from, time_point now);
  void hold(stream_id id, stream& of, byte_view data, time_point now);
  void deliver(stream_id id);
  void overflow(stream_id id);
  void end_if_finished(stream_id id);

  const yamux::session_options& options_;
  byte_budget& windows_;
  byte_budget& sends_;
  stream_events& events_;
  std::map<stream_id, stream> streams_;
  std::size_t inbound_ = 0; ///< how many of them the peer has opened
  std::uint64_t next_number_ = 0;
  fifo<bytes> control_; ///< whole frames, which are sent before data
  fifo<stream_id> ready_;
  std::set<stream_id> holding_;                ///< streams with data that is held back
  std::map<stream_id, time_point> overdue_at_; ///< streams that pause the connection

  bytes header_;             ///< the part of the next header that has come
  stream_id payload_of_ = 0; ///< 0 if the payload is skipped
  std::size_t payload_left_ = 0;

  bool heard_ = false;
  time_point heard_at_;
  stream_id probe_ = 0;
  std::optional<time_point> answer_due_;
};

} // namespace troupe::transport::mplex

// SPDX-License-Identifier: BSD-3-Clause
// The streams of a QUIC session as a muxer (docs/protocols/quic.md). ngtcp2 sends lost data again from our
// memory, so a chunk and its share of the budget are kept until the peer has acknowledged it. Receive windows
// grow by the same rule as those of yamux. Owned by the session, which passes on the events of ngtcp2.
#pragma once

#include "messages/types/fifo.hpp"
#include "transport/muxer.hpp"
#include "transport/quic/library.hpp"
#include "transport/yamux/session.hpp"

#include <array>
#include <deque>
#include <map>

namespace troupe::transport::quic {

/// The first window that peers are told. ngtcp2 only sends credit of more than half of it, and our windows
/// return credit from exactly half of initial_window on.
constexpr std::uint32_t announced_window = initial_window - 1;

/// What one stream would like to put into the next packet. Without a stream, `id` is -1.
struct stream_offer {
  std::int64_t id = -1;
  std::array<ngtcp2_vec, 4> pieces; ///< ngtcp2 has a pool for frames of so many
  std::size_t count = 0;
  std::size_t size = 0;
  bool finishes = false;
};

class stream_set final : public muxer {
public:
  stream_set(const yamux::session_options& options, byte_budget& windows, byte_budget& sends)
    : options_(options), windows_(windows), sends_(sends) {}

  /// The peer is authenticated. Until then, all events are ignored.
  void attach(ngtcp2_conn* conn, stream_events& events);

  // ---- muxer
  stream_id open() override;
  void limit_window(stream_id id, std::uint32_t size_max) override;
  bool write(stream_id id, chunk_ptr data) override;
  bool grant(stream_id id, std::size_t n, time_point now) override;
  void finish(stream_id id) override;
  void reset(stream_id id) override;
  void probe(duration limit, time_point now) override;

  // ---- events of ngtcp2, with its ids
  void confirmed();
  void opened(std::int64_t id);
  void received(std::int64_t id, byte_view data, bool is_last);
  void acknowledged(std::int64_t id, std::size_t n);
  void unblocked(std::int64_t id);
  void reset_by_peer(std::int64_t id);
  void closed(std::int64_t id, bool has_failed);

  // ---- writing packets; streams take turns
  /// Passes the resets on to ngtcp2. Within a callback, it could free the data that is being delivered.
  void send_resets();
  void next_offer(stream_offer& offer);
  /// A packet has taken `n` bytes of the offer.
  void taken(const stream_offer& offer, std::size_t n);
  /// The stream of the offer has no credit. It waits for unblocked().
  void blocked();
  /// The peer reads no more from the stream of the offer.
  void stopped();
  /// True while data of a stream that was not reset is unsent or unacknowledged.
  bool has_unacknowledged() const;
  /// True if a stream's sent data has not been acknowledged for `limit`. Call it regularly.
  bool is_stuck(duration limit, time_point now);

  /// Set by probe(). The session sends the ping, and clears this when the peer answers.
  std::optional<time_point> answer_due;
  bool wants_ping = false;

private:
  struct stream {
    explicit stream(byte_budget& sends) : memory(sends.max(), &sends) {}

    std::optional<receive_window> window; ///< nothing once its lane has ended
    byte_budget memory;                   ///< the unsent and unacknowledged bytes
    std::deque<chunk_ptr> chunks;         ///< from the first unacknowledged byte on
    std::size_t acknowledged = 0;         ///< bytes of the first chunk
    std::size_t next_chunk = 0;           ///< has the first unsent byte
    std::size_t next_offset = 0;
    std::size_t unsent = 0;
    std::optional<time_point> unacknowledged_since;
    bool finish_wanted = false;
    bool finish_sent = false;
    bool finish_received = false;
    bool is_reset = false;
    bool is_stopped = false; ///< by the peer, so lost data is not sent again
    bool is_ready = false;   ///< is in ready_

    bool has_output() const { return window && (unsent > 0 || (finish_wanted && !finish_sent)); }
  };

  stream* find(std::int64_t id);
  stream* find_live(std::int64_t id);
  void add(std::int64_t id);
  void make_ready(std::int64_t id, stream& of);
  stream& leave_ready();
  void end_if_finished(std::int64_t id);
  void end_lane(std::int64_t id, stream& of);

  const yamux::session_options& options_;
  byte_budget& windows_;
  byte_budget& sends_;
  ngtcp2_conn* conn_ = nullptr;
  stream_events* events_ = nullptr;
  bool confirmed_ = false;
  std::map<std::int64_t, stream> streams_; ///< until ngtcp2 has closed them
  std::size_t outbound_ = 0;               ///< lanes that we have opened
  std::vector<std::int64_t> to_reset_;     ///< each stream at most once
  fifo<std::int64_t> ready_;
  std::size_t turn_used_ = 0; ///< bytes that the first stream of ready_ has sent in its turn
};

} // namespace troupe::transport::quic

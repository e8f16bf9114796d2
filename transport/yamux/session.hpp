// SPDX-License-Identifier: BSD-3-Clause
// A yamux session without I/O (docs/protocols/yamux.md). The owner reads 12 bytes, calls receive(), handles
// the events, reads the payload itself and calls payload_done(). The session never copies payloads; sent data
// stays in the writer's chunk. Credit is sent only after the owner has returned it. Pure: `now` is an
// argument. Single-threaded.
#pragma once

#include "messages/types/fifo.hpp"
#include "transport/errors.hpp"
#include "transport/yamux/header.hpp"
#include "transport/yamux/stream_table.hpp"

#include <optional>

namespace troupe::transport::yamux {

/// Maximum payload of a frame that we send; a pooled chunk fits into one. Also what a stream may send
/// before the next one's turn.
constexpr std::size_t frame_payload_max = 64 * 1024 + 64;

struct session_options {
  stream_limits streams;
  std::size_t send_queue_max = 64u << 20; ///< bytes waiting on one stream
  std::size_t control_max = 1024;         ///< frames (pongs, resets) waiting for a peer that does not read
  std::uint32_t skip_max = 16u << 20;     ///< longest payload skipped for a closed stream
  duration keepalive_idle = std::chrono::seconds{30};    ///< idle time until the peer is pinged
  duration keepalive_timeout = std::chrono::seconds{30}; ///< time for the answer
  duration rtt_interval = std::chrono::seconds{10};      ///< between measurements while streams have traffic
};

enum class event_kind : std::uint8_t {
  opened,   ///< by the peer: call accept or reset before reading the payload
  finished, ///< the peer half-closed
  ended,    ///< both directions are closed; the id is free
  reset,    ///< by the peer; the id is free
  refused,  ///< a stream that the peer opened above a limit; it was reset
  gone_away ///< the peer opens no more streams; `value` is its reason
};
struct event {
  event_kind kind;
  std::uint32_t stream = 0;
  std::uint32_t value = 0;
};

/// The payload after a header: `length` bytes for `stream`. If `stream` is 0, skip them.
struct inbound_payload {
  std::uint32_t stream = 0;
  std::uint32_t length = 0;
};

/// A frame to send. A data frame is followed by head.length bytes of `body`, starting at `offset`.
struct outbound_frame {
  header head;
  chunk_ptr body;
  std::size_t offset = 0;
};

enum class go_away_reason : std::uint32_t { normal = 0, protocol_error = 1, internal_error = 2 };

class session {
public:
  /// The budgets must outlive the session. `windows` limits receive windows, `sends`
  /// the data waiting to be sent.
  session(role ours, const session_options& options, byte_budget& windows, byte_budget& sends,
          time_point now);

  // ---- receiving
  /// Takes a 12-byte header. After mux_violation or memory_exceeded the session must be closed.
  expected<inbound_payload, transport_errc> receive(const std::uint8_t* header_bytes, time_point now);
  /// Call when the payload announced by the last receive() was read.
  void payload_done();
  std::optional<event> poll();

  // ---- streams
  /// Opens a stream. Returns 0 if a limit is reached or the peer accepts no more streams. Sends nothing
  /// before the first write or finish.
  std::uint32_t open();
  /// Accepts a stream that the peer opened. The acknowledgement is sent with the next frame.
  void accept(std::uint32_t id);
  /// Sets the maximum receive window in bytes.
  void limit_window(std::uint32_t id, std::uint32_t size_max);
  /// Returns false if the stream's queue or the budget is full. Ignored for finished and unknown streams.
  bool write(std::uint32_t id, chunk_ptr more);
  void finish(std::uint32_t id);
  void reset(std::uint32_t id);
  /// The consumer returns `n` bytes of credit.
  void grant(std::uint32_t id, std::size_t n, time_point now);

  /// Sends returned credit at once, even if it is little, so that the consumer of an accepted
  /// stream has its whole window.
  void announce(std::uint32_t id);

  // ---- sending
  /// Returns the next frame: answers first, then window updates, then data, with streams taking turns. False
  /// if there is nothing to send.
  bool next(outbound_frame& frame);
  bool wants_to_send() const { return !control_.empty() || !notices_.empty() || !ready_.empty(); }

  // ---- session
  void go_away(go_away_reason why);
  void ping(time_point now);
  /// Pings the peer, which must send something within `limit`.
  void probe(duration limit, time_point now);
  /// The peer has sent something, which answers a probe.
  void note_arrival(time_point now);
  /// Sends a keep-alive ping when the peer has been silent. Returns keepalive_timeout if that or
  /// a probe was not answered.
  transport_errc tick(time_point now);
  std::optional<duration> round_trip() const { return round_trip_; }
  const stream_table& streams() const { return table_; }
  bool has(std::uint32_t id) { return table_.find(id) != nullptr; }
  std::size_t queued(std::uint32_t id);
  bool peer_gone() const { return peer_gone_; }

private:
  using outcome = expected<inbound_payload, transport_errc>;
  outcome receive_for_stream(const header& from);
  outcome receive_data(const header& from, stream& of);
  outcome skip(const header& from) const;
  expected<stream*, transport_errc> resolve(const header& from);
  bool receive_ping(const header& from, time_point now);
  void received_finish(std::uint32_t id, stream& of);
  void drop(std::uint32_t id, event_kind why);
  void make_ready(std::uint32_t id, stream& of);
  void notify(std::uint32_t id, stream& of);
  bool next_notice(outbound_frame& frame);
  bool next_data(outbound_frame& frame);
  bool owes_too_much() const;
  static std::uint16_t take_open_flags(stream& of);
  void measured(duration sample);

  session_options options_;
  stream_table table_;
  fifo<header> control_;
  fifo<std::uint32_t> notices_;
  fifo<std::uint32_t> ready_;
  fifo<event> events_;
  /// Bytes that the first stream of ready_ may still send in this turn.
  std::size_t turn_left_ = frame_payload_max;
  std::uint32_t finishing_ = 0; ///< stream whose current payload ends with FIN
  bool peer_gone_ = false;
  time_point heard_;
  std::uint32_t ping_value_ = 0;
  std::optional<time_point> ping_sent_;
  std::optional<time_point> probe_due_;
  std::optional<time_point> measured_at_;
  std::optional<duration> round_trip_;
};

} // namespace troupe::transport::yamux

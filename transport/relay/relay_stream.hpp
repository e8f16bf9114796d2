// SPDX-License-Identifier: BSD-3-Clause
// A stream of the protocol hop or stop. Each side sends one message, and the bytes behind it are those of the
// circuit. The stream collects what arrives, and its owner takes that when it is ready. I/O thread only.
#pragma once

#include "messages/codec/relay_codec.hpp"
#include "messages/types/fifo.hpp"
#include "transport/link.hpp"

#include <functional>

namespace troupe::transport {

inline constexpr const char* hop_protocol_id = "/libp2p/circuit/relay/0.2.0/hop";
inline constexpr const char* stop_protocol_id = "/libp2p/circuit/relay/0.2.0/stop";
/// How long a peer may take for its message, or to close a stream that is done.
constexpr duration relay_patience = std::chrono::seconds{10};
/// Streams of each of the two protocols on one link. Their windows fit into the budget of a connection.
constexpr std::size_t relay_streams_max = 100;

class relay_stream : public std::enable_shared_from_this<relay_stream> {
public:
  explicit relay_stream(relay_protocol speaks) : speaks_(speaks) {}
  ~relay_stream(); ///< resets the lane, unless it has ended
  relay_stream(const relay_stream&) = delete;
  relay_stream& operator=(const relay_stream&) = delete;

  /// For a stream that the peer has opened. The handler does not keep the stream alive.
  lane_handler_ptr make_handler();
  /// Opens the stream, and sends this side's message.
  void open(link& on, const relay_message& request);
  void answer(const relay_message& message) { write(framed(message)); }

  /// Called after each event; it may destroy the stream. Received data is only reported at the end of a turn,
  /// when no connection is using the thread's buffers.
  std::function<void()> changed;

  /// The peer's message, once it is complete.
  const std::optional<relay_message>& message() const { return message_; }
  /// Whether the peer's message is malformed, or will never be complete.
  bool has_failed() const { return !message_ && (is_malformed_ || is_finished_ || is_closed()); }
  bool is_closed() const { return closed_.has_value(); }
  bool is_unsupported() const { return closed_ == transport_errc::protocol_unknown; }
  /// Whether the owner has taken all that the peer will ever send.
  bool is_at_end() const { return (is_finished_ || is_closed()) && received_.empty(); }

  /// Returns received bytes of the circuit, or null. With `only_full`, a chunk that can still grow stays.
  chunk_ptr take(bool only_full = false);
  /// Lets the peer send so many more bytes.
  void grant(std::size_t n);
  void write(chunk_ptr data);
  void finish();
  std::size_t unsent() const { return unsent_; }

private:
  class handler;

  chunk_ptr framed(const relay_message& message) const;
  std::span<std::uint8_t> prepare();
  void commit(std::size_t n);

  relay_protocol speaks_;
  lane_ptr lane_;
  chunk_ptr request_; ///< waits until the lane is open
  bytes head_;        ///< the peer's message with its length, while it is incomplete
  std::size_t head_size_ = 0;
  std::optional<relay_message> message_;
  fifo<chunk_ptr> received_; ///< the lane's window limits these
  chunk* tail_ = nullptr;    ///< the last of them
  std::size_t unsent_ = 0;
  bool is_malformed_ = false;
  bool is_finished_ = false;
  bool has_finished_ = false;
  std::optional<transport_errc> closed_;
};
using relay_stream_ptr = std::shared_ptr<relay_stream>;

} // namespace troupe::transport

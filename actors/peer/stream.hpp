// SPDX-License-Identifier: BSD-3-Clause
// Streams of public protocols. They carry messages with a uvarint length prefix, like most protocols of
// libp2p, or plain bytes. Callbacks run on the network thread and must not block. When a callback returns,
// the peer may send more. Actors use stream_interface.hpp instead. Network thread only, except the methods of
// `stream`, which may be called from any thread.
#pragma once

#include "actors/peer/peer_signals.hpp"
#include "messages/codec/uvarint.hpp"
#include "transport/protocol.hpp"

#include <array>
#include <functional>
#include <memory>

namespace troupe::peer {

/// An open stream. It stays open when the last copy is destroyed; close or reset ends it.
class stream {
public:
  /// A stream that never opened. Do not write on it.
  stream() = default;
  stream(transport::lane_ptr lane, bool prefixed) : lane_(std::move(lane)), prefixed_(prefixed) {}

  /// Queues one message (without prefixes: bytes). To write much, wait for stream_events::drained.
  void write(byte_view message) const;
  /// Queues a message that has its prefix already, without a copy. Streams of one node may share the chunk.
  void write_prefixed(chunk_ptr message) const { lane_->write(std::move(message)); }
  /// Half-closes the stream: the peer sees its end after the data written so far.
  void close() const { lane_->finish(); }
  void reset() const { lane_->reset(); }

  bool prefixed() const { return prefixed_; }
  explicit operator bool() const { return lane_ != nullptr; }
  friend bool operator==(const stream&, const stream&) = default;

private:
  transport::lane_ptr lane_;
  bool prefixed_ = true;
};

/// Calls `take` for each message in a run of complete ones. Without prefixes, the whole run is one message.
template <class Take>
void each_message(byte_view run, bool prefixed, const Take& take) {
  while (prefixed && !run.empty()) {
    const auto length = read_uvarint(run).value();
    const auto size = static_cast<std::size_t>(length.value);
    take(run.subspan(length.size, size));
    run = run.subspan(length.size + size);
  }
  if (!run.empty())
    take(run);
}

struct stream_events {
  std::function<void(const stream& self, std::string_view protocol)> opened;
  std::function<void(byte_view message)> message; ///< valid during the call
  /// So many written bytes, including prefixes, have left the send queue.
  std::function<void(std::size_t bytes)> drained;
  std::function<void()> finished;                            ///< the peer half-closed
  std::function<void(transport::transport_errc why)> closed; ///< the last call
  /// Replaces `message`: gets all complete messages that arrived together, for each_message, with their
  /// credit.
  std::function<void(chunk_ptr run, std::shared_ptr<const credit_lease> credit)> run = nullptr;
};

struct stream_rules {
  bool prefixed = true; ///< false: `message` gets the bytes as they arrive
  /// If a message announces a greater length, the stream is reset before anything is allocated.
  std::size_t message_max = 1024 * 1024;
};

class stream_handler final : public transport::lane_handler {
public:
  stream_handler(stream_events events, stream_rules rules) : events_(std::move(events)), rules_(rules) {}

  void opened(const transport::lane_ptr& self, std::string_view protocol) override;
  std::span<std::uint8_t> prepare(std::size_t expected) override;
  void commit(std::size_t n) override;
  void turn_end() override { hand_on(); }
  void drained(std::size_t n) override;
  void finished() override;
  void closed(transport::transport_errc why) override;

private:
  bool measure();
  void hand_on();

  stream_events events_;
  stream_rules rules_;
  transport::lane_ptr lane_;
  bool broken_ = false;
  bytes pending_;                    // received bytes, used with prefixes
  std::size_t whole_ = 0;            // how many of them are complete messages
  std::size_t early_ = 0;            // how many of them are already credited
  std::weak_ptr<credit_lease> held_; // credit of the previous run
  chunk_ptr piece_;                  // exists only from prepare() to commit()
};

/// For open_stream::handler. If the order is dropped, as the actor `peers` is down, the handler is closed on
/// the thread that drops it.
std::shared_ptr<transport::lane_handler_ptr> closed_if_dropped(transport::lane_handler_ptr handler);

/// For peers_handle: opens a stream to `who`, and dials first if necessary.
open_stream open_stream_to(const peer_id& who, std::vector<multiaddr> addresses,
                           std::vector<std::string> protocols, stream_events events, stream_rules rules = {});

/// For peers_handle: serves a protocol. `accept` returns the callbacks for each inbound stream.
mount_protocol serve_streams(std::vector<std::string> protocols,
                             std::function<stream_events(const peer_id& from)> accept,
                             stream_rules rules = {});

} // namespace troupe::peer

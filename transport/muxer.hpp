// SPDX-License-Identifier: BSD-3-Clause
// The interface between the lanes of a link and the protocol that carries their streams: yamux, mplex or
// QUIC. A muxer knows streams and bytes. Protocols, handlers and their limits belong to the link. All calls
// are made on the I/O thread.
#pragma once

#include "messages/types/chunk.hpp"
#include "messages/types/time.hpp"
#include "transport/errors.hpp"

namespace troupe::transport {

/// Names a stream within its connection. 0 is no stream.
using stream_id = std::uint64_t;

/// Gets the events of a muxer's streams. It ignores those of streams that it has reset. Within each call it
/// may call the muxer, except in sent().
class stream_events {
public:
  virtual ~stream_events() = default;
  /// The peer has sent its first frame, so it has accepted the connection. No other event comes before.
  virtual void heard() = 0;
  /// The peer has opened a stream.
  virtual void stream_opened(stream_id id) = 0;
  /// The peer has opened a stream above a limit, and the muxer has reset it.
  virtual void stream_refused() = 0;
  /// Returns room for 1 to `expected` received bytes. commit() must be the next call.
  virtual std::span<std::uint8_t> prepare(stream_id id, std::size_t expected) = 0;
  virtual void commit(std::size_t n) = 0;
  /// `n` written bytes have left the queue.
  virtual void sent(stream_id id, std::size_t n) = 0;
  /// The peer has half-closed.
  virtual void stream_finished(stream_id id) = 0;
  /// The stream is over. `why` is none if both sides have finished it.
  virtual void stream_ended(stream_id id, transport_errc why) = 0;
  /// The peer will close the connection when its streams have ended.
  virtual void peer_leaving() = 0;

  /// Passes on received bytes that are in memory already.
  void deliver(stream_id id, byte_view data);
};

class muxer {
public:
  virtual ~muxer() = default;
  /// Returns 0 if a limit is reached, or if the peer accepts no more streams.
  virtual stream_id open() = 0;
  /// The protocol of the stream is known, and its receive window may grow to `size_max` bytes.
  virtual void limit_window(stream_id id, std::uint32_t size_max) = 0;
  /// Returns false if the stream's queue or the budget is full. Ignored for finished and unknown streams.
  virtual bool write(stream_id id, chunk_ptr data) = 0;
  /// The consumer returns `n` bytes of credit. Returns true if that gives the muxer something to do.
  virtual bool grant(stream_id id, std::size_t n, time_point now) = 0;
  virtual void finish(stream_id id) = 0;
  virtual void reset(stream_id id) = 0;
  /// Asks for a sign of life. The connection fails if none comes within `limit`.
  virtual void probe(duration limit, time_point now) = 0;
};

} // namespace troupe::transport

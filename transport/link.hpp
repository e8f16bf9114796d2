// SPDX-License-Identifier: BSD-3-Clause
// The interface between actors and connections. A link is an authenticated connection to one peer. A lane is
// one of its streams. The contract is in docs/protocols/lane.md; tests/support/link_contract.hpp checks it
// for every kind of connection.
//
// Each lane is FIFO, without loss or duplicates, until the link closes; then an arbitrary tail may be lost.
// Lanes are independent: one whose consumer returns no credit does not slow down others.
//
// Lanes and links are handles, whose methods may be called on any thread. Handlers are called only on the
// network's own thread (the I/O thread, or the only thread of a simulation) and must not block.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/chunk.hpp"
#include "messages/types/multiaddr.hpp"
#include "messages/types/peer_id.hpp"
#include "messages/types/strong.hpp"
#include "messages/types/time.hpp"
#include "transport/errors.hpp"

#include <memory>
#include <span>
#include <string>
#include <vector>

namespace troupe::transport {

enum class direction : std::uint8_t { inbound, outbound };

/// One stream. Destroying the last handle does not close it; call finish or reset.
class lane {
public:
  virtual ~lane() = default;
  virtual lane_id id() const = 0;

  /// Queues the whole chunk and never blocks. The chunk must not change afterwards. lane_handler::drained
  /// reports when bytes leave the queue; a writer that waits for it limits its own memory. Ignored once the
  /// lane is finished or closed.
  virtual void write(chunk_ptr bytes) = 0;
  /// Returns credit for `n` consumed bytes, so that the peer may send as many more.
  virtual void grant(std::size_t n) = 0;
  /// Half-close. Queued bytes are still sent, then the peer's handler gets finished().
  virtual void finish() = 0;
  /// Closes both directions at once and drops queued bytes.
  virtual void reset() = 0;
};

using lane_ptr = std::shared_ptr<lane>;

/// The receiving side of a lane. The first call is opened and the last is closed; prepare, commit, turn_end,
/// drained and finished come between. A lane that could not be opened only gets closed.
class lane_handler {
public:
  virtual ~lane_handler() = default;

  /// Both sides have agreed on `protocol`.
  virtual void opened(const lane_ptr& self, std::string_view protocol) = 0;
  /// Returns a buffer of at least 1 byte for received data. At most `expected` bytes can come at once. The
  /// buffer must stay valid until the next call.
  virtual std::span<std::uint8_t> prepare(std::size_t expected) = 0;
  /// `n` bytes were written to the buffer from prepare. They count against the lane's window until granted.
  virtual void commit(std::size_t n) = 0;
  /// No more bytes for now. Received data can be passed on as one batch.
  virtual void turn_end() {}
  /// `n` written bytes have left the queue.
  virtual void drained(std::size_t n) { static_cast<void>(n); }
  /// The peer half-closed. Writing is still possible.
  virtual void finished() {}
  virtual void closed(transport_errc why) = 0;
};

using lane_handler_ptr = std::unique_ptr<lane_handler>;

class link {
public:
  virtual ~link() = default;
  virtual link_id id() const = 0;
  virtual const peer_id& remote() const = 0;
  virtual const multiaddr& remote_address() const = 0; ///< the address of the connected socket, without /p2p
  virtual direction dialled() const = 0;
  /// Whether the peer is a process on this machine, of this process's user or of root.
  virtual bool is_own_user() const { return false; }

  /// Opens a lane and proposes `protocols` in order. The handler gets opened, or closed with the reason,
  /// such as protocol_unknown.
  virtual void open(std::vector<std::string> protocols, lane_handler_ptr handler) = 0;
  /// Closes all lanes and the connection. With closed_locally, queued data is sent first. With superseded,
  /// lanes may first end by themselves, within a time limit.
  virtual void close(transport_errc why) = 0;
  /// Sends a ping. If nothing arrives within `limit`, the link closes with keepalive_timeout.
  virtual void probe(duration limit) = 0;

  bool is_relayed() const { return remote_address().relay().has_value(); }
  /// While somebody holds a pin, the link is not closed for being idle or surplus. A reservation at a relay
  /// has no traffic, and would end with its link.
  using pin = std::shared_ptr<const char>;
  pin pinned() const { return pin_; }
  bool is_pinned() const { return pin_.use_count() > 1; }

private:
  pin pin_ = std::make_shared<const char>();
};

using link_ptr = std::shared_ptr<link>;

} // namespace troupe::transport

// SPDX-License-Identifier: BSD-3-Clause
// Authenticates the peer of a byte stream and encrypts the stream, without I/O. TLS and Noise implement this.
// There is one channel per connection. The outgoing buffer belongs to the I/O thread and all its connections
// share it, so an idle connection needs none. Only the thread that owns `io_buffers` may call a channel.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/peer_id.hpp"
#include "transport/errors.hpp"

#include <string>

namespace troupe::transport {

/// Owned by the I/O thread. All calls but feed() may append to `outgoing`, even read(), which
/// may send an alert. The caller must send or clear `outgoing` after each call. Otherwise the data
/// would be sent to the next peer.
struct io_buffers {
  bytes outgoing;
};

enum class handshake_state : std::uint8_t { wants_input, done, failed };

class secure_channel {
public:
  virtual ~secure_channel() = default;

  /// Passes encrypted data from the socket. The view must stay valid until handshake() returns
  /// wants_input or read() returns less than it was asked for. If feed() is called again before that, the
  /// channel copies the unread rest.
  virtual void feed(byte_view ciphertext) = 0;
  /// Continues the handshake. The bytes to send, including alerts, are in io_buffers::outgoing. After failed,
  /// error() returns the reason. The dialler finishes before the listener has checked its identity, so it
  /// learns of a refusal only later.
  virtual handshake_state handshake() = 0;
  /// Fills `out` with decrypted data. Returning less than out.size() means that more input is needed or the
  /// session ended (closed() or error()). Only after the handshake.
  virtual std::size_t read(std::span<std::uint8_t> out) = 0;
  /// Encrypts `plaintext` to io_buffers::outgoing. Returns false if the session has failed or is shut down.
  /// Only after the handshake.
  virtual bool write(byte_view plaintext) = 0;
  /// Tells the peer that nothing more comes, if the protocol can. No write() after this.
  virtual void shutdown() = 0;

  virtual bool closed() const = 0;          ///< the peer has said that nothing more comes
  virtual transport_errc error() const = 0; ///< none unless the session failed
  virtual const std::string& error_detail() const = 0;

  virtual const peer_id& remote() const = 0; ///< valid after the handshake
  /// The muxer that the handshake has chosen. Any other text means that it has chosen none.
  virtual const std::string& negotiated() const = 0;
};

/// The encrypted data that a channel was fed and has not used yet.
struct unread_input {
  void add(byte_view more) {
    if (rest.empty()) {
      copy = bytes{};
      rest = more;
      return;
    }
    bytes joined;
    joined.reserve(rest.size() + more.size());
    joined.insert(joined.end(), rest.begin(), rest.end());
    joined.insert(joined.end(), more.begin(), more.end());
    copy = std::move(joined);
    rest = copy;
  }

  byte_view rest; ///< a view of the caller's bytes, or of `copy`
  bytes copy;
};

/// The detail of transport_errc::wrong_peer.
std::string explain_wrong_peer(const peer_id& answered, const peer_id& wanted);

} // namespace troupe::transport
